/* The worker's side of sched/proto/results/result_moves.h. */
#pragma once

#include "core/machine/outbox.h"

struct worker_moves {
	uint64_t until_us; /* results are moved before this time */
	uint64_t next_request_us;
	uint64_t answered_us;    /* of the last list of states, or the start */
	uint64_t unreachable_us; /* the first MOVE_UNREACHABLE since a success, or 0 */
	uint64_t round;          /* see struct result_moves */
	bool has_states;         /* an archive may not be MOVE_PENDING */
};

struct worker;

void moves_continue(struct worker *w, uint64_t until_us);
void moves_handle_states(struct worker *w, const struct event *event);
void moves_turn(struct worker *w, struct outbox *outbox);
uint64_t moves_deadline_us(const struct worker *w);
/* Append a byte for each job of needed_list_unmoved(). Returns false if nothing is being moved. */
bool moves_list_states(const struct worker *w, struct buffer *out);

struct problem_list;
void moves_list_problems(const struct worker *w, struct problem_list *list);
