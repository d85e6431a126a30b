/* The worker's side of sched/shared/proto/results/result_moves.h. */
#pragma once

#include "core/machine/outbox.h"
#include "sched/shared/proto/results/held_results.h"

struct worker_moves {
	uint64_t until_us; /* results are moved before this time */
	uint64_t next_request_us;
	uint64_t answered_us;    /* of the last list of states, or the start */
	uint64_t unreachable_us; /* the first MOVE_UNREACHABLE since a success, or 0 */
	uint64_t round;          /* see struct result_moves */
	bool has_states;         /* a file may not be MOVE_PENDING */
};

struct worker;

void moves_continue(struct worker *w, uint64_t until_us);
void moves_handle_states(struct worker *w, const struct event *event);
void moves_turn(struct worker *w, struct outbox *outbox);
uint64_t moves_deadline_us(const struct worker *w);
/* Fill in the needed files that would be lost with this worker. `results` borrows from the buffers. */
void moves_list_files(const struct worker *w, bool with_output, struct held_results *results,
		      struct buffer *jobs, struct buffer *states);

struct problem_list;
void moves_list_problems(const struct worker *w, struct problem_list *list);
