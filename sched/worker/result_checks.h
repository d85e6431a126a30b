/* The worker's side of sched/shared/proto/results/result_checks.h. It asks about its archives in rounds, one frame
 * at a time. */
#pragma once

#include "core/machine/outbox.h"
#include "sched/shared/proto/results/result_checks.h"

struct worker_result_checks {
	struct result_room room; /* as the director knows it */
	uint64_t free_bytes;     /* as last measured */
	enum check_scope wanted; /* for the next round */
	uint64_t next_overdue_us, next_needed_us;
	uint64_t next_change_us; /* no earlier round follows a change */
	uint64_t next_directories_us, directory_pause_us;
	bool has_attached; /* since the agent started */
	/* The last round of moves in which it reported holding nothing. */
	uint64_t empty_move_round;

	/* The round in progress. */
	enum check_scope scope;
	struct result_check *items;
	uint32_t count, capacity;
	uint32_t sent_count;
	uint64_t answer_due_us; /* 0 unless a frame awaits its answer */
};

struct worker;

void result_checks_fini(struct worker *w);
/* No archive is needed, or about to be saved. */
bool result_checks_holds_nothing(const struct worker *w);
void result_checks_attached(struct worker *w);
void result_checks_handle_states(struct worker *w, const struct event *event,
				 struct outbox *outbox);
struct result_room result_checks_measure_room(const struct worker *w);
/* `free_bytes` is 0 if unknown. */
void result_checks_set_free_space(struct worker *w, uint64_t free_bytes);
/* UPGRADE_FROM(0.6.0): delete this. Call it before reporting the end of an attempt, which lets its
 * director send the next job. */
void result_checks_send_verdict(struct worker *w, struct outbox *outbox);
void result_checks_turn(struct worker *w, struct outbox *outbox);
uint64_t result_checks_deadline_us(const struct worker *w);
/* output_keep_s, as the director expects it. */
uint32_t result_checks_keep_s(const struct worker *w);
