/* The `witnesses` setting: the workers that may become witnesses. It names them by node id, which
 * derives from a node's key and, unlike a name or a label, cannot be claimed by another node. */
#pragma once

#include "core/base/id.h"
#include "core/base/limits.h"

struct witness_list {
	bool restricted; /* otherwise any worker is allowed */
	uint32_t count;
	struct id nodes[STORE_REPLICAS_MAX];
};

/* Parse "any", "none" or a list of node ids. NULL and "" mean "any". */
MUST_USE enum err witness_list_parse(const char *text, struct witness_list *out, char error[200]);
bool witness_list_allows(const struct witness_list *list, struct id node);
