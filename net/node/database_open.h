/* Opens the adapter for the database that the `store` setting names. */
#pragma once

#include "core/config/config.h"
#include "sched/store/external/database.h"

/* Borrows the environment and `config`, which must name an external store and have passed
 * config_check_database(). Sends nothing, and never fails. */
struct database *database_open(const struct config *config, const char *cluster_id,
			       const char *(*get_env)(const char *name), uint64_t seed);
