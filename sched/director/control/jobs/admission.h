/* Admission of new jobs: checks, idempotency keys and pending submissions.
 *
 * An admitted job first exists only in memory, as a pending submission. It is accepted, meaning
 * written to a batch, in the next turn that schedules. If a worker is free then, one record both
 * accepts and assigns it. The client learns the job id when that batch commits.
 *
 * The admission_check_* functions return NULL if the check passes, otherwise an error message,
 * which may be in the caller's buffer. `code` is then the exit code. */
#pragma once

#include <stdint.h>

#include "sched/director/control/module.h"
#include "sched/director/control/reply.h"
#include "sched/director/control/role/schema_upgrade.h"
#include "sched/director/model/pending_batch.h"
#include "sched/director/model/pending_submit.h"
#include "sched/shared/job/spec/spec.h"
#include "sched/shared/job/spec/submit_request.h"

#define ERROR_JOB_NEEDS_UPGRADE                                                                    \
	"some nodes run a version that does not support this kind of job; upgrade them, then try " \
	"again" HELD_LEVEL_HINT

struct director;

extern const struct director_module admission_module;

/* Report success, with the warning that a submission of the job would get. */
void admission_confirm_retry(struct director *d, struct id job, const struct reply_target *reply);

/* Check the start time, and that the schema version allows the job's features. */
const char *admission_check_spec(const struct director *d, const struct job_spec *spec,
				 uint8_t *code);

/* Check that the job's worker group exists. */
const char *admission_check_group(const struct director *d, const struct job_spec *spec,
				  char reason[REASON_TEXT_MAX]);

/* Run both checks above. */
const char *admission_check_job(const struct director *d, const struct job_spec *spec,
				char text[REASON_TEXT_MAX], uint8_t *code);

/* Check that one more job can be stored now. All failures are retryable. */
const char *admission_check_capacity(const struct director *d, char out[REASON_TEXT_MAX]);

/* Look up the submission's idempotency key. Returns true if that answered the request, with the
 * existing job or an error. Otherwise the key is new and must be kept until `key_expiry_us`
 * (wall clock). */
bool admission_deduplicate(struct director *d, const struct submit_request *submit, uint64_t digest,
			   uint64_t *key_expiry_us, const struct reply_target *reply);

/* The cluster's defaults, as admission_add_job() applies them. */
void admission_fill_defaults(const struct director *d, struct job_spec *spec);

/* Create the pending submission of a job that has passed all checks. Copies `submit`. */
void admission_add_job(struct director *d, const struct submit_request *submit,
		       const struct principal *owner, uint64_t digest, uint64_t key_expiry_us,
		       const struct reply_target *reply);

/* The same for a run of a calendar entry, which has no client. Returns false if there is no
 * capacity now. */
bool admission_add_calendar_job(struct director *d, const struct submit_request *submit,
				const struct principal *owner,
				const char calendar_name[NAME_MAX_LEN + 1]);

/* Call when a new job's first record is staged in `batch`. Adds what must commit with it: the
 * idempotency key and the response, or the calendar's `fired` record. */
void admission_accept(struct director *d, struct pending_submit *pending,
		      struct pending_batch *batch);

/* Accept the pending submissions that this turn did not assign. */
void admission_accept_remaining(struct director *d);

/* Respond to a submission with a job that has committed. */
void admission_send_job_id(struct director *d, struct id job, const struct reply_target *reply);

/* The job is durable: send its id to the client. */
void admission_committed(struct director *d, const struct commit_action *action);

/* Free the job's pending submission, if any. The index entry stays. */
void admission_drop_pending(struct director *d, struct id job);
/* Respond with the job that was submitted with this key, as it is stored. */
void admission_find_by_key(struct director *d, const char *key, const struct reply_target *reply);
