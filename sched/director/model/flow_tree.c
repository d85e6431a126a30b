/* Treap rotations that maintain the summaries, and the pruned in-order search. */
#include "sched/director/model/flow_tree.h"

#include <stddef.h>
#include <sys/param.h>

/* A hash stands in for the treap's random priority. */
static uint64_t weight(const struct flow_node *node)
{
	uint64_t hash = node->own.serial * 0x9e3779b97f4a7c15u;

	return (hash ^ (hash >> 32)) * 0xd6e8feb86659fd93u;
}

static void summarize(struct flow_node *node)
{
	struct flow_summary *sum = &node->subtree;

	*sum = node->own;
	for (int side = 0; side < 2; side++) {
		if (!node->child[side])
			continue;
		const struct flow_summary *part = &node->child[side]->subtree;
		sum->wait_mask |= part->wait_mask;
		sum->serial = MAX(sum->serial, part->serial);
		for (int i = 0; i < BOTTLENECK_COUNT; i++) {
			struct least_need *least = &sum->least[i];

			least->memory = MIN(least->memory, part->least[i].memory);
			least->cpu_percent = MIN(least->cpu_percent, part->least[i].cpu_percent);
			least->units = MIN(least->units, part->least[i].units);
		}
		sum->duration_us = MIN(sum->duration_us, part->duration_us);
	}
}

static void summarize_to_root(struct flow_node *node)
{
	for (; node; node = node->parent)
		summarize(node);
}

/* Put `node`, which may be NULL, where `old` hangs. */
static void replace(struct flow_tree *tree, const struct flow_node *old, struct flow_node *node)
{
	if (old->parent)
		old->parent->child[old->parent->child[1] == old] = node;
	else
		tree->root = node;
	if (node)
		node->parent = old->parent;
}

/* Leaves the summary of `node` itself to the caller. */
static void rotate_up(struct flow_tree *tree, struct flow_node *node)
{
	struct flow_node *parent = node->parent;
	const bool side = parent->child[1] == node;

	replace(tree, parent, node);
	parent->child[side] = node->child[!side];
	if (parent->child[side])
		parent->child[side]->parent = parent;
	node->child[!side] = parent;
	parent->parent = node;
	summarize(parent);
}

void flow_tree_insert(struct flow_tree *tree, struct flow_node *node)
{
	struct flow_node **link = &tree->root;

	node->parent = node->child[0] = node->child[1] = NULL;
	for (; *link; link = &(*link)->child[node->stamp >= (*link)->stamp])
		node->parent = *link;
	*link = node;
	while (node->parent && weight(node) > weight(node->parent))
		rotate_up(tree, node);
	summarize_to_root(node);
}

void flow_tree_remove(struct flow_tree *tree, struct flow_node *node)
{
	while (node->child[0] && node->child[1])
		rotate_up(tree, node->child[weight(node->child[1]) > weight(node->child[0])]);
	replace(tree, node, node->child[node->child[0] == NULL]);
	summarize_to_root(node->parent);
}

struct flow_node *flow_tree_first(const struct flow_tree *tree)
{
	struct flow_node *node = tree->root;

	while (node && node->child[0])
		node = node->child[0];
	return node;
}

/* The leftmost node that is not in a rejected subtree, or NULL. */
static struct flow_node *descend(struct flow_node *node, flow_filter *filter, const void *context)
{
	struct flow_node *last = NULL;

	for (; node && filter(&node->subtree, context); node = node->child[0])
		last = node;
	return last;
}

static struct flow_node *advance(struct flow_node *node, flow_filter *filter, const void *context)
{
	struct flow_node *next = descend(node->child[1], filter, context);

	if (next)
		return next;
	while (node->parent && node->parent->child[1] == node)
		node = node->parent;
	return node->parent;
}

struct flow_node *flow_tree_next(const struct flow_tree *tree, struct flow_node *after,
				 flow_filter *filter, const void *context)
{
	struct flow_node *node =
		after ? advance(after, filter, context) : descend(tree->root, filter, context);

	while (node && !filter(&node->own, context))
		node = advance(node, filter, context);
	return node;
}
