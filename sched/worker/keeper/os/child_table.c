/* Looks up the keeper's running children, and their processes. */
#include "core/base/grow.h"
#include "sched/worker/keeper/os/children_internal.h"

struct child *children_find(struct children *c, int32_t pid)
{
	struct child *child;

	LIST_FOREACH (child, &c->running, link) {
		if (child->tree.leader == pid)
			return child;
	}
	return NULL;
}

void child_set_phase(struct children *c, struct child *child, enum child_phase phase)
{
	c->draining_count -= child->phase == PHASE_DRAINING;
	c->draining_count += phase == PHASE_DRAINING;
	child->phase = phase;
}

uint32_t children_list_trees(struct children *c)
{
	struct child *child;
	uint32_t count = 0;

	LIST_FOREACH (child, &c->running, link) {
		if (count == c->tree_capacity) {
			c->tree_capacity = 2 * count + 1;
			c->trees = grow_resize(c->trees, c->tree_capacity,
					       sizeof(struct process_tree *));
		}
		c->trees[count++] = &child->tree;
	}
	return count;
}

void children_snapshot_trees(struct children *c, struct procfs_snapshot *processes)
{
	const uint32_t count = children_list_trees(c);

	procfs_snapshot_init(processes);
	process_trees_mark(c->trees, count, processes);
}

const struct child *children_find_token(const struct children *c, uint64_t token)
{
	const struct child *child = LIST_FIRST(&c->running);

	while (child != NULL && child->token != token)
		child = LIST_NEXT(child, link);
	return child;
}
