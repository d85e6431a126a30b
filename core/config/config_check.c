/* Validation of the rules that span several settings. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "core/base/suggest.h"
#include "core/config/config_internal.h"
#include "core/config/database_config.h"
#include "core/config/job_rlimits.h"
#include "core/proto/node_info.h"
#include "core/proto/resource_set.h"

#define INTERFACE_LEN_MAX 15u /* IFNAMSIZ - 1 */

/* Write a message to `error`, prefixed with the file line, flag or variable that set `id`. A
 * default has no prefix. Always returns ERR_USAGE. */
__attribute__((format(printf, 4, 5))) static enum err refuse(const struct config *c,
							     enum setting_id id,
							     char error[CONFIG_ERROR_MAX],
							     const char *format, ...)
{
	char location[CONFIG_LOCATION_MAX] = "", text[CONFIG_ERROR_MAX];
	va_list args;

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
	return config_error(error, location, "%s", text);
}

/* The value of a text or list setting. */
static const char *text_of(const struct config *c, enum setting_id id)
{
	return (const char *)c + config_setting(id)->offset;
}

/* An empty value passes. */
static enum err check_absolute(const struct config *c, enum setting_id id,
			       char error[CONFIG_ERROR_MAX])
{
	const char *path = text_of(c, id);

	if (!path[0] || path[0] == '/')
		return OK;
	return refuse(c, id, error, "%s: \"%.128s\" is not an absolute path",
		      config_setting(id)->name, path);
}

static enum err check_ports(const struct config *c, char error[CONFIG_ERROR_MAX])
{
	static const char *const names[] = {"private_port", "private_port + 1000",
					    "private_port + 2000"};

	for (uint32_t i = 0; i < 3; i++) {
		uint32_t port = c->private_port + i * VIEW_PORT_STEP;

		if (port > 65535)
			return refuse(c, SETTING_private_port, error,
				      "private_port = %u puts %s at %u, above 65535",
				      c->private_port, names[i], port);
		if ((config_discovery(c) & DISCOVER_MULTICAST) && port == c->multicast_port)
			return refuse(c, SETTING_multicast_port, error,
				      "%s and multicast_port are both %u", names[i], port);
	}
	return OK;
}

/* An enabled mechanism needs its `required` setting, and `discovery = none` forbids it. */
static enum err check_mechanism(const struct config *c, uint32_t mechanism, const char *name,
				enum setting_id required, const char *value, const char *syntax,
				char error[CONFIG_ERROR_MAX])
{
	char source[CONFIG_LOCATION_MAX];

	if ((c->discovery & mechanism) && !value[0])
		return refuse(c, SETTING_discovery, error, "discovery = %s needs %s: --%s=%s", name,
			      config_setting(required)->name, config_setting(required)->name,
			      syntax);
	if ((c->discovery & DISCOVER_NONE) && value[0])
		return refuse(c, SETTING_discovery, error,
			      "discovery = none conflicts with %s (%s); remove one of them",
			      config_setting(required)->name,
			      config_origin_text(c, required, source));
	return OK;
}

static enum err check_multicast(const struct config *c, char error[CONFIG_ERROR_MAX])
{
	const char *cursor = c->multicast_group;
	uint32_t groups = 0, interfaces = 0;
	struct bytes item;
	struct addr group;

	while (config_next_item(&cursor, &item)) {
		if (config_parse_group(item, 0, &group) != OK)
			return refuse(c, SETTING_multicast_group, error,
				      "multicast_group: \"%.*s\" is not a multicast address "
				      "(224.0.0.0/4, ff00::/8)",
				      (int)item.len, (const char *)item.data);
		groups++;
	}
	for (cursor = c->multicast_interfaces; config_next_item(&cursor, &item); interfaces++)
		if (item.len > INTERFACE_LEN_MAX)
			return refuse(
				c, SETTING_multicast_interfaces, error,
				"multicast_interfaces: \"%.*s\" is too long for an interface name",
				(int)item.len, (const char *)item.data);
	if (groups > MULTICAST_GROUPS_MAX ||
	    (groups ? groups : 1) * interfaces > MULTICAST_SOCKETS_MAX)
		return refuse(c, SETTING_multicast_group, error,
			      "multicast: %u groups on %u interfaces: the limits are %u "
			      "groups and %u group-interface pairs",
			      groups, interfaces, MULTICAST_GROUPS_MAX, MULTICAST_SOCKETS_MAX);
	return OK;
}

static enum err check_discovery(const struct config *c, char error[CONFIG_ERROR_MAX])
{
	enum err err = check_mechanism(c, DISCOVER_STATIC, "static", SETTING_seeds, c->seeds,
				       "host[:port],...", error);

	if (err == OK)
		err = check_mechanism(c, DISCOVER_DNS, "dns", SETTING_dns_names, c->dns_names,
				      "name[:port],...", error);
	if (err == OK)
		err = check_mechanism(c, DISCOVER_FILE, "file", SETTING_discovery_file,
				      c->discovery_file, "/PATH", error);
	if (err != OK)
		return err;
	if ((c->discovery & DISCOVER_NONE) && c->discovery != DISCOVER_NONE)
		return refuse(c, SETTING_discovery, error,
			      "discovery: none cannot be combined with other mechanisms");
	return check_multicast(c, error);
}

/* An error about two settings points at the one whose source has higher precedence. */
static enum setting_id overriding(const struct config *c, enum setting_id a, enum setting_id b)
{
	return c->origin[a] >= c->origin[b] ? a : b;
}

static enum err check_timeouts(const struct config *c, char error[CONFIG_ERROR_MAX])
{
	if (c->probe_timeout_ms >= c->probe_every_ms)
		return refuse(c, overriding(c, SETTING_probe_timeout_ms, SETTING_probe_every_ms),
			      error, "probe_timeout_ms = %u is not below probe_every_ms = %u",
			      c->probe_timeout_ms, c->probe_every_ms);
	if (c->heartbeat_ms * 3ull > c->election_ms)
		return refuse(c, overriding(c, SETTING_heartbeat_ms, SETTING_election_ms), error,
			      "election_ms = %u is less than three times heartbeat_ms = %u",
			      c->election_ms, c->heartbeat_ms);
	if (c->kill_after_s * 2ull > c->lease_s)
		return refuse(c, overriding(c, SETTING_kill_after_s, SETTING_lease_s), error,
			      "kill_after_s = %u is more than half of lease_s = %u",
			      c->kill_after_s, c->lease_s);
	return OK;
}

static enum err check_log(const struct config *c, char error[CONFIG_ERROR_MAX])
{
	static const char *const choices[] = {"auto", "journal", "stderr", "file:PATH", NULL};
	const char *suggestion = suggest_closest(c->log, choices);

	for (size_t i = 0; i < 3; i++)
		if (strcmp(choices[i], c->log) == 0)
			return OK;
	if (strncmp(c->log, "file:/", 6) == 0)
		return OK;
	if (strncmp(c->log, "file:", 5) == 0)
		return refuse(c, SETTING_log, error, "log: \"%s\" is not an absolute path",
			      c->log + 5);
	if (suggestion)
		return refuse(c, SETTING_log, error,
			      "log: unknown value \"%.64s\": did you mean \"%s\"?", c->log,
			      suggestion);
	return refuse(
		c, SETTING_log, error,
		"log: unknown value \"%.64s\": expected one of auto, journal, stderr, file:PATH",
		c->log);
}

/* Every item of the list must have the form name=value. */
static enum err check_pairs(const struct config *c, enum setting_id id,
			    char error[CONFIG_ERROR_MAX])
{
	const char *list = text_of(c, id);
	struct bytes item;

	while (config_next_item(&list, &item)) {
		const uint8_t *equals = memchr(item.data, '=', item.len);

		if (!equals || equals == item.data)
			return refuse(c, id, error, "%s: \"%.*s\" is not of the form name=value",
				      config_setting(id)->name, (int)item.len,
				      (const char *)item.data);
		const size_t value_len = item.len - (size_t)(equals + 1 - item.data);
		if (memchr(equals + 1, '=', value_len) && memchr(equals + 1, ' ', value_len))
			return refuse(c, id, error, "%s: a comma is missing in \"%.*s\"",
				      config_setting(id)->name, (int)item.len,
				      (const char *)item.data);
	}
	return OK;
}

static enum err check_resources(const struct config *c, char error[CONFIG_ERROR_MAX])
{
	struct resource_set set;
	const char *problem = resource_set_parse_offer(c->resources, &set);

	if (problem)
		return refuse(c, SETTING_resources, error, "resources: %s", problem);
	if (c->memory != 0 && c->memory < JOB_MEMORY_MIN)
		return refuse(c, SETTING_memory, error,
			      "memory: expected at least 1MiB; give a unit, like 64G");
	return OK;
}

static enum err check_endpoint(const struct config *c, enum setting_id id,
			       char error[CONFIG_ERROR_MAX])
{
	const char *url = text_of(c, id);
	size_t len = strlen(url);

	if ((strncmp(url, "https://", 8) == 0 || strncmp(url, "http://", 7) == 0) &&
	    url[len - 1] != '/' && strcspn(url, " \n\r\t?#") == len)
		return OK;
	return refuse(c, id, error, "%s: \"%.128s\" is not of the form https://host[:port]",
		      config_setting(id)->name, url);
}

/* ECS names and ARNs go into API requests unescaped, so restrict their characters. */
static enum err check_ecs_name(const struct config *c, enum setting_id id,
			       char error[CONFIG_ERROR_MAX])
{
	static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
				      "0123456789-_:/";
	const char *name = text_of(c, id);

	if (name[strspn(name, allowed)] == '\0')
		return OK;
	return refuse(c, id, error, "%s: \"%.128s\" is not a valid ECS name",
		      config_setting(id)->name, name);
}

static enum err check_aws(const struct config *c, char error[CONFIG_ERROR_MAX])
{
	bool in_ecs = c->aws_service[0] || c->aws_scheduler_service[0];
	enum err err;

	if (!(c->discovery & DISCOVER_AWS))
		return OK;
	if (!in_ecs && !c->aws_tags[0])
		return refuse(
			c, SETTING_discovery, error,
			"discovery = aws needs a tag that identifies the cluster's instances: "
			"--aws_tags=name=value, or in ECS --aws_service=NAME");
	if (in_ecs && (c->aws_tags[0] || c->aws_scheduler_tag[0]))
		return refuse(c, SETTING_discovery, error,
			      "discovery = aws cannot use both EC2 tags and an ECS service; "
			      "remove one of them");
	err = check_pairs(c, SETTING_aws_tags, error);
	if (err == OK)
		err = check_pairs(c, SETTING_aws_scheduler_tag, error);
	if (err == OK)
		err = check_ecs_name(c, SETTING_aws_service, error);
	if (err == OK)
		err = check_ecs_name(c, SETTING_aws_scheduler_service, error);
	if (err == OK)
		err = check_ecs_name(c, SETTING_aws_cluster, error);
	if (err == OK && c->aws_endpoint[0])
		err = check_endpoint(c, SETTING_aws_endpoint, error);
	if (err == OK)
		err = check_endpoint(c, SETTING_aws_metadata, error);
	return err;
}

static enum err check_gcp(const struct config *c, char error[CONFIG_ERROR_MAX])
{
	const char *zones = c->gcp_zones;
	struct bytes zone;
	enum err err;

	if (!(c->discovery & DISCOVER_GCP))
		return OK;
	if (!c->gcp_labels[0])
		return refuse(c, SETTING_discovery, error,
			      "discovery = gcp needs a label that identifies the cluster's "
			      "machines: --gcp_labels=name=value");
	while (strchr(c->gcp_zones, ',') && config_next_item(&zones, &zone))
		if (bytes_equal(zone, BYTES("all")) || bytes_equal(zone, BYTES("own")))
			return refuse(c, SETTING_gcp_zones, error,
				      "gcp_zones: %.3s cannot be combined with other zones",
				      (const char *)zone.data);
	err = check_pairs(c, SETTING_gcp_labels, error);
	if (err == OK)
		err = check_pairs(c, SETTING_gcp_scheduler_label, error);
	if (err == OK)
		err = check_endpoint(c, SETTING_gcp_endpoint, error);
	if (err == OK)
		err = check_endpoint(c, SETTING_gcp_metadata, error);
	return err;
}

static enum err check_azure(const struct config *c, char error[CONFIG_ERROR_MAX])
{
	const char *tags = c->azure_tags;
	struct bytes tag;
	uint32_t count = 0;
	enum err err;

	if (!(c->discovery & DISCOVER_AZURE))
		return OK;
	if (!c->azure_tags[0] && !c->azure_scale_set[0])
		return refuse(c, SETTING_discovery, error,
			      "discovery = azure needs a tag that identifies the cluster's network "
			      "interfaces: --azure_tags=name=value, or --azure_scale_set=NAME");
	if ((c->azure_tags[0] || c->azure_scheduler_tag[0]) &&
	    (c->azure_scale_set[0] || c->azure_scheduler_scale_set[0]))
		return refuse(c, SETTING_discovery, error,
			      "discovery = azure cannot use both tags and a scale set; "
			      "remove one of them");
	while (config_next_item(&tags, &tag))
		if (++count > AZURE_TAGS_MAX)
			return refuse(c, SETTING_azure_tags, error,
				      "azure_tags: more than %u items", AZURE_TAGS_MAX);
	err = check_pairs(c, SETTING_azure_tags, error);
	if (err == OK)
		err = check_pairs(c, SETTING_azure_scheduler_tag, error);
	if (err == OK)
		err = check_endpoint(c, SETTING_azure_endpoint, error);
	if (err == OK)
		err = check_endpoint(c, SETTING_azure_metadata, error);
	return err;
}

static enum err check_exec(const struct config *c, char error[CONFIG_ERROR_MAX])
{
	if (!(c->discovery & DISCOVER_EXEC) || c->discovery_exec[0] == '/')
		return OK;
	return refuse(c, SETTING_discovery, error,
		      "discovery = exec needs discovery_exec = /path/to/program");
}

static enum err check_kubernetes(const struct config *c, char error[CONFIG_ERROR_MAX])
{
	bool services = c->kubernetes_service[0] || c->kubernetes_scheduler_service[0];

	if (!(c->discovery & DISCOVER_KUBERNETES))
		return OK;
	if (!services && !c->kubernetes_pods[0])
		return refuse(c, SETTING_discovery, error,
			      "discovery = kubernetes needs kubernetes_service, the "
			      "headless service in front of all nodes");
	if (services && c->kubernetes_pods[0])
		return refuse(c, SETTING_kubernetes_pods, error,
			      "kubernetes_pods cannot be combined with a Kubernetes service; "
			      "remove one of them");
	if (c->kubernetes_token_file[0] != '/')
		return refuse(c, SETTING_kubernetes_token_file, error,
			      "kubernetes_token_file: \"%.128s\" is not an absolute path",
			      c->kubernetes_token_file);
	if (c->kubernetes_api[0])
		return check_endpoint(c, SETTING_kubernetes_api, error);
	return OK;
}

static enum err check_etcd_hosts(const struct config *c, char error[CONFIG_ERROR_MAX])
{
	const char *cursor = c->etcd_hosts;
	struct etcd_url url;
	struct bytes host;

	if (!*cursor)
		return refuse(c, SETTING_store, error,
			      "store = etcd needs etcd_hosts: --etcd_hosts=host:port,...");
	while (config_next_item(&cursor, &host)) {
		if (memchr(host.data, '@', host.len))
			return refuse(c, SETTING_etcd_hosts, error,
				      "etcd_hosts: a URL cannot contain credentials; set "
				      "etcd_user and etcd_password");
		if (config_etcd_url(c, host, &url) != OK)
			return refuse(c, SETTING_etcd_hosts, error,
				      "etcd_hosts: \"%.*s\" is not host:port or "
				      "http[s]://host:port (IPv6: [fd00::1]:2379)",
				      (int)host.len, (const char *)host.data);
	}
	return OK;
}

static enum err check_etcd(const struct config *c, char error[CONFIG_ERROR_MAX])
{
	enum err err = check_absolute(c, SETTING_etcd_ca_file, error);

	if (err == OK)
		err = check_absolute(c, SETTING_etcd_cert_file, error);
	if (err == OK)
		err = check_absolute(c, SETTING_etcd_key_file, error);
	if (err != OK)
		return err;
	if (!c->etcd_cert_file[0] != !c->etcd_key_file[0])
		return config_error(error, "", "set both etcd_cert_file and etcd_key_file");
	if (c->etcd_password[0] && !c->etcd_user[0])
		return refuse(c, SETTING_etcd_password, error, "etcd_password needs etcd_user");
	return check_etcd_hosts(c, error);
}

static enum err check_dynamodb(const struct config *c, char error[CONFIG_ERROR_MAX])
{
	static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
				      "0123456789-_.";
	enum err err = OK;

	if (c->dynamodb_table[strspn(c->dynamodb_table, allowed)])
		return refuse(c, SETTING_dynamodb_table, error,
			      "dynamodb_table: \"%.128s\" is not a table name; use letters, "
			      "digits, '-', '_' and '.'",
			      c->dynamodb_table);
	if (c->dynamodb_endpoint[0])
		err = check_endpoint(c, SETTING_dynamodb_endpoint, error);
	if (err == OK)
		err = check_endpoint(c, SETTING_aws_metadata, error);
	return err;
}

enum err config_check_database(const struct config *c, char error[CONFIG_ERROR_MAX])
{
	return c->store == CONFIG_STORE_ETCD ? check_etcd(c, error) : check_dynamodb(c, error);
}

static enum err check_store(const struct config *c, char error[CONFIG_ERROR_MAX])
{
	if ((c->discovery & DISCOVER_STORE) && c->store == CONFIG_STORE_EMBEDDED)
		return refuse(c, SETTING_discovery, error,
			      "discovery = store needs store = etcd or store = dynamodb");
	return config_uses_database(c) ? config_check_database(c, error) : OK;
}

static enum err check_paths(const struct config *c, char error[CONFIG_ERROR_MAX])
{
	char dir[CONFIG_PATH_MAX + 1];
	enum err err = check_absolute(c, SETTING_data_dir, error);

	if (err == OK)
		err = check_absolute(c, SETTING_launcher_dir, error);
	if (err == OK)
		err = check_absolute(c, SETTING_discovery_file, error);
	if (err != OK)
		return err;
	config_data_dir(c, dir);
	if (!c->socket[0] && strlen(dir) + strlen("/socket") > CONFIG_SOCKET_MAX)
		return refuse(c, SETTING_data_dir, error,
			      "data_dir is too long for the local socket's path (at most %u "
			      "bytes); shorten it or set socket",
			      CONFIG_SOCKET_MAX);
	return OK;
}

static enum err check_role(const struct config *c, char error[CONFIG_ERROR_MAX])
{
	if ((c->role & ROLE_MEMBER) && c->role != ROLE_MEMBER)
		return refuse(c, SETTING_role, error,
			      "role: member cannot be combined with another role");
	return OK;
}

static enum err check_rlimits(const struct config *c, char error[CONFIG_ERROR_MAX])
{
	for (enum job_rlimit limit = 0; limit < JOB_RLIMIT_COUNT; limit++) {
		const struct setting *setting = job_rlimit_setting(limit);
		uint64_t value;
		const char *expected = job_rlimit_parse(c, limit, &value);

		if (expected)
			return refuse(c, setting->id, error, "%s: \"%s\" is not %s", setting->name,
				      (const char *)c + setting->offset, expected);
	}
	return OK;
}

enum err config_check(const struct config *c, char error[CONFIG_ERROR_MAX])
{
	enum err err = check_role(c, error);

	if (err == OK)
		err = check_discovery(c, error);
	if (err == OK)
		err = check_kubernetes(c, error);
	if (err == OK)
		err = check_exec(c, error);
	if (err == OK)
		err = check_ports(c, error);
	if (err == OK)
		err = check_timeouts(c, error);
	if (err == OK)
		err = check_log(c, error);
	if (err == OK)
		err = check_pairs(c, SETTING_labels, error);
	if (err == OK)
		err = check_resources(c, error);
	if (err == OK)
		err = check_aws(c, error);
	if (err == OK)
		err = check_gcp(c, error);
	if (err == OK)
		err = check_azure(c, error);
	if (err == OK)
		err = check_store(c, error);
	if (err == OK)
		err = check_paths(c, error);
	if (err == OK)
		err = check_rlimits(c, error);
	if (err == OK && c->voters % 2 == 0)
		err = refuse(c, SETTING_voters, error,
			     "voters = %u: an even number adds no fault tolerance; use 1, 3 or 5",
			     c->voters);
	return err;
}
