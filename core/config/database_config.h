/* Values that follow from the settings of an external store. */
#pragma once

#include "core/config/config.h"

struct etcd_url {
	char s[CONFIG_HOST_MAX + 16];
};

/* True if this node connects to an external database. A worker does so only for discovery. */
bool config_uses_database(const struct config *c);
/* Validate the settings of the external store that c->store names, whatever the node's role. */
MUST_USE enum err config_check_database(const struct config *c, char error[CONFIG_ERROR_MAX]);
/* Convert an item of etcd_hosts to scheme://host:port. The default port is 2379. The default
 * scheme is https if a CA or a client certificate is configured, and http otherwise. */
MUST_USE enum err config_etcd_url(const struct config *c, struct bytes host, struct etcd_url *out);
