/* Validation of the rules that span several settings. */
#include <stdio.h>
#include <string.h>

#include "core/base/suggest.h"
#include "core/config/config_internal.h"
#include "core/config/database_config.h"
#include "core/proto/resource_set.h"

#define INTERFACE_LEN_MAX 15u /* IFNAMSIZ - 1 */

/* The prefix of an error message: the file line, flag or variable that set the value. Empty for a
 * default. */
static const char *setting_location(const struct config *c, enum setting_id id,
				    char out[CONFIG_LOCATION_MAX])
{
	out[0] = '\0';
	if (c->origin[id] == ORIGIN_FILE)
		return config_origin_text(c, id, out);
	if (c->origin[id] == ORIGIN_FLAG)
		(void)snprintf(out, CONFIG_LOCATION_MAX, "--%s", config_setting(id)->name);
	if (c->origin[id] == ORIGIN_ENVIRONMENT) {
		size_t len = (size_t)snprintf(out, CONFIG_LOCATION_MAX, "WITAN_");

		for (const char *p = config_setting(id)->name; *p; p++)
			out[len++] = *p >= 'a' && *p <= 'z' ? (char)(*p - 'a' + 'A') : *p;
		out[len] = '\0';
	}
	return out;
}

static enum err check_ports(const struct config *c, char error[CONFIG_ERROR_MAX])
{
	static const char *const names[] = {"private_port", "private_port + 1000",
					    "private_port + 2000"};
	char location[CONFIG_LOCATION_MAX];

	for (uint32_t i = 0; i < 3; i++) {
		uint32_t port = c->private_port + i * VIEW_PORT_STEP;

		if (port > 65535)
			return config_error(error,
					    setting_location(c, SETTING_private_port, location),
					    "private_port = %u puts %s at %u, above 65535",
					    c->private_port, names[i], port);
		if ((config_discovery(c) & DISCOVER_MULTICAST) && port == c->multicast_port)
			return config_error(error,
					    setting_location(c, SETTING_multicast_port, location),
					    "%s and multicast_port are both %u", names[i], port);
	}
	return OK;
}

/* An enabled mechanism needs its `required` setting, and `discovery = none` forbids it. */
static enum err check_mechanism(const struct config *c, uint32_t mechanism, const char *name,
				enum setting_id required, const char *value, const char *syntax,
				char error[CONFIG_ERROR_MAX])
{
	char location[CONFIG_LOCATION_MAX], source[CONFIG_LOCATION_MAX];

	setting_location(c, SETTING_discovery, location);
	if ((c->discovery & mechanism) && !value[0])
		return config_error(error, location, "discovery = %s needs %s: --%s=%s", name,
				    config_setting(required)->name, config_setting(required)->name,
				    syntax);
	if ((c->discovery & DISCOVER_NONE) && value[0])
		return config_error(error, location,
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
	char location[CONFIG_LOCATION_MAX];

	while (config_next_item(&cursor, &item)) {
		if (config_parse_group(item, 0, &group) != OK)
			return config_error(error,
					    setting_location(c, SETTING_multicast_group, location),
					    "multicast_group: \"%.*s\" is not a multicast address "
					    "(224.0.0.0/4, ff00::/8)",
					    (int)item.len, (const char *)item.data);
		groups++;
	}
	for (cursor = c->multicast_interfaces; config_next_item(&cursor, &item); interfaces++)
		if (item.len > INTERFACE_LEN_MAX)
			return config_error(
				error, setting_location(c, SETTING_multicast_interfaces, location),
				"multicast_interfaces: \"%.*s\" is too long for an interface name",
				(int)item.len, (const char *)item.data);
	if (groups > MULTICAST_GROUPS_MAX ||
	    (groups ? groups : 1) * interfaces > MULTICAST_SOCKETS_MAX)
		return config_error(error, setting_location(c, SETTING_multicast_group, location),
				    "multicast: %u groups on %u interfaces: the limits are %u "
				    "groups and %u group-interface pairs",
				    groups, interfaces, MULTICAST_GROUPS_MAX,
				    MULTICAST_SOCKETS_MAX);
	return OK;
}

static enum err check_discovery(const struct config *c, char error[CONFIG_ERROR_MAX])
{
	char location[CONFIG_LOCATION_MAX];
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
		return config_error(error, setting_location(c, SETTING_discovery, location),
				    "discovery: none cannot be combined with other mechanisms");
	return check_multicast(c, error);
}

/* Require a_value <= b_value. The error points at the setting whose source has higher
 * precedence. */
static enum err check_at_most(const struct config *c, enum setting_id a, uint64_t a_value,
			      enum setting_id b, uint64_t b_value, const char *message,
			      char error[CONFIG_ERROR_MAX])
{
	char location[CONFIG_LOCATION_MAX];

	if (a_value <= b_value)
		return OK;
	return config_error(error,
			    setting_location(c, c->origin[a] >= c->origin[b] ? a : b, location),
			    "%s", message);
}

static enum err check_timeouts(const struct config *c, char error[CONFIG_ERROR_MAX])
{
	char message[256];
	enum err err;

	(void)snprintf(message, sizeof(message),
		       "probe_timeout_ms = %u is not below probe_every_ms = %u",
		       c->probe_timeout_ms, c->probe_every_ms);
	err = check_at_most(c, SETTING_probe_timeout_ms, c->probe_timeout_ms + 1ull,
			    SETTING_probe_every_ms, c->probe_every_ms, message, error);
	if (err != OK)
		return err;
	(void)snprintf(message, sizeof(message),
		       "election_ms = %u is less than three times heartbeat_ms = %u",
		       c->election_ms, c->heartbeat_ms);
	err = check_at_most(c, SETTING_heartbeat_ms, c->heartbeat_ms * 3ull, SETTING_election_ms,
			    c->election_ms, message, error);
	if (err != OK)
		return err;
	(void)snprintf(message, sizeof(message),
		       "kill_after_s = %u is more than half of lease_s = %u", c->kill_after_s,
		       c->lease_s);
	return check_at_most(c, SETTING_kill_after_s, c->kill_after_s * 2ull, SETTING_lease_s,
			     c->lease_s, message, error);
}

static enum err check_log(const struct config *c, char error[CONFIG_ERROR_MAX])
{
	static const char *const choices[] = {"auto", "journal", "stderr", "file:PATH", NULL};
	const char *suggestion = suggest_closest(c->log, choices);
	char location[CONFIG_LOCATION_MAX];

	for (size_t i = 0; i < 3; i++)
		if (strcmp(choices[i], c->log) == 0)
			return OK;
	if (strncmp(c->log, "file:/", 6) == 0)
		return OK;
	setting_location(c, SETTING_log, location);
	if (strncmp(c->log, "file:", 5) == 0)
		return config_error(error, location, "log: \"%s\" is not an absolute path",
				    c->log + 5);
	if (suggestion)
		return config_error(error, location,
				    "log: unknown value \"%.64s\": did you mean \"%s\"?", c->log,
				    suggestion);
	return config_error(
		error, location,
		"log: unknown value \"%.64s\": expected one of auto, journal, stderr, file:PATH",
		c->log);
}

/* Every item of the list must have the form name=value. */
static enum err check_pairs(const struct config *c, enum setting_id id, const char *list,
			    char error[CONFIG_ERROR_MAX])
{
	struct bytes item;
	char location[CONFIG_LOCATION_MAX];

	while (config_next_item(&list, &item)) {
		const uint8_t *equals = memchr(item.data, '=', item.len);

		if (!equals || equals == item.data)
			return config_error(error, setting_location(c, id, location),
					    "%s: \"%.*s\" is not of the form name=value",
					    config_setting(id)->name, (int)item.len,
					    (const char *)item.data);
		const size_t value_len = item.len - (size_t)(equals + 1 - item.data);
		if (memchr(equals + 1, '=', value_len) && memchr(equals + 1, ' ', value_len))
			return config_error(error, setting_location(c, id, location),
					    "%s: a comma is missing in \"%.*s\"",
					    config_setting(id)->name, (int)item.len,
					    (const char *)item.data);
	}
	return OK;
}

static enum err check_resources(const struct config *c, char error[CONFIG_ERROR_MAX])
{
	char location[CONFIG_LOCATION_MAX];
	struct resource_set set;
	const char *problem = resource_set_parse_offer(c->resources, &set);

	if (problem)
		return config_error(error, setting_location(c, SETTING_resources, location),
				    "resources: %s", problem);
	if (c->memory != 0 && c->memory < JOB_MEMORY_MIN)
		return config_error(error, setting_location(c, SETTING_memory, location),
				    "memory: expected at least 1MiB; give a unit, like 64G");
	return OK;
}

static enum err check_endpoint(const struct config *c, enum setting_id id, const char *url,
			       char error[CONFIG_ERROR_MAX])
{
	size_t len = strlen(url);
	char location[CONFIG_LOCATION_MAX];

	if ((strncmp(url, "https://", 8) == 0 || strncmp(url, "http://", 7) == 0) &&
	    url[len - 1] != '/' && strcspn(url, " \n\r\t?#") == len)
		return OK;
	return config_error(error, setting_location(c, id, location),
			    "%s: \"%.128s\" is not of the form https://host[:port]",
			    config_setting(id)->name, url);
}

/* ECS names and ARNs go into API requests unescaped, so restrict their characters. */
static enum err check_ecs_name(const struct config *c, enum setting_id id, const char *name,
			       char error[CONFIG_ERROR_MAX])
{
	static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
				      "0123456789-_:/";
	char location[CONFIG_LOCATION_MAX];

	if (name[strspn(name, allowed)] == '\0')
		return OK;
	return config_error(error, setting_location(c, id, location),
			    "%s: \"%.128s\" is not a valid ECS name", config_setting(id)->name,
			    name);
}

static enum err check_aws(const struct config *c, char error[CONFIG_ERROR_MAX])
{
	bool in_ecs = c->aws_service[0] || c->aws_scheduler_service[0];
	char location[CONFIG_LOCATION_MAX];
	enum err err;

	if (!(c->discovery & DISCOVER_AWS))
		return OK;
	setting_location(c, SETTING_discovery, location);
	if (!in_ecs && !c->aws_tags[0])
		return config_error(
			error, location,
			"discovery = aws needs a tag that identifies the cluster's instances: "
			"--aws_tags=name=value, or in ECS --aws_service=NAME");
	if (in_ecs && (c->aws_tags[0] || c->aws_scheduler_tag[0]))
		return config_error(error, location,
				    "discovery = aws cannot use both EC2 tags and an ECS service; "
				    "remove one of them");
	err = check_pairs(c, SETTING_aws_tags, c->aws_tags, error);
	if (err == OK)
		err = check_pairs(c, SETTING_aws_scheduler_tag, c->aws_scheduler_tag, error);
	if (err == OK)
		err = check_ecs_name(c, SETTING_aws_service, c->aws_service, error);
	if (err == OK)
		err = check_ecs_name(c, SETTING_aws_scheduler_service, c->aws_scheduler_service,
				     error);
	if (err == OK)
		err = check_ecs_name(c, SETTING_aws_cluster, c->aws_cluster, error);
	if (err == OK && c->aws_endpoint[0])
		err = check_endpoint(c, SETTING_aws_endpoint, c->aws_endpoint, error);
	if (err == OK)
		err = check_endpoint(c, SETTING_aws_metadata, c->aws_metadata, error);
	return err;
}

static enum err check_gcp(const struct config *c, char error[CONFIG_ERROR_MAX])
{
	const char *zones = c->gcp_zones;
	struct bytes zone;
	char location[CONFIG_LOCATION_MAX];
	enum err err;

	if (!(c->discovery & DISCOVER_GCP))
		return OK;
	if (!c->gcp_labels[0])
		return config_error(error, setting_location(c, SETTING_discovery, location),
				    "discovery = gcp needs a label that identifies the cluster's "
				    "machines: --gcp_labels=name=value");
	while (strchr(c->gcp_zones, ',') && config_next_item(&zones, &zone))
		if (bytes_equal(zone, BYTES("all")) || bytes_equal(zone, BYTES("own")))
			return config_error(error, setting_location(c, SETTING_gcp_zones, location),
					    "gcp_zones: %.3s cannot be combined with other zones",
					    (const char *)zone.data);
	err = check_pairs(c, SETTING_gcp_labels, c->gcp_labels, error);
	if (err == OK)
		err = check_pairs(c, SETTING_gcp_scheduler_label, c->gcp_scheduler_label, error);
	if (err == OK)
		err = check_endpoint(c, SETTING_gcp_endpoint, c->gcp_endpoint, error);
	if (err == OK)
		err = check_endpoint(c, SETTING_gcp_metadata, c->gcp_metadata, error);
	return err;
}

static enum err check_azure(const struct config *c, char error[CONFIG_ERROR_MAX])
{
	const char *tags = c->azure_tags;
	struct bytes tag;
	uint32_t count = 0;
	char location[CONFIG_LOCATION_MAX];
	enum err err;

	if (!(c->discovery & DISCOVER_AZURE))
		return OK;
	setting_location(c, SETTING_discovery, location);
	if (!c->azure_tags[0] && !c->azure_scale_set[0])
		return config_error(
			error, location,
			"discovery = azure needs a tag that identifies the cluster's network "
			"interfaces: --azure_tags=name=value, or --azure_scale_set=NAME");
	if ((c->azure_tags[0] || c->azure_scheduler_tag[0]) &&
	    (c->azure_scale_set[0] || c->azure_scheduler_scale_set[0]))
		return config_error(error, location,
				    "discovery = azure cannot use both tags and a scale set; "
				    "remove one of them");
	while (config_next_item(&tags, &tag))
		if (++count > AZURE_TAGS_MAX)
			return config_error(error,
					    setting_location(c, SETTING_azure_tags, location),
					    "azure_tags: more than %u items", AZURE_TAGS_MAX);
	err = check_pairs(c, SETTING_azure_tags, c->azure_tags, error);
	if (err == OK)
		err = check_pairs(c, SETTING_azure_scheduler_tag, c->azure_scheduler_tag, error);
	if (err == OK)
		err = check_endpoint(c, SETTING_azure_endpoint, c->azure_endpoint, error);
	if (err == OK)
		err = check_endpoint(c, SETTING_azure_metadata, c->azure_metadata, error);
	return err;
}

static enum err check_exec(const struct config *c, char error[CONFIG_ERROR_MAX])
{
	char location[CONFIG_LOCATION_MAX];

	if (!(c->discovery & DISCOVER_EXEC) || c->discovery_exec[0] == '/')
		return OK;
	return config_error(error, setting_location(c, SETTING_discovery, location),
			    "discovery = exec needs discovery_exec = /path/to/program");
}

static enum err check_kubernetes(const struct config *c, char error[CONFIG_ERROR_MAX])
{
	bool services = c->kubernetes_service[0] || c->kubernetes_scheduler_service[0];
	char location[CONFIG_LOCATION_MAX];

	if (!(c->discovery & DISCOVER_KUBERNETES))
		return OK;
	if (!services && !c->kubernetes_pods[0])
		return config_error(error, setting_location(c, SETTING_discovery, location),
				    "discovery = kubernetes needs kubernetes_service, the "
				    "headless service in front of all nodes");
	if (services && c->kubernetes_pods[0])
		return config_error(error, setting_location(c, SETTING_kubernetes_pods, location),
				    "kubernetes_pods cannot be combined with a Kubernetes service; "
				    "remove one of them");
	if (c->kubernetes_token_file[0] != '/')
		return config_error(error,
				    setting_location(c, SETTING_kubernetes_token_file, location),
				    "kubernetes_token_file: \"%.128s\" is not an absolute path",
				    c->kubernetes_token_file);
	if (c->kubernetes_api[0])
		return check_endpoint(c, SETTING_kubernetes_api, c->kubernetes_api, error);
	return OK;
}

static enum err check_etcd_hosts(const struct config *c, char error[CONFIG_ERROR_MAX])
{
	char location[CONFIG_LOCATION_MAX];
	const char *cursor = c->etcd_hosts;
	struct etcd_url url;
	struct bytes host;

	if (!*cursor)
		return config_error(error, setting_location(c, SETTING_store, location),
				    "store = etcd needs etcd_hosts: --etcd_hosts=host:port,...");
	setting_location(c, SETTING_etcd_hosts, location);
	while (config_next_item(&cursor, &host)) {
		if (memchr(host.data, '@', host.len))
			return config_error(error, location,
					    "etcd_hosts: a URL cannot contain credentials; set "
					    "etcd_user and etcd_password");
		if (config_etcd_url(c, host, &url) != OK)
			return config_error(error, location,
					    "etcd_hosts: \"%.*s\" is not host:port or "
					    "http[s]://host:port (IPv6: [fd00::1]:2379)",
					    (int)host.len, (const char *)host.data);
	}
	return OK;
}

static enum err check_etcd(const struct config *c, char error[CONFIG_ERROR_MAX])
{
	static const enum setting_id files[] = {SETTING_etcd_ca_file, SETTING_etcd_cert_file,
						SETTING_etcd_key_file};
	char location[CONFIG_LOCATION_MAX];

	for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++) {
		const struct setting *setting = config_setting(files[i]);
		const char *path = (const char *)c + setting->offset;

		if (path[0] && path[0] != '/')
			return config_error(error, setting_location(c, files[i], location),
					    "%s: \"%.128s\" is not an absolute path", setting->name,
					    path);
	}
	if (!c->etcd_cert_file[0] != !c->etcd_key_file[0])
		return config_error(error, "", "set both etcd_cert_file and etcd_key_file");
	if (c->etcd_password[0] && !c->etcd_user[0])
		return config_error(error, setting_location(c, SETTING_etcd_password, location),
				    "etcd_password needs etcd_user");
	return check_etcd_hosts(c, error);
}

static enum err check_dynamodb(const struct config *c, char error[CONFIG_ERROR_MAX])
{
	static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
				      "0123456789-_.";
	char location[CONFIG_LOCATION_MAX];
	enum err err = OK;

	if (c->dynamodb_table[strspn(c->dynamodb_table, allowed)])
		return config_error(error, setting_location(c, SETTING_dynamodb_table, location),
				    "dynamodb_table: \"%.128s\" is not a table name; use letters, "
				    "digits, '-', '_' and '.'",
				    c->dynamodb_table);
	if (c->dynamodb_endpoint[0])
		err = check_endpoint(c, SETTING_dynamodb_endpoint, c->dynamodb_endpoint, error);
	if (err == OK)
		err = check_endpoint(c, SETTING_aws_metadata, c->aws_metadata, error);
	return err;
}

enum err config_check_database(const struct config *c, char error[CONFIG_ERROR_MAX])
{
	return c->store == CONFIG_STORE_ETCD ? check_etcd(c, error) : check_dynamodb(c, error);
}

static enum err check_store(const struct config *c, char error[CONFIG_ERROR_MAX])
{
	char location[CONFIG_LOCATION_MAX];

	if ((c->discovery & DISCOVER_STORE) && c->store == CONFIG_STORE_EMBEDDED)
		return config_error(error, setting_location(c, SETTING_discovery, location),
				    "discovery = store needs store = etcd or store = dynamodb");
	return config_uses_database(c) ? config_check_database(c, error) : OK;
}

static enum err check_paths(const struct config *c, char error[CONFIG_ERROR_MAX])
{
	char location[CONFIG_LOCATION_MAX], dir[CONFIG_PATH_MAX + 1];

	if (c->data_dir[0] && c->data_dir[0] != '/')
		return config_error(error, setting_location(c, SETTING_data_dir, location),
				    "data_dir: \"%.128s\" is not an absolute path", c->data_dir);
	if (c->discovery_file[0] && c->discovery_file[0] != '/')
		return config_error(error, setting_location(c, SETTING_discovery_file, location),
				    "discovery_file: \"%.128s\" is not an absolute path",
				    c->discovery_file);
	config_data_dir(c, dir);
	if (!c->socket[0] && strlen(dir) + strlen("/socket") > CONFIG_SOCKET_MAX)
		return config_error(error, setting_location(c, SETTING_data_dir, location),
				    "data_dir is too long for the local socket's path (at most %u "
				    "bytes); shorten it or set socket",
				    CONFIG_SOCKET_MAX);
	return OK;
}

enum err config_check(const struct config *c, char error[CONFIG_ERROR_MAX])
{
	enum err err = check_discovery(c, error);
	char location[CONFIG_LOCATION_MAX];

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
		err = check_pairs(c, SETTING_labels, c->labels, error);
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
	if (err == OK && c->voters % 2 == 0)
		err = config_error(
			error, setting_location(c, SETTING_voters, location),
			"voters = %u: an even number adds no fault tolerance; use 1, 3 or 5",
			c->voters);
	return err;
}
