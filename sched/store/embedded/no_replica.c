/* The store interface without a replica. */
#include "sched/store/embedded/no_replica.h"

#include <stdlib.h>

#include "core/base/must.h"
#include "sched/store/backend.h"

struct no_replica {
	struct store store;
	struct kv *map;
};

static void close_store(struct store *store)
{
	kv_close(((struct no_replica *)store)->map);
	free(store);
}

static void step(struct store *store, const struct event *event, struct outbox *outbox)
{
	const struct notification released = {.kind = NOTIFY_VOTE_RELEASED,
					      .vote_release.result = VOTE_RELEASE_NOT_NEEDED};

	(void)store;
	if (event->kind == EVENT_NOTIFICATION && event->notification.kind == NOTIFY_RELEASE_VOTE)
		outbox_notify(outbox, &released);
}

static void turn(struct store *store, uint64_t now_us, uint64_t wall_us, struct outbox *outbox)
{
	(void)store, (void)now_us, (void)wall_us, (void)outbox;
}

static uint64_t deadline_us(const struct store *store)
{
	(void)store;
	return UINT64_MAX;
}

static const struct kv *map(const struct store *store)
{
	return ((const struct no_replica *)store)->map;
}

static struct store_status status(const struct store *store)
{
	(void)store;
	return (struct store_status){.state = STORE_EMPTY, .reason = ""};
}

static void describe(const struct store *store, uint64_t now_us, struct store_description *out)
{
	(void)store, (void)now_us;
	*out = (struct store_description){.director_name = ""};
}

struct store *no_replica_open(void)
{
	static const struct store_ops ops = {.close = close_store,
					     .step = step,
					     .turn = turn,
					     .deadline_us = deadline_us,
					     .map = map,
					     .status = status,
					     .describe = describe};
	struct no_replica *s = must_malloc(sizeof(*s));

	*s = (struct no_replica){.store.ops = &ops, .map = kv_open(0)};
	return &s->store;
}
