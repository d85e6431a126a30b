/* The copy of the cluster state in etcd or DynamoDB. */
#pragma once

#include "cli/store_copy/copy.h"
#include "core/config/config.h"
#include "core/proto/credentials.h"

/* `store` overrides the setting of that name. Borrows `credentials`. Returns the exit code; the
 * caller closes `*out` even after a failure. */
int database_copy_open(const struct config *config, uint32_t store,
		       const struct credentials *credentials, struct store_copy **out);
