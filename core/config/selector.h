/* Node selectors, as given to `--on`: `name=value` or `name!=value`.
 *
 *     node=NAME or ID    role=scheduler|worker|member    zone=ZONE    any other name: a node label
 *     any:of=SELECTOR|SELECTOR...    gpu:type=words of the label gpu_model, or one of gpu_aliases
 *
 * A missing attribute equals no value, so `disk!=ssd` matches a node without a `disk` label. */
#pragma once

#include "core/base/bytes.h"
#include "core/base/id.h"
#include "core/proto/node_info.h"

#define SELECTOR_ANY      "any:of"
#define SELECTOR_GPU_TYPE "gpu:type"

struct selector {
	struct bytes name;
	struct bytes value;
	bool negated;   /* != */
	bool certified; /* see sched/shared/job/spec/certified_label.h */
};

/* The attributes of a node that a selector can test. */
struct selector_node {
	struct id id;
	const char *name;
	const char *zone;
	const char *labels; /* k=v,k=v */
	bool is_scheduler, is_member_only;
};

/* The result borrows from `info`. */
struct selector_node selector_node_from_info(const struct node_info *info);
struct selector selector_parse(struct bytes text);
/* Look up an attribute or label; `node` gives the node's name. Returns false if it is not set. */
bool selector_node_value(const struct selector_node *node, struct bytes name, struct bytes *value);
bool selector_matches(const struct selector_node *node, const struct selector *selector);
/* True if every selector of a list such as `disk=ssd,zone!=a` matches, or the list is empty. */
bool selector_matches_all(const struct selector_node *node, struct bytes list);
