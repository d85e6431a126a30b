/* Keeps a running node from working for a director that is too old. */
#include "net/node/director_release.h"

#include "core/proto/release.h"
#include "core/proto/rpc.h"
#include "gossip/swim.h"
#include "net/node/dispatch.h"
#include "net/node/internal.h"
#include "sched/state/schema_version.h"
#include "sched/store/store.h"

/* A tombstone describes an earlier boot, which may have run another version. */
static const struct node_info *find_live(struct node *n, struct id id)
{
	const struct member *member = swim_find(n->views[VIEW_ALL], id);

	return member && member_is_live(member) ? swim_node_info(n->views[VIEW_ALL], id) : NULL;
}

static void exit_for(struct node *n, const struct node_info *director)
{
	if (n->lifecycle.state == LIFECYCLE_STOPPED)
		return;
	outbox_log(n->effects, LOG_LEVEL_ERROR,
		   "stopping: the director %s runs version %s; " UPGRADE_REMEDY, director->name,
		   director->version);
	n->lifecycle.state = LIFECYCLE_STOPPED;
	outbox_exit(n->effects, EXIT_CONFIG);
	node_dispatch_effects(n, COMPONENT_LIFECYCLE);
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
		n->lifecycle.has_had_director = true;
		return true;
	}
	if (!n->lifecycle.has_had_director)
		exit_for(n, sender);
	return false;
}
