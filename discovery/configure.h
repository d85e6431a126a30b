/* From the settings to what discovery is given: the only file here that knows the configuration. */
#ifndef DISCOVERY_CONFIGURE_H
#define DISCOVERY_CONFIGURE_H

#include "core/config/config.h"
#include "discovery/discovery.h"

/* Borrows the lists and the path in `c`. `self` is the node's own private address with port P. `environment` gives what
 * stands there under a name, or NULL: credentials that a cloud hands to its machines. What is opened for an API belongs to
 * discovery_open then. */
struct discovery_config discovery_configure(const struct config *config,
					    const char *(*get_env)(const char *name), struct id id,
					    struct addr self, uint64_t seed);

/* The same, but only what discovery_reload looks at. */
struct discovery_config discovery_reloadable_config(const struct config *config);

#endif
