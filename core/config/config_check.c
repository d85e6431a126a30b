/* Validation of the rules that span several settings. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "core/base/suggest.h"
#include "core/config/config_internal.h"
#include "core/config/database_config.h"
#include "core/config/job_rlimits.h"
#include "core/config/reserved_ids.h"
#include "core/config/witness_list.h"
#include "core/proto/node_info.h"
#include "core/proto/release.h"
#include "core/proto/resource_set.h"

#define INTERFACE_LEN_MAX 15u /* IFNAMSIZ - 1 */

/* All checks run, and the first refusal is the one that is reported. */
struct verdict {
	enum err err;
	char *error; /* CONFIG_ERROR_MAX bytes */
};

/* The message is prefixed with the file line, flag or variable that set `id`. A default has no
 * prefix. */
__attribute__((format(printf, 4, 5))) static void refuse(const struct config *c, enum setting_id id,
							 struct verdict *v, const char *format, ...)
{
	char location[CONFIG_LOCATION_MAX] = "", text[CONFIG_ERROR_MAX];
	va_list args;

	if (v->err != OK)
		return;
	if (c->origin[id] == ORIGIN_FILE)
		config_origin_text(c, id, location);
	if (c->origin[id] == ORIGIN_FLAG)
		(void)snprintf(location, sizeof(location), "--%s", config_setting(id)->name);
	if (c->origin[id] == ORIGIN_ENVIRONMENT) {
		size_t len = (size_t)snprintf(location, sizeof(location), "WITAN_");

		for (const char *p = config_setting(id)->name; *p; p++)
			location[len++] = *p >= 'a' && *p <= 'z' ? (char)(*p - 'a' + 'A') : *p;
	}
	va_start(args, format);
	(void)vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	v->err = config_error(v->error, location, "%s", text);
}

/* The value of a text or list setting. */
static const char *text_of(const struct config *c, enum setting_id id)
{
	return (const char *)c + config_setting(id)->offset;
}

/* An empty value passes. */
static void check_absolute(const struct config *c, enum setting_id id, struct verdict *v)
{
	const char *path = text_of(c, id);

	if (!path[0] || path[0] == '/')
		return;
	refuse(c, id, v, "%s: \"%.128s\" is not an absolute path", config_setting(id)->name, path);
}

static void check_ports(const struct config *c, struct verdict *v)
{
	static const char *const names[] = {"private_port", "private_port + 1000",
					    "private_port + 2000"};

	for (uint32_t i = 0; i < 3; i++) {
		uint32_t port = c->private_port + i * VIEW_PORT_STEP;

		if (port > 65535)
			refuse(c, SETTING_private_port, v,
			       "private_port = %u puts %s at %u, above 65535", c->private_port,
			       names[i], port);
		if ((config_discovery(c) & DISCOVER_MULTICAST) && port == c->multicast_port)
			refuse(c, SETTING_multicast_port, v, "%s and multicast_port are both %u",
			       names[i], port);
	}
}

/* An enabled mechanism needs its `required` setting, and `discovery = none` forbids it. */
static void check_mechanism(const struct config *c, uint32_t mechanism, const char *name,
			    enum setting_id required, const char *syntax, struct verdict *v)
{
	const char *value = text_of(c, required);
	char source[CONFIG_LOCATION_MAX];

	if ((c->discovery & mechanism) && !value[0])
		refuse(c, SETTING_discovery, v, "discovery = %s needs %s: --%s=%s", name,
		       config_setting(required)->name, config_setting(required)->name, syntax);
	if ((c->discovery & DISCOVER_NONE) && value[0])
		refuse(c, SETTING_discovery, v,
		       "discovery = none conflicts with %s (%s); remove one of them",
		       config_setting(required)->name, config_origin_text(c, required, source));
}

static void check_multicast(const struct config *c, struct verdict *v)
{
	const char *cursor = c->multicast_group;
	uint32_t groups = 0, interfaces = 0;
	struct bytes item;
	struct addr group;

	while (config_next_item(&cursor, &item)) {
		if (config_parse_group(item, 0, &group) != OK)
			refuse(c, SETTING_multicast_group, v,
			       "multicast_group: \"%.*s\" is not a multicast address "
			       "(224.0.0.0/4, ff00::/8)",
			       BYTES_ARG(item));
		groups++;
	}
	for (cursor = c->multicast_interfaces; config_next_item(&cursor, &item); interfaces++)
		if (item.len > INTERFACE_LEN_MAX)
			refuse(c, SETTING_multicast_interfaces, v,
			       "multicast_interfaces: \"%.*s\" is too long for an interface name",
			       BYTES_ARG(item));
	if (groups > MULTICAST_GROUPS_MAX ||
	    (groups ? groups : 1) * interfaces > MULTICAST_SOCKETS_MAX)
		refuse(c, SETTING_multicast_group, v,
		       "multicast: %u groups on %u interfaces: the limits are %u "
		       "groups and %u group-interface pairs",
		       groups, interfaces, MULTICAST_GROUPS_MAX, MULTICAST_SOCKETS_MAX);
}

static void check_discovery(const struct config *c, struct verdict *v)
{
	check_mechanism(c, DISCOVER_STATIC, "static", SETTING_seeds, "host[:port],...", v);
	check_mechanism(c, DISCOVER_DNS, "dns", SETTING_dns_names, "name[:port],...", v);
	check_mechanism(c, DISCOVER_FILE, "file", SETTING_discovery_file, "/PATH", v);
	if ((c->discovery & DISCOVER_NONE) && c->discovery != DISCOVER_NONE)
		refuse(c, SETTING_discovery, v,
		       "discovery: none cannot be combined with other mechanisms");
	check_multicast(c, v);
}

/* An error about two settings points at the one whose source has higher precedence. */
static enum setting_id overriding(const struct config *c, enum setting_id a, enum setting_id b)
{
	return c->origin[a] >= c->origin[b] ? a : b;
}

static void check_timeouts(const struct config *c, struct verdict *v)
{
	if (c->probe_timeout_ms >= c->probe_every_ms)
		refuse(c, overriding(c, SETTING_probe_timeout_ms, SETTING_probe_every_ms), v,
		       "probe_timeout_ms = %u is not below probe_every_ms = %u",
		       c->probe_timeout_ms, c->probe_every_ms);
	if (c->heartbeat_ms * 3ull > c->election_ms)
		refuse(c, overriding(c, SETTING_heartbeat_ms, SETTING_election_ms), v,
		       "election_ms = %u is less than three times heartbeat_ms = %u",
		       c->election_ms, c->heartbeat_ms);
	if (c->kill_after_s * 2ull > c->lease_s)
		refuse(c, overriding(c, SETTING_kill_after_s, SETTING_lease_s), v,
		       KILL_AFTER_ERROR "%s", c->kill_after_s, c->lease_s,
		       c->origin[SETTING_lease_s] == ORIGIN_DEFAULT
			       ? ", the default; set lease_s here too, even if the cluster's is "
				 "longer"
			       : "");
}

static void check_witnesses(const struct config *c, struct verdict *v)
{
	char error[CONFIG_ERROR_MAX];
	struct witness_list list;

	if (witness_list_parse(c->witnesses, &list, error) != OK)
		refuse(c, SETTING_witnesses, v, "%s", error);
}

static void check_log(const struct config *c, struct verdict *v)
{
	static const char *const choices[] = {"auto", "journal", "stderr", "file:PATH", NULL};
	const char *suggestion = suggest_closest(c->log, choices);

	for (size_t i = 0; i < 3; i++)
		if (strcmp(choices[i], c->log) == 0)
			return;
	if (strncmp(c->log, "file:/", 6) == 0)
		return;
	if (strncmp(c->log, "file:", 5) == 0)
		refuse(c, SETTING_log, v, "log: \"%s\" is not an absolute path", c->log + 5);
	else if (suggestion)
		refuse(c, SETTING_log, v, "log: unknown value \"%.64s\": did you mean \"%s\"?",
		       c->log, suggestion);
	else
		refuse(c, SETTING_log, v,
		       "log: unknown value \"%.64s\": expected one of auto, journal, stderr, "
		       "file:PATH",
		       c->log);
}

/* Every item of the list must have the form name=value. */
static void check_pairs(const struct config *c, enum setting_id id, struct verdict *v)
{
	const char *list = text_of(c, id);
	struct bytes item;

	while (config_next_item(&list, &item)) {
		const uint8_t *equals = memchr(item.data, '=', item.len);

		if (!equals || equals == item.data) {
			refuse(c, id, v, "%s: \"%.*s\" is not of the form name=value",
			       config_setting(id)->name, BYTES_ARG(item));
			return;
		}
		const size_t value_len = item.len - (size_t)(equals + 1 - item.data);
		if (memchr(equals + 1, '=', value_len) && memchr(equals + 1, ' ', value_len))
			refuse(c, id, v, "%s: a comma is missing in \"%.*s\"",
			       config_setting(id)->name, BYTES_ARG(item));
	}
}

static void check_resources(const struct config *c, struct verdict *v)
{
	struct resource_set set;
	const char *problem = resource_set_parse_offer(c->resources, &set);

	if (problem)
		refuse(c, SETTING_resources, v, "resources: %s", problem);
	if (c->memory != 0 && c->memory < JOB_MEMORY_MIN)
		refuse(c, SETTING_memory, v,
		       "memory: expected at least 1MiB; give a unit, like 64G");
}

static void check_endpoint(const struct config *c, enum setting_id id, struct verdict *v)
{
	const char *url = text_of(c, id);
	size_t len = strlen(url);

	if ((strncmp(url, "https://", 8) == 0 || strncmp(url, "http://", 7) == 0) &&
	    url[len - 1] != '/' && strcspn(url, " \n\r\t?#") == len)
		return;
	refuse(c, id, v, "%s: \"%.128s\" is not of the form https://host[:port]",
	       config_setting(id)->name, url);
}

/* ECS names and ARNs go into API requests unescaped, so restrict their characters. */
static void check_ecs_name(const struct config *c, enum setting_id id, struct verdict *v)
{
	static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
				      "0123456789-_:/";
	const char *name = text_of(c, id);

	if (name[strspn(name, allowed)] == '\0')
		return;
	refuse(c, id, v, "%s: \"%.128s\" is not a valid ECS name", config_setting(id)->name, name);
}

static void check_aws(const struct config *c, struct verdict *v)
{
	bool in_ecs = c->aws_service[0] || c->aws_scheduler_service[0];

	if (!(c->discovery & DISCOVER_AWS))
		return;
	if (!in_ecs && !c->aws_tags[0])
		refuse(c, SETTING_discovery, v,
		       "discovery = aws needs a tag that identifies the cluster's instances: "
		       "--aws_tags=name=value, or in ECS --aws_service=NAME");
	if (in_ecs && (c->aws_tags[0] || c->aws_scheduler_tag[0]))
		refuse(c, SETTING_discovery, v,
		       "discovery = aws cannot use both EC2 tags and an ECS service; "
		       "remove one of them");
	check_pairs(c, SETTING_aws_tags, v);
	check_pairs(c, SETTING_aws_scheduler_tag, v);
	check_ecs_name(c, SETTING_aws_service, v);
	check_ecs_name(c, SETTING_aws_scheduler_service, v);
	check_ecs_name(c, SETTING_aws_cluster, v);
	if (c->aws_endpoint[0])
		check_endpoint(c, SETTING_aws_endpoint, v);
	check_endpoint(c, SETTING_aws_metadata, v);
}

static void check_gcp(const struct config *c, struct verdict *v)
{
	const char *zones = c->gcp_zones;
	struct bytes zone;

	if (!(c->discovery & DISCOVER_GCP))
		return;
	if (!c->gcp_labels[0])
		refuse(c, SETTING_discovery, v,
		       "discovery = gcp needs a label that identifies the cluster's "
		       "machines: --gcp_labels=name=value");
	while (strchr(c->gcp_zones, ',') && config_next_item(&zones, &zone))
		if (bytes_equal(zone, BYTES("all")) || bytes_equal(zone, BYTES("own")))
			refuse(c, SETTING_gcp_zones, v,
			       "gcp_zones: %.3s cannot be combined with other zones",
			       (const char *)zone.data);
	check_pairs(c, SETTING_gcp_labels, v);
	check_pairs(c, SETTING_gcp_scheduler_label, v);
	check_endpoint(c, SETTING_gcp_endpoint, v);
	check_endpoint(c, SETTING_gcp_metadata, v);
}

static void check_azure(const struct config *c, struct verdict *v)
{
	if (!(c->discovery & DISCOVER_AZURE))
		return;
	if (!c->azure_tags[0] && !c->azure_scale_set[0])
		refuse(c, SETTING_discovery, v,
		       "discovery = azure needs a tag that identifies the cluster's network "
		       "interfaces: --azure_tags=name=value, or --azure_scale_set=NAME");
	if ((c->azure_tags[0] || c->azure_scheduler_tag[0]) &&
	    (c->azure_scale_set[0] || c->azure_scheduler_scale_set[0]))
		refuse(c, SETTING_discovery, v,
		       "discovery = azure cannot use both tags and a scale set; "
		       "remove one of them");
	if (config_item_count(c->azure_tags) > AZURE_TAGS_MAX)
		refuse(c, SETTING_azure_tags, v, "azure_tags: more than %u items", AZURE_TAGS_MAX);
	check_pairs(c, SETTING_azure_tags, v);
	check_pairs(c, SETTING_azure_scheduler_tag, v);
	check_endpoint(c, SETTING_azure_endpoint, v);
	check_endpoint(c, SETTING_azure_metadata, v);
}

static void check_exec(const struct config *c, struct verdict *v)
{
	if (!(c->discovery & DISCOVER_EXEC) || c->discovery_exec[0] == '/')
		return;
	refuse(c, SETTING_discovery, v, "discovery = exec needs discovery_exec = /path/to/program");
}

static void check_kubernetes(const struct config *c, struct verdict *v)
{
	bool services = c->kubernetes_service[0] || c->kubernetes_scheduler_service[0];

	if (!(c->discovery & DISCOVER_KUBERNETES))
		return;
	if (!services && !c->kubernetes_pods[0])
		refuse(c, SETTING_discovery, v,
		       "discovery = kubernetes needs kubernetes_service, the "
		       "headless service in front of all nodes");
	if (services && c->kubernetes_pods[0])
		refuse(c, SETTING_kubernetes_pods, v,
		       "kubernetes_pods cannot be combined with a Kubernetes service; "
		       "remove one of them");
	check_absolute(c, SETTING_kubernetes_token_file, v);
	if (c->kubernetes_api[0])
		check_endpoint(c, SETTING_kubernetes_api, v);
}

static void check_etcd_hosts(const struct config *c, struct verdict *v)
{
	const char *cursor = c->etcd_hosts;
	struct etcd_url url;
	struct bytes host;

	if (!*cursor)
		refuse(c, SETTING_store, v,
		       "store = etcd needs etcd_hosts: --etcd_hosts=host:port,...");
	while (config_next_item(&cursor, &host)) {
		if (memchr(host.data, '@', host.len))
			refuse(c, SETTING_etcd_hosts, v,
			       "etcd_hosts: a URL cannot contain credentials; set "
			       "etcd_user and etcd_password");
		if (config_etcd_url(c, host, &url) != OK)
			refuse(c, SETTING_etcd_hosts, v,
			       "etcd_hosts: \"%.*s\" is not host:port or "
			       "http[s]://host:port (IPv6: [fd00::1]:2379)",
			       BYTES_ARG(host));
	}
}

static void check_etcd(const struct config *c, struct verdict *v)
{
	check_absolute(c, SETTING_etcd_ca_file, v);
	check_absolute(c, SETTING_etcd_cert_file, v);
	check_absolute(c, SETTING_etcd_key_file, v);
	if (v->err == OK && !c->etcd_cert_file[0] != !c->etcd_key_file[0])
		v->err = config_error(v->error, "", "set both etcd_cert_file and etcd_key_file");
	if (c->etcd_password[0] && !c->etcd_user[0])
		refuse(c, SETTING_etcd_password, v, "etcd_password needs etcd_user");
	check_etcd_hosts(c, v);
}

static void check_dynamodb(const struct config *c, struct verdict *v)
{
	static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
				      "0123456789-_.";

	if (c->dynamodb_table[strspn(c->dynamodb_table, allowed)])
		refuse(c, SETTING_dynamodb_table, v,
		       "dynamodb_table: \"%.128s\" is not a table name; use letters, "
		       "digits, '-', '_' and '.'",
		       c->dynamodb_table);
	if (c->dynamodb_endpoint[0])
		check_endpoint(c, SETTING_dynamodb_endpoint, v);
	check_endpoint(c, SETTING_aws_metadata, v);
}

static void check_database(const struct config *c, struct verdict *v)
{
	if (c->store == CONFIG_STORE_ETCD)
		check_etcd(c, v);
	else
		check_dynamodb(c, v);
}

static void check_whole_file(const struct config *c, struct verdict *v)
{
	if (c->skipped_error[0] == '\0')
		return;
	memcpy(v->error, c->skipped_error, CONFIG_ERROR_MAX);
	v->err = ERR_USAGE;
}

enum err config_check_database(const struct config *c, char error[CONFIG_ERROR_MAX])
{
	struct verdict v = {.error = error};

	check_database(c, &v);
	return v.err;
}

static void check_store(const struct config *c, struct verdict *v)
{
	if ((c->discovery & DISCOVER_STORE) && c->store == CONFIG_STORE_EMBEDDED)
		refuse(c, SETTING_discovery, v,
		       "discovery = store needs store = etcd or store = dynamodb");
	if ((c->role & ROLE_SCHEDULER) && c->max_state_level != 0 &&
	    c->max_state_level < RELEASE_OLDEST_LEVEL)
		refuse(c, SETTING_max_state_level, v,
		       "max_state_level = %u: this release needs level %u; remove the setting once "
		       "the "
		       "trial of " RELEASE_OLDEST_PEER " is over, or install that release again",
		       c->max_state_level, RELEASE_OLDEST_LEVEL);
	if (config_uses_database(c))
		check_database(c, v);
}

static void check_paths(const struct config *c, struct verdict *v)
{
	char dir[CONFIG_PATH_MAX + 1];

	check_absolute(c, SETTING_data_dir, v);
	check_absolute(c, SETTING_launcher_dir, v);
	check_absolute(c, SETTING_discovery_file, v);
	config_data_dir(c, dir);
	if (!c->socket[0] && strlen(dir) + strlen("/socket") > CONFIG_SOCKET_MAX)
		refuse(c, SETTING_data_dir, v,
		       "data_dir is too long for the local socket's path (at most %u "
		       "bytes); shorten it or set socket",
		       CONFIG_SOCKET_MAX);
}

static void check_role(const struct config *c, struct verdict *v)
{
	if ((c->role & ROLE_MEMBER) && c->role != ROLE_MEMBER)
		refuse(c, SETTING_role, v, "role: member cannot be combined with another role");
}

static void check_rlimits(const struct config *c, struct verdict *v)
{
	for (enum job_rlimit limit = 0; limit < JOB_RLIMIT_COUNT; limit++) {
		const struct setting *setting = job_rlimit_setting(limit);
		uint64_t value;
		const char *expected = job_rlimit_parse(c, limit, &value);

		if (expected)
			refuse(c, setting->id, v, "%s: \"%s\" is not %s", setting->name,
			       (const char *)c + setting->offset, expected);
	}
}

static void check_subordinate_ids(const struct config *c, struct verdict *v)
{
	struct reserved_ids ids;

	if (!reserved_ids_parse(c->job_subordinate_ids, &ids))
		refuse(c, SETTING_job_subordinate_ids, v,
		       "job_subordinate_ids: \"%s\" is not auto, none or FIRST-LAST",
		       c->job_subordinate_ids);
}

enum err config_check(const struct config *c, char error[CONFIG_ERROR_MAX])
{
	struct verdict v = {.error = error};

	check_whole_file(c, &v);
	check_role(c, &v);
	check_discovery(c, &v);
	check_kubernetes(c, &v);
	check_exec(c, &v);
	check_ports(c, &v);
	check_timeouts(c, &v);
	check_witnesses(c, &v);
	check_log(c, &v);
	check_pairs(c, SETTING_labels, &v);
	check_resources(c, &v);
	check_aws(c, &v);
	check_gcp(c, &v);
	check_azure(c, &v);
	check_store(c, &v);
	check_paths(c, &v);
	check_rlimits(c, &v);
	check_subordinate_ids(c, &v);
	if (c->voters % 2 == 0)
		refuse(c, SETTING_voters, &v,
		       "voters = %u: an even number adds no fault tolerance; use 1, 3 or 5",
		       c->voters);
	return v.err;
}
