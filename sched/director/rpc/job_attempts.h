/* The rows of a job's attempts. */
#pragma once

#include "core/proto/column.h"
#include "sched/director/model/job_index.h"
#include "sched/shared/job/records/attempt_history.h"

struct director;

/* Oldest first. Returns their number. */
uint32_t job_attempts_ended(const struct job *job, struct past_attempt out[ATTEMPT_HISTORY_MAX]);
/* The last attempt of each step or task that a full `history` no longer has, as far as the step's result
 * describes it. Returns their number. */
uint32_t job_attempts_dropped(const struct job *job,
			      const struct past_attempt history[ATTEMPT_HISTORY_MAX],
			      struct past_attempt out[STEPS_MAX]);
/* `entry` is the job's, or one of its parallel steps. Returns false if it has no running attempt. */
bool job_attempts_running(const struct job_entry *entry, const struct job *job,
			  struct past_attempt *out);
/* Start `listing`, and add the attempts that have ended, then those that run. */
void job_attempts_listing(const struct director *d, const struct rpc_request *request,
			  const struct job_entry *entry, const struct job *job,
			  struct listing_builder *listing);
