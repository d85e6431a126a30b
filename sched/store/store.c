/* Dispatches the store interface to a back end. */
#include "sched/store/store.h"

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
