/* Tells the store when this node can change its role. */
#include "net/node/role_change.h"

#include "net/node/host_problems.h"
#include "net/node/internal.h"
#include "net/node/own_files.h"
#include "sched/store/embedded/embedded.h"

static bool is_demoting(const struct node *n)
{
	return n->embedded && embedded_demotion_ordered_us(n->embedded) != 0;
}

bool role_change_may_drop_files(const struct node *n)
{
	return n->lifecycle.is_role_undecided || is_demoting(n);
}

static bool can_change(const struct node *n)
{
	if (n->lifecycle.state != LIFECYCLE_RUNNING)
		return false;
	return n->director || !(n->lifecycle.has_failed_promotion || host_disk_is_full(n));
}

void role_change_prepare(struct node *n)
{
	if (!n->embedded)
		return;
	embedded_allow_role_changes(n->embedded, can_change(n));
	if (!is_demoting(n) || !can_change(n))
		return;
	if (node_files_check_own(n, embedded_demotion_ordered_us(n->embedded)) == OWN_FILES_SAFE)
		embedded_accept_demotion(n->embedded);
}

bool role_change_is_due(const struct node *n)
{
	return n->embedded &&
	       (embedded_has_become_worker(n->embedded) || embedded_is_promoted(n->embedded));
}
