/* Binary heaps of flows and of contenders. */
#include "sched/director/placement/order.h"

static bool is_older(const struct waiting *a, const struct waiting *b)
{
	if (a->next.stamp != b->next.stamp)
		return a->next.stamp < b->next.stamp;
	return a->next.job->step != b->next.job->step ? a->next.job->step < b->next.job->step
						      : a->flow < b->flow;
}

static double size_of(const struct waiting *waiting)
{
	const struct plan_flow *flow = waiting->flow;

	return (double)flow->duration_ms * flow->nodes * flow->slots;
}

static bool flow_is_before(enum order_kind kind, const struct waiting *a, const struct waiting *b)
{
	if (kind == ORDER_BY_SIZE && size_of(a) != size_of(b))
		return size_of(a) < size_of(b);
	return is_older(a, b);
}

uint64_t contender_waits_since_us(const struct contender *contender, const struct waiting *waiting)
{
	struct kept_place kept = waiting->flow->kept;

	kept.is_kept = kept.is_kept && !contender->has_started;
	return turn_waits_since_us(contender->last_start_us, kept, waiting->next.stamp);
}

/* Owners take turns in either kind of order. */
static bool contender_is_before(enum order_kind kind, const struct contender *a,
				const struct contender *b)
{
	const struct waiting *x = a->flows[0], *y = b->flows[0];

	(void)kind;
	if (a->rank != b->rank)
		return a->rank < b->rank;
	if (a->waits_since_us != b->waits_since_us)
		return a->waits_since_us < b->waits_since_us;
	return is_older(x, y);
}

static void note_first_flow(struct contender *contender)
{
	contender->waits_since_us = contender_waits_since_us(contender, contender->flows[0]);
}

#define DEFINE_SIFT_DOWN(name, type, is_before)                                                    \
	static void name(enum order_kind kind, type **items, uint32_t count, uint32_t at)          \
	{                                                                                          \
		type *item = items[at];                                                            \
                                                                                                   \
		for (uint32_t child = 2 * at + 1; child < count; child = 2 * at + 1) {             \
			if (child + 1 < count && is_before(kind, items[child + 1], items[child]))  \
				child++;                                                           \
			if (!is_before(kind, items[child], item))                                  \
				break;                                                             \
			items[at] = items[child];                                                  \
			at = child;                                                                \
		}                                                                                  \
		items[at] = item;                                                                  \
	}

/* NOLINTBEGIN(bugprone-macro-parentheses): the argument is a type */
DEFINE_SIFT_DOWN(sift_flow, struct waiting, flow_is_before)
DEFINE_SIFT_DOWN(sift_contender, struct contender, contender_is_before)
/* NOLINTEND(bugprone-macro-parentheses) */

void order_begin(struct order *order)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < order->count; i++) {
		struct contender *contender = order->contenders[i];

		for (uint32_t k = contender->flow_count / 2; k-- > 0;)
			sift_flow(order->kind, contender->flows, contender->flow_count, k);
		if (contender->flow_count == 0)
			continue;
		note_first_flow(contender);
		order->contenders[count++] = contender;
	}
	order->count = count;
	for (uint32_t i = count / 2; i-- > 0;)
		sift_contender(order->kind, order->contenders, count, i);
}

struct waiting *order_first(const struct order *order)
{
	return order->count > 0 ? order->contenders[0]->flows[0] : NULL;
}

static void restore_heaps(struct order *order)
{
	struct contender *first = order->contenders[0];

	if (first->flow_count > 0) {
		sift_flow(order->kind, first->flows, first->flow_count, 0);
		note_first_flow(first);
	} else {
		order->contenders[0] = order->contenders[--order->count];
	}
	if (order->count > 0)
		sift_contender(order->kind, order->contenders, order->count, 0);
}

void order_update_first(struct order *order)
{
	if (order_first(order)->next.count == 0)
		order_drop_first(order);
	else
		restore_heaps(order);
}

void order_drop_first(struct order *order)
{
	struct contender *first = order->contenders[0];

	first->flows[0] = first->flows[--first->flow_count];
	restore_heaps(order);
}

void order_drop_first_contender(struct order *order)
{
	order->contenders[0]->flow_count = 0;
	restore_heaps(order);
}
