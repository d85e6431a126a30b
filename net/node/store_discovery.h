/* Discovery through the external store's database. A poll reads the contact list, offers its
 * addresses to gossip, and writes it back by compare-and-swap only if it needs a change.
 *
 * Schedulers and listed workers poll regularly. All other workers poll rarely, unless they see no
 * scheduler. New schedulers reach them through the listed workers. */
#pragma once

#include "core/config/config.h"
#include "core/proto/identity.h"
#include "discovery/discovery.h"
#include "sched/store/external/database.h"

enum store_discovery_mode { STORE_DISCOVERY_REGISTER, STORE_DISCOVERY_READ_ONLY };

/* Takes ownership of `database`, and borrows `settings` and `keyring`. */
struct discovery_extension *store_discovery_open(const struct discovery_config *config,
						 const struct config *settings,
						 const struct keyring *keyring,
						 struct database *database,
						 enum store_discovery_mode mode);
/* Set config->extension if the settings enable this mechanism. */
void store_discovery_configure(struct discovery_config *config, const struct config *settings,
			       const struct keyring *keyring,
			       const char *(*get_env)(const char *name),
			       enum store_discovery_mode mode);
