/* An ordered set of the fair queue's flows: an intrusive treap in which every node summarizes its
 * subtree, so that a search skips the flows that a worker cannot serve. The queue also orders its
 * submitters and classes in such trees, without summaries. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/* What a job lacked when it was blocked. Minimums are kept for each separately: taken together,
 * jobs that need much CPU and jobs that need much memory would seem to need little of either. */
enum bottleneck {
	BOTTLENECK_NAMED,
	BOTTLENECK_CPU,
	BOTTLENECK_MEMORY,
	BOTTLENECK_ALONE, /* it needs an idle worker */
	BOTTLENECK_COUNT
};

struct least_need {
	int64_t memory;
	int32_t cpu_percent, units;
};

struct flow_summary {
	uint64_t wait_mask; /* the union of worker_entry.wait_bit where the jobs could run */
	uint64_t serial;    /* the latest insertion */
	/* The least that any of the jobs needs. */
	struct least_need least[BOTTLENECK_COUNT];
	int64_t duration_us; /* for flows that are not blocked, times their tasks */
};

struct flow_node {
	struct flow_node *parent, *child[2];
	uint64_t stamp; /* the order; equal stamps keep their order of insertion */
	struct flow_summary own, subtree;
};

struct flow_tree {
	struct flow_node *root;
};

/* The caller has set `stamp` and `own`, with a serial that is unique in the tree. */
void flow_tree_insert(struct flow_tree *tree, struct flow_node *node);
void flow_tree_remove(struct flow_tree *tree, struct flow_node *node);
/* NULL if the tree is empty. */
struct flow_node *flow_tree_first(const struct flow_tree *tree);

/* Must accept the summary of a subtree if it accepts that of any node in it. */
typedef bool flow_filter(const struct flow_summary *summary, const void *context);

/* The first node behind `after` that passes the filter, or NULL. `after` may be NULL. */
struct flow_node *flow_tree_next(const struct flow_tree *tree, struct flow_node *after,
				 flow_filter *filter, const void *context);
