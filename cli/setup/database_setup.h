/* Checks that an external store's database is usable, before a scheduler depends on it. */
#pragma once

#include "cli/client/database_client.h"
#include "core/proto/identity.h"

/* Try every kind of request that a scheduler makes, without changing anything. On success, the
 * result has the cluster's head record, if there is one. */
struct database_result database_setup_probe(struct database_client *client);
/* Why a scheduler with `keyring` cannot use the state that a successful probe found, or NULL. */
const char *database_setup_state_problem(const struct database_result *probe,
					 const struct keyring *keyring);

enum database_setup_mode {
	DATABASE_SETUP_CREATE, /* create a missing table */
	DATABASE_SETUP_JOIN,   /* the cluster's state must exist */
};

/* Check the configured database, if the store is external. Prints any error, and returns the exit
 * code. */
int database_setup_prepare(const struct config *config, const struct keyring *keyring,
			   enum database_setup_mode mode);
