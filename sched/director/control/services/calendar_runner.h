/* Starts the jobs of calendar entries when they are due, and keeps their time zones current.
 *
 * The `fired` record of a run commits together with its job. A run that is skipped, because the
 * previous job is still active or the job file is invalid, commits that record alone. */
#pragma once

#include <stdint.h>

#include "core/machine/event.h"
#include "sched/auth/principal.h"
#include "sched/calendar/next_runs.h"
#include "sched/job/file/job_file.h"
#include "sched/job/spec/spec.h"

struct director;

struct calendar_runner_state {
	uint64_t backward_steps; /* of the wall clock, at the last turn */
	bool rewind_due;         /* entries may be ahead of the clock */
	uint64_t zone_reload_us; /* when to read all time zone files again */
	uint32_t zones_read;     /* how many of next_runs.zones have been requested */
};

/* Load the calendar when this node starts serving. */
void calendar_runner_start(struct director *d);

void calendar_runner_stop(struct director *d);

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

void calendar_runner_turn(struct director *d);

uint64_t calendar_runner_deadline_us(const struct director *d);
