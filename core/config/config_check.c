/* What concerns several settings at one time, and what follows from them. */
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "core/base/suggest.h"
#include "core/config/config_set.h"
#include "core/proto/node_info.h"

#define PROTOCOL          "1" /* what nodes must have in common to share work */
#define VALUE_MAX         8448u
#define WHERE_MAX         (CONFIG_PATH_MAX + 32u)
#define INTERFACE_LEN_MAX 15u /* the kernel's */
#define GROUP_V4          "224.2.2.3"
#define GROUP_V6          "ff15::7769:7461:6e"

static const char *const origin_words[] = {"default", "file", "environment", "flag"};

/* `FILE:12`, `environment`, `flag`, `default`. */
static const char *origin_text(const struct config *c, enum setting_id which, char out[WHERE_MAX])
{
	if (c->origin[which] == ORIGIN_FILE)
		(void)snprintf(out, WHERE_MAX, "%s:%u", c->path, c->line[which]);
	else
		(void)snprintf(out, WHERE_MAX, "%s", origin_words[c->origin[which]]);
	return out;
}

/* Begins a sentence: where the setting was given, nothing for a default. */
static const char *where(const struct config *c, enum setting_id which, char out[WHERE_MAX])
{
	out[0] = '\0';
	if (c->origin[which] == ORIGIN_FILE)
		return origin_text(c, which, out);
	if (c->origin[which] == ORIGIN_FLAG)
		(void)snprintf(out, WHERE_MAX, "--%s", config_setting(which)->name);
	if (c->origin[which] == ORIGIN_ENVIRONMENT) {
		size_t len = (size_t)snprintf(out, WHERE_MAX, "WITAN_");

		for (const char *p = config_setting(which)->name; *p; p++)
			out[len++] = *p >= 'a' && *p <= 'z' ? (char)(*p - 'a' + 'A') : *p;
		out[len] = '\0';
	}
	return out;
}

uint32_t config_discovery(const struct config *c)
{
	return c->discovery | (c->seeds[0] ? (uint32_t)DISCOVER_STATIC : 0u) |
	       (c->dns_names[0] ? (uint32_t)DISCOVER_DNS : 0u) |
	       (c->discovery_file[0] ? (uint32_t)DISCOVER_FILE : 0u);
}

/* ERR_MALFORMED for what is no group. */
static enum err group_parse(struct bytes item, uint32_t port, struct addr *out)
{
	char text[ADDR_TEXT_LEN];
	struct addr a;

	if (item.len >= sizeof(text))
		return ERR_MALFORMED;
	memcpy(text, item.at, item.len);
	text[item.len] = '\0';
	if (addr_parse(text, 0, &a) != OK || a.port != 0 ||
	    (a.family == ADDR_V4 ? (a.ip[0] & 0xf0) != 0xe0 : a.ip[0] != 0xff))
		return ERR_MALFORMED;
	*out = addr_with_port(a, (uint16_t)port);
	return OK;
}

uint32_t config_groups(const struct config *c, struct addr self, struct addr out[MULTICAST_GROUPS])
{
	const char *at = c->multicast_group;
	struct bytes item;
	uint32_t count = 0;

	if (!*at)
		at = self.family == ADDR_V6 ? GROUP_V6 : GROUP_V4;
	while (config_item(&at, &item)) {
		must(count < MULTICAST_GROUPS); /* checked */
		must(group_parse(item, c->multicast_port, &out[count++]) == OK);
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
	struct addr told;

	if (!c->advertise_ip[0])
		return self;
	must(addr_parse(c->advertise_ip, 0, &told) == OK); /* checked when it was set */
	return addr_with_port(told, self.port);
}

uint16_t config_gossip_port(const struct config *c, enum view view)
{
	return (uint16_t)(c->private_port + ((uint32_t)view + 1) * VIEW_PORT_STEP);
}

static enum err ports_check(const struct config *c, char why[CONFIG_WHY_MAX])
{
	static const char *const names[] = {"private_port", "private_port + 1000",
					    "private_port + 2000"};
	char at[WHERE_MAX];

	for (uint32_t i = 0; i < 3; i++) {
		uint32_t port = c->private_port + i * VIEW_PORT_STEP;

		if (port > 65535)
			return config_refuse(why, where(c, SETTING_private_port, at),
					     "private_port = %u puts %s at %u, above 65535",
					     c->private_port, names[i], port);
		if ((config_discovery(c) & DISCOVER_MULTICAST) && port == c->multicast_port)
			return config_refuse(why, where(c, SETTING_multicast_port, at),
					     "%s and multicast_port are both %u", names[i], port);
	}
	return OK;
}

/* A mechanism needs its setting, and `none` leaves none of them standing. */
static enum err mechanism_check(const struct config *c, uint32_t mechanism, const char *name,
				enum setting_id needs, const char *given, const char *form,
				char why[CONFIG_WHY_MAX])
{
	char at[WHERE_MAX], source[WHERE_MAX];

	where(c, SETTING_discovery, at);
	if ((c->discovery & mechanism) && !given[0])
		return config_refuse(why, at, "discovery = %s needs %s: --%s=%s", name,
				     config_setting(needs)->name, config_setting(needs)->name,
				     form);
	if ((c->discovery & DISCOVER_NONE) && given[0])
		return config_refuse(why, at, "discovery = none leaves %s (%s) unused: drop one",
				     config_setting(needs)->name, origin_text(c, needs, source));
	return OK;
}

static enum err groups_check(const struct config *c, char why[CONFIG_WHY_MAX])
{
	const char *at = c->multicast_group;
	uint32_t groups = 0, interfaces = 0;
	struct bytes item;
	struct addr group;
	char here[WHERE_MAX];

	while (config_item(&at, &item)) {
		if (group_parse(item, 0, &group) != OK)
			return config_refuse(why, where(c, SETTING_multicast_group, here),
					     "multicast_group: \"%.*s\" is not a multicast address "
					     "(224.0.0.0/4, ff00::/8)",
					     (int)item.len, (const char *)item.at);
		groups++;
	}
	for (at = c->multicast_interfaces; config_item(&at, &item); interfaces++)
		if (item.len > INTERFACE_LEN_MAX)
			return config_refuse(why, where(c, SETTING_multicast_interfaces, here),
					     "multicast_interfaces: \"%.*s\" is longer than an "
					     "interface's name can be",
					     (int)item.len, (const char *)item.at);
	if (groups > MULTICAST_GROUPS || (groups ? groups : 1) * interfaces > MULTICAST_DOORS)
		return config_refuse(
			why, where(c, SETTING_multicast_group, here),
			"multicast: %u groups on %u interfaces: at most %u groups, and "
			"%u of both together",
			groups, interfaces, MULTICAST_GROUPS, MULTICAST_DOORS);
	return OK;
}

static enum err discovery_check(const struct config *c, char why[CONFIG_WHY_MAX])
{
	char at[WHERE_MAX];
	enum err err = mechanism_check(c, DISCOVER_STATIC, "static", SETTING_seeds, c->seeds,
				       "host[:port],...", why);

	if (err == OK)
		err = mechanism_check(c, DISCOVER_DNS, "dns", SETTING_dns_names, c->dns_names,
				      "name[:port],...", why);
	if (err == OK)
		err = mechanism_check(c, DISCOVER_FILE, "file", SETTING_discovery_file,
				      c->discovery_file, "/PATH", why);
	if (err != OK)
		return err;
	if ((c->discovery & DISCOVER_NONE) && c->discovery != DISCOVER_NONE)
		return config_refuse(why, where(c, SETTING_discovery, at),
				     "discovery: none stands alone");
	return groups_check(c, why);
}

/* The first must be less than `times` of the second. */
static enum err order_check(const struct config *c, enum setting_id a, uint64_t less,
			    enum setting_id b, uint64_t than, const char *rule,
			    char why[CONFIG_WHY_MAX])
{
	char at[WHERE_MAX];

	if (less <= than)
		return OK;
	return config_refuse(why, where(c, c->origin[a] >= c->origin[b] ? a : b, at), "%s", rule);
}

static enum err times_check(const struct config *c, char why[CONFIG_WHY_MAX])
{
	char rule[256];
	enum err err;

	(void)snprintf(rule, sizeof(rule), "probe_timeout_ms = %u is not below probe_every_ms = %u",
		       c->probe_timeout_ms, c->probe_every_ms);
	err = order_check(c, SETTING_probe_timeout_ms, c->probe_timeout_ms + 1ull,
			  SETTING_probe_every_ms, c->probe_every_ms, rule, why);
	if (err != OK)
		return err;
	(void)snprintf(rule, sizeof(rule),
		       "election_ms = %u is less than three times heartbeat_ms = %u",
		       c->election_ms, c->heartbeat_ms);
	err = order_check(c, SETTING_heartbeat_ms, c->heartbeat_ms * 3ull, SETTING_election_ms,
			  c->election_ms, rule, why);
	if (err != OK)
		return err;
	(void)snprintf(rule, sizeof(rule), "kill_after_s = %u is more than half of lease_s = %u",
		       c->kill_after_s, c->lease_s);
	return order_check(c, SETTING_kill_after_s, c->kill_after_s * 2ull, SETTING_lease_s,
			   c->lease_s, rule, why);
}

static enum err log_check(const struct config *c, char why[CONFIG_WHY_MAX])
{
	static const char *const words[] = {"auto", "journal", "stderr", "file:PATH", NULL};
	const char *near = nearest(c->log, words);
	char at[WHERE_MAX];

	for (size_t i = 0; i < 3; i++)
		if (strcmp(words[i], c->log) == 0)
			return OK;
	if (strncmp(c->log, "file:/", 6) == 0)
		return OK;
	where(c, SETTING_log, at);
	if (strncmp(c->log, "file:", 5) == 0)
		return config_refuse(why, at, "log: \"%s\" is not an absolute path", c->log + 5);
	if (near)
		return config_refuse(why, at, "log: no \"%.64s\": did you mean \"%s\"?", c->log,
				     near);
	return config_refuse(why, at,
			     "log: no \"%.64s\": it is one of auto, journal, stderr, file:PATH",
			     c->log);
}

/* Each item of a list is of the form name=value. */
static enum err pairs_check(const struct config *c, enum setting_id which, const char *list,
			    char why[CONFIG_WHY_MAX])
{
	struct bytes item;
	char at[WHERE_MAX];

	while (config_item(&list, &item)) {
		const uint8_t *equals = memchr(item.at, '=', item.len);

		if (!equals || equals == item.at)
			return config_refuse(why, where(c, which, at),
					     "%s: \"%.*s\" is not of the form name=value",
					     config_setting(which)->name, (int)item.len,
					     (const char *)item.at);
		const size_t left = item.len - (size_t)(equals + 1 - item.at);
		if (memchr(equals + 1, '=', left) && memchr(equals + 1, ' ', left))
			return config_refuse(
				why, where(c, which, at), "%s: a comma is missing in \"%.*s\"",
				config_setting(which)->name, (int)item.len, (const char *)item.at);
	}
	return OK;
}

static enum err endpoint_check(const struct config *c, enum setting_id which, const char *url,
			       char why[CONFIG_WHY_MAX])
{
	size_t len = strlen(url);
	char at[WHERE_MAX];

	if ((strncmp(url, "https://", 8) == 0 || strncmp(url, "http://", 7) == 0) &&
	    url[len - 1] != '/' && strcspn(url, " \n\r\t?#") == len)
		return OK;
	return config_refuse(why, where(c, which, at),
			     "%s: \"%.128s\" is not of the form https://host[:port]",
			     config_setting(which)->name, url);
}

/* What a name of ECS, or an ARN, is made of: it goes into a question as it is. */
static enum err service_check(const struct config *c, enum setting_id which, const char *name,
			      char why[CONFIG_WHY_MAX])
{
	static const char good[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
				   "0123456789-_:/";
	char at[WHERE_MAX];

	if (name[strspn(name, good)] == '\0')
		return OK;
	return config_refuse(why, where(c, which, at), "%s: \"%.128s\" is no name in ECS",
			     config_setting(which)->name, name);
}

static enum err aws_check(const struct config *c, char why[CONFIG_WHY_MAX])
{
	bool in_ecs = c->aws_service[0] || c->aws_scheduler_service[0];
	char at[WHERE_MAX];
	enum err err;

	if (!(c->discovery & DISCOVER_AWS))
		return OK;
	where(c, SETTING_discovery, at);
	if (!in_ecs && !c->aws_tags[0])
		return config_refuse(
			why, at,
			"discovery = aws needs a tag that the cluster's instances bear: "
			"--aws_tags=name=value, or in ECS --aws_service=NAME");
	if (in_ecs && (c->aws_tags[0] || c->aws_scheduler_tag[0]))
		return config_refuse(why, at,
				     "discovery = aws finds instances by their tags, or "
				     "tasks by their service: drop one");
	err = pairs_check(c, SETTING_aws_tags, c->aws_tags, why);
	if (err == OK)
		err = pairs_check(c, SETTING_aws_scheduler_tag, c->aws_scheduler_tag, why);
	if (err == OK)
		err = service_check(c, SETTING_aws_service, c->aws_service, why);
	if (err == OK)
		err = service_check(c, SETTING_aws_scheduler_service, c->aws_scheduler_service,
				    why);
	if (err == OK)
		err = service_check(c, SETTING_aws_cluster, c->aws_cluster, why);
	if (err == OK && c->aws_endpoint[0])
		err = endpoint_check(c, SETTING_aws_endpoint, c->aws_endpoint, why);
	if (err == OK)
		err = endpoint_check(c, SETTING_aws_metadata, c->aws_metadata, why);
	return err;
}

static enum err gcp_check(const struct config *c, char why[CONFIG_WHY_MAX])
{
	const char *zones = c->gcp_zones;
	struct bytes zone;
	char at[WHERE_MAX];
	enum err err;

	if (!(c->discovery & DISCOVER_GCP))
		return OK;
	if (!c->gcp_labels[0])
		return config_refuse(why, where(c, SETTING_discovery, at),
				     "discovery = gcp needs a label that the cluster's machines "
				     "bear: --gcp_labels=name=value");
	while (strchr(c->gcp_zones, ',') && config_item(&zones, &zone))
		if (bytes_same(zone, BYTES("all")) || bytes_same(zone, BYTES("own")))
			return config_refuse(why, where(c, SETTING_gcp_zones, at),
					     "gcp_zones: %.3s stands alone", (const char *)zone.at);
	err = pairs_check(c, SETTING_gcp_labels, c->gcp_labels, why);
	if (err == OK)
		err = pairs_check(c, SETTING_gcp_scheduler_label, c->gcp_scheduler_label, why);
	if (err == OK)
		err = endpoint_check(c, SETTING_gcp_endpoint, c->gcp_endpoint, why);
	if (err == OK)
		err = endpoint_check(c, SETTING_gcp_metadata, c->gcp_metadata, why);
	return err;
}

static enum err azure_check(const struct config *c, char why[CONFIG_WHY_MAX])
{
	const char *tags = c->azure_tags;
	struct bytes tag;
	uint32_t count = 0;
	char at[WHERE_MAX];
	enum err err;

	if (!(c->discovery & DISCOVER_AZURE))
		return OK;
	where(c, SETTING_discovery, at);
	if (!c->azure_tags[0] && !c->azure_scale_set[0])
		return config_refuse(why, at,
				     "discovery = azure needs a tag that the network interfaces of "
				     "the cluster's machines bear: --azure_tags=name=value, or "
				     "--azure_scale_set=NAME");
	if ((c->azure_tags[0] || c->azure_scheduler_tag[0]) &&
	    (c->azure_scale_set[0] || c->azure_scheduler_scale_set[0]))
		return config_refuse(why, at,
				     "discovery = azure finds machines by their tags, or by their "
				     "scale set: drop one");
	while (config_item(&tags, &tag))
		if (++count > AZURE_TAGS_MAX)
			return config_refuse(why, where(c, SETTING_azure_tags, at),
					     "azure_tags: more than %u items", AZURE_TAGS_MAX);
	err = pairs_check(c, SETTING_azure_tags, c->azure_tags, why);
	if (err == OK)
		err = pairs_check(c, SETTING_azure_scheduler_tag, c->azure_scheduler_tag, why);
	if (err == OK)
		err = endpoint_check(c, SETTING_azure_endpoint, c->azure_endpoint, why);
	if (err == OK)
		err = endpoint_check(c, SETTING_azure_metadata, c->azure_metadata, why);
	return err;
}

static enum err exec_check(const struct config *c, char why[CONFIG_WHY_MAX])
{
	char at[WHERE_MAX];

	if (!(c->discovery & DISCOVER_EXEC) || c->discovery_exec[0] == '/')
		return OK;
	return config_refuse(why, where(c, SETTING_discovery, at),
			     "discovery = exec needs discovery_exec = /path/to/program");
}

static enum err kubernetes_check(const struct config *c, char why[CONFIG_WHY_MAX])
{
	bool services = c->kubernetes_service[0] || c->kubernetes_scheduler_service[0];
	char at[WHERE_MAX];

	if (!(c->discovery & DISCOVER_KUBERNETES))
		return OK;
	if (!services && !c->kubernetes_pods[0])
		return config_refuse(why, where(c, SETTING_discovery, at),
				     "discovery = kubernetes needs kubernetes_service, the "
				     "headless service in front of all nodes");
	if (services && c->kubernetes_pods[0])
		return config_refuse(why, where(c, SETTING_kubernetes_pods, at),
				     "kubernetes_pods is instead of a service: drop one");
	if (c->kubernetes_token_file[0] != '/')
		return config_refuse(why, where(c, SETTING_kubernetes_token_file, at),
				     "kubernetes_token_file: \"%.128s\" is not an absolute path",
				     c->kubernetes_token_file);
	if (c->kubernetes_api[0])
		return endpoint_check(c, SETTING_kubernetes_api, c->kubernetes_api, why);
	return OK;
}

static enum err paths_check(const struct config *c, char why[CONFIG_WHY_MAX])
{
	char at[WHERE_MAX], dir[CONFIG_PATH_MAX + 1];

	if (c->data_dir[0] && c->data_dir[0] != '/')
		return config_refuse(why, where(c, SETTING_data_dir, at),
				     "data_dir: \"%.128s\" is not an absolute path", c->data_dir);
	if (c->discovery_file[0] && c->discovery_file[0] != '/')
		return config_refuse(why, where(c, SETTING_discovery_file, at),
				     "discovery_file: \"%.128s\" is not an absolute path",
				     c->discovery_file);
	config_data_dir(c, dir);
	if (!c->socket[0] && strlen(dir) + strlen("/socket") > CONFIG_SOCKET_MAX)
		return config_refuse(why, where(c, SETTING_data_dir, at),
				     "data_dir is too long for the local socket in it (%u bytes): "
				     "give a shorter one, or socket",
				     CONFIG_SOCKET_MAX);
	return OK;
}

enum err config_check(const struct config *c, char why[CONFIG_WHY_MAX])
{
	enum err err = discovery_check(c, why);
	char at[WHERE_MAX];

	if (err == OK)
		err = kubernetes_check(c, why);
	if (err == OK)
		err = exec_check(c, why);
	if (err == OK)
		err = ports_check(c, why);
	if (err == OK)
		err = times_check(c, why);
	if (err == OK)
		err = log_check(c, why);
	if (err == OK)
		err = pairs_check(c, SETTING_labels, c->labels, why);
	if (err == OK)
		err = aws_check(c, why);
	if (err == OK)
		err = gcp_check(c, why);
	if (err == OK)
		err = azure_check(c, why);
	if (err == OK)
		err = paths_check(c, why);
	if (err == OK && c->voters % 2 == 0)
		err = config_refuse(
			why, where(c, SETTING_voters, at),
			"voters = %u: an even number is no safer than one less: 1, 3 or 5",
			c->voters);
	return err;
}

static const char *role_word(const struct config *c)
{
	return c->role & ROLE_SCHEDULER ? "scheduler" : "worker";
}

void config_data_dir(const struct config *c, char out[CONFIG_PATH_MAX + 1])
{
	if (c->data_dir[0])
		(void)snprintf(out, CONFIG_PATH_MAX + 1, "%s", c->data_dir);
	else
		(void)snprintf(out, CONFIG_PATH_MAX + 1, "/var/lib/witan/%s", role_word(c));
}

void config_socket(const struct config *c, char out[CONFIG_SOCKET_MAX + 1])
{
	if (c->socket[0])
		(void)snprintf(out, CONFIG_SOCKET_MAX + 1, "%s", c->socket);
	else if (c->data_dir[0])
		(void)snprintf(out, CONFIG_SOCKET_MAX + 1, "%.100s/socket", c->data_dir);
	else
		(void)snprintf(out, CONFIG_SOCKET_MAX + 1, "/run/witan/%s.sock", role_word(c));
}

/* A value as terminated text; every value fits. */
static const char *value_text(const struct config *c, enum setting_id which, struct buffer *b)
{
	buffer_clear(b);
	must(config_print(c, which, b) == OK);
	must(buffer_add(b, bytes_of("", 1)) == OK);
	return (const char *)b->at;
}

enum err config_get(const struct config *c, const char *name, char *out, size_t size)
{
	const struct setting *s = config_find(name);
	struct buffer b;
	enum err err = OK;

	if (!s)
		return ERR_NOT_FOUND;
	buffer_init(&b, VALUE_MAX);
	(void)value_text(c, (enum setting_id)(s - config_setting((enum setting_id)0)), &b);
	if (b.len > size)
		err = ERR_TOO_BIG;
	else
		memcpy(out, b.at, b.len);
	buffer_fini(&b);
	return err;
}

const char *config_shown(const struct setting *s, const char *value)
{
	return s->marks & SECRET && value[0] ? "(secret)" : value;
}

void config_show(const struct config *c, struct sheet *s)
{
	static const char *const columns[] = {"name", "value", "origin", "+reload", NULL};
	struct buffer b;
	char at[WHERE_MAX];

	sheet_init(s, columns, 64u << 10);
	buffer_init(&b, VALUE_MAX);
	for (size_t i = 0; i < SETTINGS; i++) {
		enum setting_id which = (enum setting_id)i;

		sheet_text(s, config_setting(which)->name);
		sheet_text(s, config_shown(config_setting(which), value_text(c, which, &b)));
		sheet_text(s, origin_text(c, which, at));
		sheet_bool(s, (config_setting(which)->marks & RELOAD) != 0);
	}
	buffer_fini(&b);
}

void config_same(const struct config *c, char out[SAME_MAX])
{
	struct buffer b;
	int len = snprintf(out, SAME_MAX, "protocol=" PROTOCOL);

	buffer_init(&b, VALUE_MAX);
	for (size_t i = 0; i < SETTINGS; i++) {
		const struct setting *s = config_setting((enum setting_id)i);

		if (!(s->marks & SAME))
			continue;
		len += snprintf(out + len, SAME_MAX - (size_t)len, " %s=%s", s->name,
				value_text(c, (enum setting_id)i, &b));
		must(len < (int)SAME_MAX);
	}
	buffer_fini(&b);
}

void config_fingerprint(const struct config *c, uint8_t out[16])
{
	static const char protocol[] = "witan protocol " PROTOCOL;
	crypto_generichash_state state;
	struct buffer b;

	buffer_init(&b, VALUE_MAX);
	must(crypto_generichash_init(&state, NULL, 0, 16) == 0);
	(void)crypto_generichash_update(&state, (const uint8_t *)protocol, sizeof(protocol));
	for (size_t i = 0; i < SETTINGS; i++) {
		const struct setting *s = config_setting((enum setting_id)i);

		if (!(s->marks & SAME))
			continue;
		(void)crypto_generichash_update(&state, (const uint8_t *)s->name,
						strlen(s->name) + 1);
		(void)value_text(c, (enum setting_id)i, &b);
		(void)crypto_generichash_update(&state, b.at, b.len);
	}
	must(crypto_generichash_final(&state, out, 16) == 0);
	buffer_fini(&b);
}

static void add_name(char list[CONFIG_WHY_MAX], const char *name)
{
	size_t len = strlen(list);

	if (len + strlen(name) + 2 <= CONFIG_WHY_MAX)
		(void)snprintf(list + len, CONFIG_WHY_MAX - len, "%s%s", len ? " " : "", name);
}

/* Compared as text: behind the end of a shorter value there may be the rest of a longer one. */
void config_reload(struct config *c, const struct config *fresh, struct config_news *news)
{
	struct buffer mine, theirs;

	*news = (struct config_news){.changed = ""};
	buffer_init(&mine, VALUE_MAX);
	buffer_init(&theirs, VALUE_MAX);
	for (size_t i = 0; i < SETTINGS; i++) {
		const struct setting *s = config_setting((enum setting_id)i);

		if (strcmp(value_text(c, (enum setting_id)i, &mine),
			   value_text(fresh, (enum setting_id)i, &theirs)) == 0)
			continue;
		add_name(s->marks & RELOAD ? news->changed : news->restart, s->name);
		if (!(s->marks & RELOAD))
			continue;
		memcpy((char *)c + s->offset, (const char *)fresh + s->offset, s->size);
		c->origin[i] = fresh->origin[i];
		c->line[i] = fresh->line[i];
	}
	buffer_fini(&mine);
	buffer_fini(&theirs);
}
