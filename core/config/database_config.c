/* Interprets the settings of an external store. config_check.c validates them. */
#include "core/config/database_config.h"

#include <stdio.h>

#include "core/base/bytes_ops.h"
#include "core/config/host_spec.h"
#include "core/proto/node_info.h"

#define ETCD_CLIENT_PORT 2379u

bool config_uses_database(const struct config *c)
{
	return c->store != CONFIG_STORE_EMBEDDED &&
	       ((c->role & ROLE_SCHEDULER) || (c->discovery & DISCOVER_STORE));
}

enum err config_etcd_url(const struct config *c, struct bytes host, struct etcd_url *out)
{
	bool tls = c->etcd_ca_file[0] || c->etcd_cert_file[0];
	char text[CONFIG_HOST_MAX + 1] = "";
	struct host_spec spec;

	if (bytes_strip_prefix(&host, BYTES("https://")))
		tls = true;
	else if (bytes_strip_prefix(&host, BYTES("http://")))
		tls = false;
	if (host.len > 0 && host.data[host.len - 1] == '/')
		host.len--;
	if (!bytes_to_string(host, text, sizeof(text)))
		return ERR_TOO_BIG;
	if (host_spec_parse(text, ETCD_CLIENT_PORT, &spec) != OK || host_spec_is_srv(&spec))
		return ERR_MALFORMED;
	(void)snprintf(out->s, sizeof(out->s), "%s://%s", tls ? "https" : "http",
		       host_spec_text(&spec).s);
	return OK;
}
