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

struct on {
	struct bytes name;
	struct bytes value;
	bool differs; /* != */
};

/* Who bears the labels. */
struct bearer {
	struct id id;
	const char *name;
	const char *zone;
	const char *labels; /* k=v,k=v */
	bool is_scheduler;
};

struct bearer bearer_of(const struct facts *f); /* borrows */
struct on on_read(struct bytes text);
/* What it has under that name, and false when it has none. A node's is its name. */
bool bearer_value(const struct bearer *b, struct bytes name, struct bytes *value);
bool bearer_holds(const struct bearer *b, const struct on *on);
/* The same of all in a list, `disk=ssd,zone!=a`; an empty one holds. */
bool bearer_holds_all(const struct bearer *b, struct bytes list);

#endif
