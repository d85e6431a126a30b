/* Starts the jobs of calendar entries when they are due, and keeps their time zones current.
 *
 * The `fired` record of a run commits together with its job. A run that is skipped, because the
 * previous job is still active or the job file is invalid, commits that record alone. */
#pragma once

#include <stdint.h>

#include "core/machine/event.h"
#include "sched/director/control/module.h"
#include "sched/shared/auth/principal.h"
#include "sched/shared/calendar/next_runs.h"
#include "sched/shared/job/file/job_file.h"
#include "sched/shared/job/spec/spec.h"

struct director;

extern const struct director_module calendar_runner_module;

/* Handle EVENT_READ. If the file is missing or invalid, the rules stored with the entry stay in
 * use. */
void calendar_runner_handle_zone_file(struct director *d, const struct event *event);

/* The job for the entry's next time. On success `owner` is the entry's, and the caller frees `out`. */
MUST_USE enum err calendar_runner_build_job(struct director *d, const struct next_run *item,
					    struct job_file *out, struct principal *owner,
					    char reason[JOB_FILE_ERROR_MAX]);

/* Like admission_check_job(), for a job that runs from the calendar. */
const char *calendar_runner_check_job(const struct director *d, const struct job_spec *spec,
				      char reason[JOB_FILE_ERROR_MAX], uint8_t *code);
