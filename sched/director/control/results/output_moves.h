/* Copies the output of a worker that is drained or leaves (sched/shared/proto/results/result_moves.h).
 *
 * Needed output gets a pinned copy, like results. Other output gets one on the director, as
 * cache, if there is room for a spare copy. Only a copy that exists gets a record: the worker hears of
 * a failure, and asks again in its next round. result_copies.h audits the pinned copies, and
 * copy_records.h releases them. */
#pragma once

#include "sched/director/control/module.h"
#include "sched/director/director.h"
#include "sched/shared/proto/results/result_moves.h"

extern const struct director_module output_moves_module;

/* Begin the move, or tell how it stands. */
enum move_state output_moves_advance(struct director *d, const struct result_move *move,
				     struct id worker);
bool output_moves_include(const struct director *d, struct attempt attempt);
/* See director_copy_results(). */
void output_moves_run_tasks(struct director *d, copy_lookup *lookup, void *context);
