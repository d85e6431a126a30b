/* Finds the active job that keeps a calendar entry with `no_overlap` from running.
 *
 * `fired/NAME` has the job of the last scheduled run, and `manual/NAME` the 16-byte id of the last
 * manual one. The rows are separate so that a manual run never rewrites the schedule's position,
 * which a batch in flight may be changing. Until a row commits, next_run.admitted_job stands in. */
#pragma once

#include "core/base/id.h"
#include "sched/director/model/pending_batch.h"
#include "sched/shared/calendar/next_runs.h"

struct director;

/* Returns id_none if the entry may run. */
struct id calendar_overlap_blocking_job(const struct director *d, const struct next_run *item);

/* Record that the newest pending submission is a manual run of the entry. */
void calendar_overlap_stage_manual_run(struct director *d, struct pending_batch *batch,
				       struct next_run *item);

void calendar_overlap_stage_removal(struct director *d, struct pending_batch *batch,
				    const char *name);
