/* Dispatches the store interface to a back end, and reports standbys for all of them. */
#include "sched/store/store.h"

#include <string.h>

#include "sched/store/backend.h"

void store_close(struct store *store)
{
	if (store != NULL)
		store->ops->close(store);
}

void store_step(struct store *store, const struct event *event, struct outbox *outbox)
{
	store->ops->step(store, event, outbox);
}

void store_turn(struct store *store, uint64_t now_us, uint64_t wall_us, struct outbox *outbox)
{
	store->ops->turn(store, now_us, wall_us, outbox);
}

uint64_t store_deadline_us(const struct store *store)
{
	return store->ops->deadline_us(store);
}

const struct kv *store_map(const struct store *store)
{
	return store->ops->map(store);
}

struct store_status store_status(const struct store *store)
{
	return store->ops->status(store);
}

void store_describe(const struct store *store, uint64_t now_us, struct store_description *out)
{
	store->ops->describe(store, now_us, out);
}

static bool same_standby(const struct standby *a, const struct standby *b)
{
	return id_equal(a->node, b->node) && a->is_voter == b->is_voter &&
	       a->reachable == b->reachable && a->caught_up == b->caught_up;
}

void store_report_standbys(struct standby_report *last, const struct standby *list, uint32_t count,
			   bool has_quorum, struct outbox *outbox)
{
	const struct notification notification = {
		.kind = NOTIFY_STANDBYS,
		.standbys = {.list = list, .count = count, .has_quorum = has_quorum}};
	bool changed = !last->notified || count != last->count || has_quorum != last->has_quorum;

	for (uint32_t i = 0; i < count && !changed; i++)
		changed = !same_standby(&list[i], &last->list[i]);
	if (!changed)
		return;
	*last = (struct standby_report){.count = count, .has_quorum = has_quorum, .notified = true};
	memcpy(last->list, list, count * sizeof(*list));
	outbox_notify(outbox, &notification);
}
