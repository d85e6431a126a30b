/* The director's side of sched/shared/proto/results/result_moves.h. It marks a job's record, and result_copies.h
 * does the rest. */
#pragma once

#include "sched/director/model/worker_table.h"

struct director;

/* Call every MOVE_REMINDER_US for a draining worker. */
void result_moves_remind(struct director *d, const struct worker_entry *worker);
/* If not, a node that leaves gets no answer, and so gives up after MOVE_WAIT_US. */
bool result_moves_can_commit(const struct director *d);
void result_moves_handle_request(struct director *d, const struct event *event);
