/* Finds out which store a running cluster uses. Only its schedulers know. */
#pragma once

#include "core/config/config.h"
#include "core/proto/identity.h"

struct cluster_store {
	char name[32];  /* a value of the `store` setting, or "" if it is unknown */
	uint64_t level; /* of its state, or 0 */
};

/* From a node's RPC_STATUS listing. */
struct cluster_store cluster_store_from_status(struct bytes status);
/* Ask the node at `contact` or, if that is a worker, the schedulers that it knows. */
struct cluster_store cluster_store_query(const struct keyring *keyring, struct addr contact);
/* True if the store is known, and is not the configured one. */
bool cluster_store_differs(const struct cluster_store *store, const struct config *config);
