/* Builds a discovery_config from the settings and the environment. */
#pragma once

#include "core/config/config.h"
#include "discovery/discovery.h"

/* The result borrows `config` and strings of the environment. `self` is the node's private
 * address with its base port. `get_env` behaves like getenv. Pass the result to discovery_open,
 * which takes ownership of the providers opened here. */
struct discovery_config discovery_configure(const struct config *config,
					    const char *(*get_env)(const char *name), struct id id,
					    struct addr self, uint64_t seed);

/* Fill in only the fields that discovery_reload uses. */
struct discovery_config discovery_reloadable_config(const struct config *config);
