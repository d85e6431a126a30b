/* Queries on the steps of a job_status, for clients that follow a job's output. Steps count from
 * 0. */
#pragma once

#include "sched/shared/api/jobs.h"
#include "sched/shared/job/records/step_results.h"

/* The step's latest attempt, running or recorded. Its number is 0 if the step never started. */
struct step_result job_status_last_attempt(const struct job_status *status, uint32_t step);
/* The same for all steps, in one pass. Returns their number. */
uint32_t job_status_last_attempts(const struct job_status *status,
				  struct step_result out[STEPS_MAX]);
/* Whether the step is in the current parallel block and has not ended. */
bool job_status_parallel_step_is_active(const struct job_status *status, uint32_t step);
/* The current step, or the last one before it that has started. */
uint32_t job_status_last_started_step(const struct job_status *status);
/* Match `text` with a step's name, or else its 1-based number. */
bool job_status_find_step(const struct job_status *status, const char *text, uint32_t *step);
