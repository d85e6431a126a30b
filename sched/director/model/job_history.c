/* The lists of ended jobs by retention class. */
#include "sched/director/model/job_history.h"

#include <stddef.h>

void job_history_init(struct job_history *history)
{
	*history = (struct job_history){0};
	for (int i = 0; i < HISTORY_CLASS_COUNT; i++)
		TAILQ_INIT(&history->nodes[i]);
}

static enum history_class class_for_state(enum job_state state)
{
	if (state == JOB_DONE || state == JOB_CANCELLED)
		return HISTORY_ARCHIVED;
	if (state == JOB_FAILED || state == JOB_ABORTED)
		return HISTORY_FAILED;
	return state == JOB_EXECUTED ? HISTORY_KEPT : HISTORY_NONE;
}

void job_history_update(struct job_history *history, struct history_node *node,
			enum job_state state)
{
	if (node->history_class == HISTORY_PURGING && class_for_state(state) != HISTORY_NONE)
		return;
	if (node->history_class != class_for_state(state))
		job_history_move(history, node, class_for_state(state));
}

void job_history_move(struct job_history *history, struct history_node *node, enum history_class to)
{
	if (node->history_class != HISTORY_NONE) {
		TAILQ_REMOVE(&history->nodes[node->history_class], node, link);
		history->counts[node->history_class]--;
	}
	node->history_class = to;
	if (to != HISTORY_NONE) {
		TAILQ_INSERT_TAIL(&history->nodes[to], node, link);
		history->counts[to]++;
	}
}
