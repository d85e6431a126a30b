/* Scheduled jobs: those that wait for their start time or for a retry back-off, by the wall
 * clock. */
#pragma once

#include <stdint.h>

#include "sched/director/control/module.h"
#include "sched/director/model/job_index.h"

struct director;

extern const struct director_module job_timers_module;

/* Call when a job's record commits, to detect a clock jump while it was in flight. */
void job_timers_job_committed(struct director *d, const struct job_entry *entry);
/* Queue a scheduled job now. */
void job_timers_release(struct director *d, struct job_entry *entry);
