/* Connects the transport and the worker to the embedded store's generation logic. */
#include "net/node/generation_check.h"

#include "net/node/dispatch.h"
#include "net/transport/link.h"
#include "sched/shared/proto/messages/worker_protocol.h"
#include "sched/store/embedded/embedded.h"
#include "sched/store/external/external.h"
#include "sched/worker/worker.h"

void generation_check_fill_hello(const struct node *n, struct hello *out)
{
	struct embedded_identity identity = {0};

	if (n->embedded)
		identity = embedded_identity(n->embedded);
	if (n->worker && id_is_none(identity.store)) /* for external_observe_term() */
		identity.epoch = worker_epoch(n->worker);
	out->store = identity.store;
	out->epoch = identity.epoch;
	out->epoch.generation = identity.generation_tag;
}

struct id generation_check_local_id(const struct node *n)
{
	struct store_description store;

	if (n->embedded)
		return embedded_generation_id(n->embedded);
	store_describe(n->store, n->now_us, &store);
	return store.id;
}

/* The store and generation from the peer's hello. Returns false if the link has no hello. */
static bool peer_store_identity(const struct node *n, uint64_t link, struct embedded_identity *out)
{
	const struct hello *hello = links_peer_hello(n->links, link);

	if (hello)
		*out = (struct embedded_identity){.store = hello->store,
						  .epoch.term = hello->epoch.term,
						  .generation_tag = hello->epoch.generation};
	return hello != NULL;
}

void generation_check_link(struct node *n, const struct event *event)
{
	struct embedded_identity peer_store;

	if (node_is_member_only(n) || !event->link.up ||
	    !peer_store_identity(n, event->link.peer.link, &peer_store))
		return;
	if (n->external) {
		if (id_is_none(peer_store.store))
			external_observe_term(n->external, peer_store.epoch.term);
		return;
	}
	embedded_sync_generation(n->embedded, &event->link.peer, &peer_store, n->effects);
	node_dispatch_effects(n, COMPONENT_STORE);
}

bool generation_check_is_diverged(const struct node *n, const struct event *event)
{
	struct embedded_identity peer_store;

	return n->embedded && peer_store_identity(n, event->frame.peer.link, &peer_store) &&
	       embedded_is_diverged(n->embedded, &peer_store);
}

bool generation_check_director_frame(struct node *n, const struct event *event)
{
	struct attach_response attached;
	struct director_announce announcement;
	struct fence fence;

	if (event->frame.type == FRAME_ANNOUNCE &&
	    director_announce_decode(event->frame.body, &announcement) == OK)
		fence = announcement.fence;
	else if (event->frame.type == FRAME_ATTACH_RESPONSE &&
		 attach_response_decode(event->frame.body, &attached) == OK)
		fence = attached.fence;
	else
		return false;
	if (!n->embedded)
		return true;
	embedded_observe_director(n->embedded, &event->frame.peer, fence.store,
				  fence.epoch.generation, n->effects);
	node_dispatch_effects(n, COMPONENT_STORE);
	if (n->worker && embedded_is_retired(n->embedded, worker_store_id(n->worker)))
		worker_set_retired_store(n->worker, worker_store_id(n->worker));
	return !generation_check_is_diverged(n, event);
}
