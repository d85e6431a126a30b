/* Both sides of a voter's request to stop. */
#include "net/node/planned_stop.h"

#include <string.h>

#include "gossip/swim.h"
#include "net/node/dispatch.h"
#include "net/node/internal.h"
#include "sched/director/director.h"
#include "sched/store/store.h"

/* By then the store reports a node that has asked as failed, or as restarted. */
#define STOPPING_US UINT64_C(3000000)
/* A new leader counts a voter as healthy only once it has responded. */
#define FIRST_CONTACT_US UINT64_C(500000)

static const struct store_member *find_voter(const struct store_description *store, struct id node)
{
	for (uint32_t i = 0; i < store->member_count; i++)
		if (store->members[i].votes && id_equal(store->members[i].node, node))
			return &store->members[i];
	return NULL;
}

static bool has_assigned_jobs(const struct director *director)
{
	const struct director_stats stats = director_stats(director);

	return stats.running + stats.preassigned > 0;
}

bool planned_stop_is_needed(const struct node *n)
{
	struct store_description store;

	if (n->director && !has_assigned_jobs(n->director))
		return false;
	store_describe(n->store, n->now_us, &store);
	return !store.quorum.lost && find_voter(&store, n->identity->id);
}

void planned_stop_send_request(struct node *n)
{
	const struct node_info *info = swim_node_info(n->views[VIEW_ALL], n->lifecycle.leader);
	struct id others[STORE_REPLICAS_MAX];
	uint32_t count = 0;

	if (!info)
		return;
	for (uint32_t i = 0; i < STORE_REPLICAS_MAX; i++)
		if (n->now_us < n->planned_stop.stopping[i].until_us)
			others[count++] = n->planned_stop.stopping[i].node;
	outbox_frame(n->effects, &(struct peer){.id = info->id, .addr = info->addr}, PURPOSE_RPC,
		     FRAME_STOP_REQUEST, 0, bytes_of(others, count * sizeof(*others)));
}

static void mark_stopping(struct node *n, struct id node)
{
	struct planned_stop *state = &n->planned_stop;
	uint32_t chosen = 0;

	for (uint32_t i = 0; i < STORE_REPLICAS_MAX; i++) {
		if (id_equal(state->stopping[i].node, node)) {
			chosen = i;
			break;
		}
		if (state->stopping[i].until_us < state->stopping[chosen].until_us)
			chosen = i;
	}
	state->stopping[chosen].node = node;
	state->stopping[chosen].until_us = n->now_us + STOPPING_US;
}

static bool is_stopping(const struct node *n, struct id node)
{
	for (uint32_t i = 0; i < STORE_REPLICAS_MAX; i++)
		if (id_equal(n->planned_stop.stopping[i].node, node))
			return n->now_us < n->planned_stop.stopping[i].until_us;
	return false;
}

static bool outage_follows(const struct node *n, const struct store_description *store)
{
	uint32_t remaining = 0;

	if (n->lifecycle.state > LIFECYCLE_HANDING_OVER)
		return true; /* nobody has taken this node's role */
	if (n->external)
		return false; /* one scheduler is enough */
	for (uint32_t i = 0; i < store->member_count; i++) {
		const struct store_member *member = &store->members[i];

		remaining += member->votes && member->healthy && !is_stopping(n, member->node);
	}
	return remaining <= store->quorum.voters / 2;
}

static void record_request(struct node *n, const struct event *event,
			   const struct store_description *store)
{
	const struct bytes others = event->frame.body;
	struct id node;

	mark_stopping(n, event->frame.peer.id);
	for (size_t i = 0; i < STORE_REPLICAS_MAX && (i + 1) * sizeof(node) <= others.len; i++) {
		memcpy(&node, others.data + i * sizeof(node), sizeof(node));
		if (find_voter(store, node) && !id_equal(node, n->identity->id))
			mark_stopping(n, node);
	}
}

/* Returns whether the sender may stop. */
static bool prepare_for_stop(struct node *n, const struct event *event)
{
	struct store_description store;

	store_describe(n->store, n->now_us, &store);
	if (!find_voter(&store, event->frame.peer.id))
		return true;
	record_request(n, event, &store);
	if (!outage_follows(n, &store))
		return true;
	if (store.quorum.voters > 1 &&
	    n->now_us < n->lifecycle.director_since_us + FIRST_CONTACT_US)
		return false;
	n->director_turn_due = true;
	return director_prepare_outage(n->director, n->now_us, n->wall_us, n->effects);
}

void planned_stop_handle_request(struct node *n, const struct event *event)
{
	if (!n->director || !n->lifecycle.is_director)
		return;
	if (prepare_for_stop(n, event))
		outbox_frame(n->effects, &event->frame.peer, PURPOSE_RPC, FRAME_STOP_READY, 0,
			     (struct bytes){0});
	node_dispatch_effects(n, COMPONENT_DIRECTOR);
}
