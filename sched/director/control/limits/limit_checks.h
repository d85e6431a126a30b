/* Checks new and retried jobs against their owner's limits, and explains a wait for one. The limits
 * on running jobs are applied by the fair queue and to the pinned jobs.
 *
 * Each function that returns a string returns NULL, or `text` with the reason. */
#pragma once

#include "sched/director/control/reply.h"
#include "sched/director/model/job_index.h"
#include "sched/shared/proto/wait_cause.h"

/* Fill in the owner's default timeout and memory. The check of `warn_before` depends on that. */
void limit_checks_fill_defaults(const struct director *d, struct owner owner,
				struct job_spec *spec);
/* Check what does not depend on the owner's other jobs, and fill in the defaults. */
const char *limit_checks_spec(const struct director *d, struct owner owner, struct job_spec *spec,
			      char text[REASON_TEXT_MAX]);
/* The same, and that the owner may queue one more job. */
const char *limit_checks_admit(const struct director *d, struct owner owner, struct job_spec *spec,
			       char text[REASON_TEXT_MAX]);
/* Check what a change raises, so that a job keeps what an admin has granted it. */
const char *limit_checks_change(const struct director *d, const struct job *job,
				const struct job_spec *changed, const struct principal *caller,
				char text[REASON_TEXT_MAX]);
/* For a job that is about to start again. Returns EXIT_OK, after which its files count as needed, or
 * an exit code with the reason in `text`. */
uint8_t limit_checks_retry(const struct director *d, const struct job_entry *entry, struct job *job,
			   const struct principal *caller, char text[RPC_ERROR_MAX]);

/* The limit that keeps the flow's jobs from starting, or WAIT_CAUSE_NONE. `text` also gets the usage. */
enum wait_cause limit_checks_wait_reason(const struct director *d, const struct job_flow *flow,
					 char text[REASON_TEXT_MAX]);
