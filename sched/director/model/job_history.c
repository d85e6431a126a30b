/* The lists of ended jobs by retention class. */
#include "sched/director/model/job_history.h"

#include <stddef.h>

void job_history_init(struct job_history *history)
{
	*history = (struct job_history){0};
	for (int i = 0; i < HISTORY_CLASS_COUNT; i++)
		TAILQ_INIT(&history->nodes[i]);
}

void job_history_fini(struct job_history *history)
{
	for (int i = 0; i < HISTORY_CLASS_COUNT; i++)
		owner_shares_fini(&history->shares[i]);
}

static enum history_class class_for_state(enum job_state state)
{
	if (state == JOB_DONE || state == JOB_CANCELLED)
		return HISTORY_ARCHIVED;
	if (state == JOB_FAILED || state == JOB_ABORTED)
		return HISTORY_FAILED;
	return state == JOB_EXECUTED ? HISTORY_KEPT : HISTORY_NONE;
}

static void leave_class(struct job_history *history, struct history_node *node)
{
	struct owner_shares *shares = &history->shares[node->history_class];

	if (node->history_class == HISTORY_NONE)
		return;
	struct owner_share *share = owner_shares_find(shares, node->owner_hash);

	TAILQ_REMOVE(&share->items, &node->share_item, link);
	owner_shares_add(shares, node->owner_hash, -1);
	TAILQ_REMOVE(&history->nodes[node->history_class], node, link);
	history->counts[node->history_class]--;
}

static void enter_class(struct job_history *history, struct history_node *node,
			enum history_class to)
{
	node->history_class = to;
	if (to == HISTORY_NONE)
		return;
	owner_shares_add(&history->shares[to], node->owner_hash, 1);
	struct owner_share *share = owner_shares_find(&history->shares[to], node->owner_hash);

	TAILQ_INSERT_TAIL(&share->items, &node->share_item, link);
	TAILQ_INSERT_TAIL(&history->nodes[to], node, link);
	history->counts[to]++;
}

void job_history_update(struct job_history *history, struct history_node *node,
			enum job_state state, uint32_t owner_hash)
{
	if (node->history_class == HISTORY_PURGING && class_for_state(state) != HISTORY_NONE)
		return;
	if (node->history_class == class_for_state(state))
		return;
	leave_class(history, node);
	node->owner_hash = owner_hash;
	enter_class(history, node, class_for_state(state));
}

void job_history_move(struct job_history *history, struct history_node *node, enum history_class to)
{
	leave_class(history, node);
	enter_class(history, node, to);
}

static struct history_node *node_of(struct share_item *item)
{
	return (struct history_node *)((char *)item - offsetof(struct history_node, share_item));
}

void job_history_list_excess(const struct job_history *history, enum history_class history_class,
			     uint32_t count, struct history_node **out)
{
	const struct owner_shares *shares = &history->shares[history_class];
	const struct share_cut cut = owner_shares_cut(shares, count);

	for (uint32_t rank = 0; rank < cut.owner_count; rank++) {
		struct share_item *item = TAILQ_FIRST(&shares->by_amount[rank]->items);

		for (uint64_t left = owner_shares_loss(shares, cut, rank); left > 0; left--) {
			*out++ = node_of(item);
			item = TAILQ_NEXT(item, link);
		}
	}
}
