/* Ended jobs, sorted into classes that retention limits separately, so that one class never evicts
 * another. Array elements have their own history (array_index.h). */
#pragma once

#include <stdint.h>
#include <sys/queue.h>

#include "sched/shared/auth/owner_shares.h"
#include "sched/shared/job/job_state.h"

enum history_class {
	HISTORY_NONE,
	HISTORY_ARCHIVED, /* done or cancelled */
	HISTORY_FAILED,   /* failed or aborted */
	HISTORY_KEPT,     /* succeeded with `keep`, or an array that has a reader */
	HISTORY_AWAITED,  /* due for deletion, but another job depends on it */
	HISTORY_NEEDED,   /* due for deletion, but it has needed files */
	HISTORY_PURGING,  /* an array whose elements are being deleted, which changes its record */
	HISTORY_CLASS_COUNT,
};

struct history_node {
	TAILQ_ENTRY(history_node) link;
	struct share_item share_item;
	enum history_class history_class;
	uint32_t owner_hash; /* as of when it entered its class */
};

struct job_history {
	TAILQ_HEAD(, history_node) nodes[HISTORY_CLASS_COUNT]; /* oldest first */
	uint32_t counts[HISTORY_CLASS_COUNT];
	struct owner_shares shares[HISTORY_CLASS_COUNT]; /* the same nodes, by owner */
};

void job_history_init(struct job_history *history);
void job_history_fini(struct job_history *history);
/* Put a node into the class for its job's state, unless it is there. JOB_NONE removes it. A node stays
 * in HISTORY_PURGING for as long as its job has ended. */
void job_history_update(struct job_history *history, struct history_node *node,
			enum job_state state, uint32_t owner_hash);
/* Make a node the newest of a class. */
void job_history_move(struct job_history *history, struct history_node *node,
		      enum history_class to);
/* List the `count` nodes that a class loses first: the oldest of the owners who have the most. */
void job_history_list_excess(const struct job_history *history, enum history_class history_class,
			     uint32_t count, struct history_node **out);
