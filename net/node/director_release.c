/* Keeps a running node from working for a director that is too old. */
#include "net/node/director_release.h"

#include <string.h>

#include "core/proto/release.h"
#include "core/proto/rpc.h"
#include "gossip/swim.h"
#include "net/node/dispatch.h"
#include "net/node/internal.h"
#include "sched/shared/state/schema_version.h"
#include "sched/store/store.h"

/* A director of the previous release raises a new cluster's level within this time. */
#define LEVEL_WAIT_US UINT64_C(12000000)

/* A tombstone describes an earlier boot, which may have run another version. */
static const struct node_info *find_live(struct node *n, struct id id)
{
	const struct member *member = swim_find(n->views[VIEW_ALL], id);

	return member && member_is_live(member) ? swim_node_info(n->views[VIEW_ALL], id) : NULL;
}

static void exit_node(struct node *n)
{
	n->lifecycle.state = LIFECYCLE_STOPPED;
	outbox_exit(n->effects, EXIT_CONFIG);
	node_dispatch_effects(n, COMPONENT_LIFECYCLE);
}

static void exit_for(struct node *n, const struct node_info *director)
{
	if (n->lifecycle.state == LIFECYCLE_STOPPED)
		return;
	outbox_log(n->effects, LOG_LEVEL_ERROR,
		   "stopping: the director %s runs version %s; " UPGRADE_REMEDY, director->name,
		   director->version);
	exit_node(n);
}

void director_release_check_leader(struct node *n)
{
	/* No older release can lead newer state, whatever gossip still says of that node. */
	if (schema_version_read(store_map(n->store)) >= SCHEMA_OLDEST)
		return;
	const struct node_info *leader = find_live(n, n->lifecycle.leader);

	if (leader && release_is_too_old(leader->version))
		exit_for(n, leader);
}

bool director_release_allows_frame(struct node *n, const struct event *event)
{
	const struct node_info *sender = find_live(n, event->frame.peer.id);

	if (!sender)
		return true;
	if (!release_is_too_old(sender->version)) {
		n->director_release.has_had_director = true;
		return true;
	}
	if (!n->director_release.has_had_director)
		exit_for(n, sender);
	return false;
}

void director_release_note_batch(struct node *n, const struct notification *notification)
{
	n->director_release.applied_epoch = notification->batch.epoch;
}

/* A node that has no replica, or is still catching up, has applied nothing of the leader's epoch. */
static bool has_current_replica(const struct node *n)
{
	return !id_is_none(n->lifecycle.leader) &&
	       epoch_cmp(n->director_release.applied_epoch, n->lifecycle.epoch) == 0;
}

static bool follows_earlier_release(struct node *n)
{
	const struct node_info *leader = find_live(n, n->lifecycle.leader);

	return leader && strverscmp(leader->version, WITAN_VERSION) < 0;
}

void director_release_turn(struct node *n)
{
	struct director_release *state = &n->director_release;

	if (state->has_supported_level || n->lifecycle.state != LIFECYCLE_RUNNING)
		return;
	if (!has_current_replica(n)) {
		state->low_since_us = 0;
		return;
	}
	const uint32_t level = schema_version_read(store_map(n->store));

	state->has_supported_level = level >= SCHEMA_OLDEST;
	if (state->has_supported_level || !follows_earlier_release(n)) {
		state->low_since_us = 0;
	} else if (state->low_since_us == 0) {
		state->low_since_us = n->now_us;
	} else if (n->now_us >= state->low_since_us + LEVEL_WAIT_US) {
		outbox_log(n->effects, LOG_LEVEL_ERROR,
			   "stopping: the cluster stays at state level %u, and this release needs "
			   "%u; " LEVEL_REMEDY,
			   level, SCHEMA_OLDEST);
		exit_node(n);
	}
}
