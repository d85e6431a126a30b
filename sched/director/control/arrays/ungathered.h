/* What a sweep prints is its result. So the history keeps the elements of an array as if it had `keep`,
 * until `witan run` has printed its output or `--results` has stored it. That holds for an array over lines
 * or rows, and for one that has printed anything and is larger than the default history.
 *
 * That is no promise. It ends once the state is half full, well before anything has to wait for room. */
#pragma once

#include "sched/director/model/array_index.h"
#include "sched/job/job.h"

#define UNGATHERED_LISTED_MAX 10u

struct director;

/* For a job that is submitted or retried. */
void ungathered_mark(struct job *job);
/* Whether its record outlasts the history's limit on jobs. As many again may, because several of the
 * director's searches visit all arrays. */
bool ungathered_keeps_record(const struct director *d, const struct array_state *array);
/* If the state is half full, give up the sweep with the most elements. */
void ungathered_make_room(struct director *d);
/* The sweeps with output that only this worker has. Returns their number. */
uint32_t ungathered_list(const struct director *d, struct id worker,
			 struct id out[UNGATHERED_LISTED_MAX]);
