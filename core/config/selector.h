/* Whom `--on` means: `name=value` or `name!=value`.
 *
 *     node=NAME or ID    role=worker|scheduler    zone=ZONE    anything else: a label of the node's configuration
 *
 * What a node does not have is equal to nothing: `disk!=ssd` holds where there is no label `disk`. */
#ifndef CORE_CONFIG_SELECTOR_H
#define CORE_CONFIG_SELECTOR_H

#include <stdbool.h>

#include "core/base/bytes.h"
#include "core/base/id.h"
#include "core/proto/node_info.h"

struct selector {
	struct bytes name;
	struct bytes value;
	bool negated; /* != */
};

/* Who bears the labels. */
struct selector_node {
	struct id id;
	const char *name;
	const char *zone;
	const char *labels; /* k=v,k=v */
	bool is_scheduler;
};

struct selector_node selector_node_from_info(const struct node_info *info); /* borrows */
struct selector selector_parse(struct bytes text);
/* What it has under that name, and false when it has none. A node's is its name. */
bool selector_node_value(const struct selector_node *node, struct bytes name, struct bytes *value);
bool selector_matches(const struct selector_node *node, const struct selector *selector);
/* The same of all in a list, `disk=ssd,zone!=a`; an empty one holds. */
bool selector_matches_all(const struct selector_node *node, struct bytes list);

#endif
