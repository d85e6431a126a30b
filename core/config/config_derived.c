/* Addresses, paths and policies that follow from the settings. */
#include <stdio.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "core/config/config_internal.h"
#include "core/proto/node_info.h"

#define DEFAULT_GROUP_V4 "224.2.2.3"
#define DEFAULT_GROUP_V6 "ff15::7769:7461:6e"

uint32_t config_discovery(const struct config *c)
{
	return c->discovery | (c->seeds[0] ? (uint32_t)DISCOVER_STATIC : 0u) |
	       (c->dns_names[0] ? (uint32_t)DISCOVER_DNS : 0u) |
	       (c->discovery_file[0] ? (uint32_t)DISCOVER_FILE : 0u);
}

enum err config_parse_group(struct bytes item, uint32_t port, struct addr *out)
{
	char text[ADDR_TEXT_LEN];
	struct addr a;

	if (!bytes_to_string(item, text, sizeof(text)))
		return ERR_MALFORMED;
	if (addr_parse(text, 0, &a) != OK || a.port != 0 ||
	    (a.family == ADDR_V4 ? (a.ip[0] & 0xf0) != 0xe0 : a.ip[0] != 0xff))
		return ERR_MALFORMED;
	*out = addr_with_port(a, (uint16_t)port);
	return OK;
}

uint32_t config_multicast_groups(const struct config *c, struct addr self,
				 struct addr out[MULTICAST_GROUPS_MAX])
{
	const char *cursor = c->multicast_group;
	struct bytes item;
	uint32_t count = 0;

	if (!*cursor)
		cursor = self.family == ADDR_V6 ? DEFAULT_GROUP_V6 : DEFAULT_GROUP_V4;
	while (config_next_item(&cursor, &item)) {
		must(count < MULTICAST_GROUPS_MAX); /* validated by config_check() */
		must(config_parse_group(item, c->multicast_port, &out[count++]) == OK);
	}
	return count;
}

bool config_hands_over(const struct config *c)
{
	return c->on_stop == ON_STOP_HAND_OVER ||
	       (c->on_stop == ON_STOP_AUTO && config_discovery(c) & DISCOVER_CLOUDS);
}

struct addr config_advertised(const struct config *c, struct addr self)
{
	struct addr advertised;

	if (!c->advertise_ip[0])
		return self;
	must(addr_parse(c->advertise_ip, 0, &advertised) == OK); /* validated when it was set */
	return addr_with_port(advertised, self.port);
}

uint16_t config_gossip_port(const struct config *c, enum view view)
{
	return (uint16_t)(c->private_port + ((uint32_t)view + 1) * VIEW_PORT_STEP);
}

void config_data_dir(const struct config *c, char out[CONFIG_PATH_MAX + 1])
{
	if (c->data_dir[0])
		(void)snprintf(out, CONFIG_PATH_MAX + 1, "%s", c->data_dir);
	else
		(void)snprintf(out, CONFIG_PATH_MAX + 1, "/var/lib/witan/%s",
			       node_role_name(c->role));
}

void config_socket(const struct config *c, char out[CONFIG_SOCKET_MAX + 1])
{
	if (c->socket[0])
		(void)snprintf(out, CONFIG_SOCKET_MAX + 1, "%s", c->socket);
	else if (c->data_dir[0])
		(void)snprintf(out, CONFIG_SOCKET_MAX + 1, "%.100s/socket", c->data_dir);
	else
		(void)snprintf(out, CONFIG_SOCKET_MAX + 1, "/run/witan/%s.sock",
			       node_role_name(c->role));
}
