/* The store's table of gossip members, kept as a sorted array. */
#include "sched/store/raft/known_nodes.h"

#include <string.h>

#include "core/base/grow.h"
#include "core/base/must.h"

bool known_node_is_scheduler(const struct known_node *known)
{
	return (known->roles & ROLE_SCHEDULER) != 0;
}

bool known_node_is_alive(const struct known_node *known)
{
	bool any = false;

	for (int i = 0; i < VIEW_COUNT; i++) {
		if (!known->seen[i])
			continue;
		if (known->state[i] != MEMBER_ALIVE && known->state[i] != MEMBER_SUSPECT)
			return false;
		any = true;
	}
	return any;
}

bool known_node_is_suspected(const struct known_node *known)
{
	for (int i = 0; i < VIEW_COUNT; i++)
		if (known->seen[i] && known->state[i] != MEMBER_ALIVE)
			return true;
	return false;
}

static uint32_t lower_bound(const struct known_nodes *table, struct id node)
{
	uint32_t i;

	LOWER_BOUND(i, 0, table->count, id_cmp(table->nodes[i].node, node) < 0);
	return i;
}

const struct known_node *known_nodes_find_const(const struct known_nodes *table, struct id node)
{
	uint32_t slot = lower_bound(table, node);

	return slot < table->count && id_equal(table->nodes[slot].node, node) ? &table->nodes[slot]
									      : NULL;
}

struct known_node *known_nodes_find(struct known_nodes *table, struct id node)
{
	return (struct known_node *)known_nodes_find_const(table, node);
}

static void remove_at(struct known_nodes *table, uint32_t slot)
{
	must(slot < table->count);
	REMOVE_AT(table->nodes, table->count, slot);
}

static bool is_plain_worker(const struct known_node *known)
{
	return !known_node_is_scheduler(known) && !known->has_scheduler_keys;
}

/* Remove the node that has been down longest. Returns false if all are up. */
static bool evict_dead(struct known_nodes *table, bool workers_only)
{
	const struct known_node *oldest = NULL;

	for (uint32_t i = 0; i < table->count; i++) {
		const struct known_node *known = &table->nodes[i];

		if (known->down_since_us != 0 && (!workers_only || is_plain_worker(known)) &&
		    (oldest == NULL || known->down_since_us < oldest->down_since_us))
			oldest = known;
	}
	if (oldest != NULL)
		remove_at(table, (uint32_t)(oldest - table->nodes));
	return oldest != NULL;
}

/* Make space for one more node, or return false. Dead nodes go first. A node that may schedule also
 * displaces a live worker, since a few workers are enough to choose a witness from. Failing that, a
 * scheduler displaces a spare. */
static bool reserve_slot(struct known_nodes *table, const struct node_info *info)
{
	const bool may_schedule = node_info_may_schedule(info);
	uint32_t workers = 0, last_worker = UINT32_MAX, last_spare = UINT32_MAX;

	for (uint32_t i = 0; i < table->count; i++) {
		if (is_plain_worker(&table->nodes[i])) {
			workers++;
			last_worker = i;
		} else if (!known_node_is_scheduler(&table->nodes[i])) {
			last_spare = i;
		}
	}
	if (!may_schedule && workers >= WORKERS_KNOWN_MAX)
		return evict_dead(table, true);
	if (table->count < STORE_MEMBERS_MAX || evict_dead(table, false))
		return true;
	if (may_schedule && last_worker != UINT32_MAX)
		remove_at(table, last_worker);
	else if ((info->roles & ROLE_SCHEDULER) && last_spare != UINT32_MAX)
		remove_at(table, last_spare);
	else
		return false;
	return true;
}

void known_nodes_update(struct known_nodes *table, enum view view, enum member_state state,
			const struct node_info *info, uint64_t now_us)
{
	struct known_node *known = known_nodes_find(table, info->id);
	bool gone = state == MEMBER_DEAD || state == MEMBER_LEFT;

	must(view < VIEW_COUNT);
	if (known == NULL) {
		if (gone || !reserve_slot(table, info))
			return;
		uint32_t slot = lower_bound(table, info->id);
		INSERT_AT(table->nodes, table->count, slot, (struct known_node){.node = info->id});
		known = &table->nodes[slot];
	}
	if (info->boot < known->boot)
		return; /* stale: the other view already knows a later boot */
	if (info->boot > known->boot) {
		/* The node has restarted, so its earlier states no longer apply. */
		for (int i = 0; i < VIEW_COUNT; i++) {
			known->seen[i] = false;
			known->state[i] = MEMBER_ALIVE;
		}
		known->boot = info->boot;
		known->schema_version = 0; /* it may run another version now */
		known->leaving = known->stopping = false;
		known->role = (struct known_role){0};
	}
	known->addr = info->addr;
	known->roles = info->roles;
	known->has_scheduler_keys = (info->certificate.roles & ROLE_SCHEDULER) != 0;
	memcpy(known->machine, info->machine_hash, sizeof(known->machine));
	memcpy(known->name, info->name, sizeof(known->name));
	memcpy(known->zone, info->zone, sizeof(known->zone));
	known->seen[view] = true;
	known->state[view] = state;
	if (known_node_is_alive(known))
		known->down_since_us = 0;
	else if (known->down_since_us == 0)
		known->down_since_us = now_us;
	/* Free the slot of a departed worker that has no replica. */
	if (!known_node_is_scheduler(known) && gone && id_is_none(known->voter))
		remove_at(table, (uint32_t)(known - table->nodes));
}
