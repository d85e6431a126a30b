/* The node's configuration. One table defines all settings.
 *
 * Each entry of CONFIG_SETTINGS generates a typed field of struct config, a flag
 * (`--private_port=8081` or `--private-port 8081`), an environment variable (WITAN_PRIVATE_PORT), a
 * key in the file, and its lines in --help, conf/witan.conf and `witan config show`.
 *
 * Precedence is flag, environment, file, default, whatever order the sources are read in. Within
 * one source, repeating a list appends to it; repeating anything else is an error.
 *
 * Functions that take `error` fail with ERR_USAGE and a one-line message: the location, the problem
 * and, for a typo, a suggestion. */
#ifndef CORE_CONFIG_CONFIG_H
#define CORE_CONFIG_CONFIG_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/addr.h"
#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/limits.h"
#include "core/proto/listing.h"
#include "core/proto/view.h"

#define CONFIG_ERROR_MAX 512u /* size of an error message, including the NUL */

/* Setting flags. SHARED: must be equal on all nodes, and is part of the fingerprint. RELOAD: can
 * change without a restart. SECRET: is never displayed. */
enum { PLAIN = 0, SHARED = 1, RELOAD = 2, SECRET = 4 };

/* Setting types:
 *
 *   NUMBER  an integer from `min` to `max`
 *   SIZE    bytes from `min` to `max`, such as `64MiB`
 *   FLAG    yes or no
 *   TEXT    a string of `min` to `max` bytes
 *   CHOICE  one of a fixed set of values
 *   SET     any number of a fixed set of values
 *   LIST    strings, `max` bytes in total
 *   CIDRS   up to `max` address ranges
 *   HOSTS   up to `max` host[:port] entries
 *   IP      one address, or empty
 *
 * LIST, CIDRS and HOSTS are stored as one comma-separated string.
 *
 * The columns are: section, type, name, default, min, max, flags, description. */
/* clang-format off */
#define CONFIG_SETTINGS(X)                                                                                                 \
	X(node,      SET,    role,              "worker",          1, 0,                PLAIN,                             \
	  "what this node may do: scheduler, worker, or both")                                                             \
	X(node,      TEXT,   name,              "",                0, NAME_MAX_LEN,     PLAIN,                             \
	  "name for people; empty: the host name")                                                                         \
	X(node,      TEXT,   cluster_id,        "",                0, CLUSTER_ID_MAX_LEN, PLAIN,                           \
	  "which cluster; empty: the one its key names")                                                                   \
	X(node,      TEXT,   data_dir,          "",                0, CONFIG_PATH_MAX,  PLAIN,                             \
	  "where state lives; empty: /var/lib/witan/ROLE")                                                                 \
	X(node,      TEXT,   config,            "",                0, CONFIG_PATH_MAX,  PLAIN,                             \
	  "this file; empty: /etc/witan/witan.conf where there is one")                                                    \
	X(node,      NUMBER, slots,             "0",               0, SLOTS_MAX,        RELOAD,                            \
	  "attempts that run at one time; 0: as many as cores")                                                            \
	X(node,      LIST,   labels,            "",                0, LABELS_MAX_LEN,   RELOAD,                            \
	  "labels for placing jobs: k=v,k=v")                                                                              \
	X(node,      TEXT,   zone,              "",                0, NAME_MAX_LEN,     RELOAD,                            \
	  "where the machine stands: voters are spread over zones")                                                        \
	X(node,      TEXT,   event_handler,     "",                0, CONFIG_PATH_MAX,  RELOAD,                            \
	  "a program and its arguments: run for each event, and for queries the node does not know")                       \
	X(network,   CIDRS,  private_ip_selector, "",              0, CIDRS_MAX,        PLAIN,                             \
	  "ranges that pick the private address; empty: the only private one")                                             \
	X(network,   NUMBER, private_port,      "8081",            1, 65535,            PLAIN,                             \
	  "P: calls between nodes; gossip uses P+1000 and P+2000")                                                         \
	X(network,   IP,     advertise_ip,      "",                0, 0,                PLAIN,                             \
	  "what peers are told, where it differs (NAT)")                                                                   \
	X(network,   NUMBER, packet_max,        "1400",            576, PACKET_MAX,     PLAIN,                             \
	  "bytes of the largest datagram")                                                                                 \
	X(discovery, SET,    discovery,         "multicast",       1, 0,                PLAIN,                             \
	  "multicast, static, dns, file, aws, gcp, azure, kubernetes, exec, none; several: a,b")       \
	X(discovery, HOSTS,  seeds,             "",                0, SEEDS_MAX,        RELOAD,                            \
	  "known nodes: host[:port],...; implies static")                                                                  \
	X(discovery, HOSTS,  dns_names,         "",                0, SEEDS_MAX,        RELOAD,                            \
	  "names that stand for nodes: name[:port] or _service._tcp.name,...; implies dns")                                \
	X(discovery, TEXT,   discovery_file,    "",                0, CONFIG_PATH_MAX,  RELOAD,                            \
	  "file that lists nodes, host[:port] on each line; watched; implies file")                                        \
	X(discovery, LIST,   multicast_group,   "",                0, 256,              PLAIN,                             \
	  "groups that beacons go to; empty: 224.2.2.3, and for IPv6 ff15::7769:7461:6e")                                  \
	X(discovery, NUMBER, multicast_port,    "54327",           1, 65535,            PLAIN,                             \
	  "port that beacons go to")                                                                                       \
	X(discovery, NUMBER, multicast_ttl,     "32",              0, 255,              PLAIN,                             \
	  "how many routers a beacon may cross; 0: none, this machine only")                                               \
	X(discovery, LIST,   multicast_interfaces, "",             0, 256,              PLAIN,                             \
	  "interfaces that beacons use; empty: the private address's")                                                     \
	X(discovery, NUMBER, discovery_every_s, "60",              1, 3600,             RELOAD,                            \
	  "longest time between two looks at a cloud's API after a join; many nodes: longer")                              \
	X(discovery, LIST,   aws_tags,          "",                0, LABELS_MAX_LEN,   PLAIN,                             \
	  "aws: tags that all instances of the cluster bear: name=value,...")                                              \
	X(discovery, TEXT,   aws_scheduler_tag, "",                0, LABELS_MAX_LEN,   PLAIN,                             \
	  "aws: tag that schedulers bear beside them; empty: any instance may be one")                                     \
	X(discovery, TEXT,   aws_service,       "",                0, AWS_SERVICE_MAX,  PLAIN,                             \
	  "aws: in ECS: service whose tasks are nodes, instead of tags")                                                   \
	X(discovery, TEXT,   aws_scheduler_service, "",            0, AWS_SERVICE_MAX,  PLAIN,                             \
	  "aws: in ECS: service whose tasks are schedulers")                                                               \
	X(discovery, TEXT,   aws_cluster,       "",                0, AWS_SERVICE_MAX,  PLAIN,                             \
	  "aws: in ECS: cluster of the services; empty: this task's")                                                      \
	X(discovery, TEXT,   aws_region,        "",                0, AWS_REGION_MAX,   PLAIN,                             \
	  "aws: region to look in; empty: AWS_REGION, else this machine's")                                                \
	X(discovery, TEXT,   aws_endpoint,      "",                0, CONFIG_PATH_MAX,  PLAIN,                             \
	  "aws: where the APIs of EC2, ECS and STS answer; empty: at Amazon")                                              \
	X(discovery, TEXT,   aws_metadata,      "http://169.254.169.254", 1, CONFIG_PATH_MAX, PLAIN,                       \
	  "aws: where an instance's metadata service answers")                                                             \
	X(discovery, LIST,   gcp_labels,        "",                0, LABELS_MAX_LEN,   PLAIN,                             \
	  "gcp: labels that all machines of the cluster bear: name=value,...")                                             \
	X(discovery, TEXT,   gcp_scheduler_label, "",              0, LABELS_MAX_LEN,   PLAIN,                             \
	  "gcp: label that schedulers bear beside them; empty: any machine may be one")                                    \
	X(discovery, TEXT,   gcp_project,       "",                0, CLOUD_NAME_MAX,   PLAIN,                             \
	  "gcp: project of the machines; empty: this machine's")                                                           \
	X(discovery, LIST,   gcp_zones,         "all",             1, 256,              PLAIN,                             \
	  "gcp: zones to look in: all, own (this machine's), or their names")                                              \
	X(discovery, TEXT,   gcp_endpoint,      "https://compute.googleapis.com", 1, CONFIG_PATH_MAX, PLAIN,               \
	  "gcp: where the Compute Engine API answers")                                                                     \
	X(discovery, TEXT,   gcp_metadata,      "http://169.254.169.254", 1, CONFIG_PATH_MAX, PLAIN,                       \
	  "gcp: where the metadata server answers")                                                                        \
	X(discovery, LIST,   azure_tags,        "",                0, LABELS_MAX_LEN,   PLAIN,                             \
	  "azure: tags that the network interfaces of all machines bear: name=value,...")                                  \
	X(discovery, TEXT,   azure_scheduler_tag, "",              0, LABELS_MAX_LEN,   PLAIN,                             \
	  "azure: tag that schedulers bear beside them; empty: any machine may be one")                                    \
	X(discovery, TEXT,   azure_scale_set,   "",                0, CLOUD_NAME_MAX,   PLAIN,                             \
	  "azure: scale set whose machines are nodes, instead of tags")                                                    \
	X(discovery, TEXT,   azure_scheduler_scale_set, "",        0, CLOUD_NAME_MAX,   PLAIN,                             \
	  "azure: scale set whose machines are schedulers")                                                                \
	X(discovery, TEXT,   azure_subscription, "",               0, CLOUD_NAME_MAX,   PLAIN,                             \
	  "azure: id of the subscription; empty: this machine's")                                                          \
	X(discovery, TEXT,   azure_resource_group, "",             0, CLOUD_NAME_MAX,   PLAIN,                             \
	  "azure: resource group to look in; empty: this machine's")                                                       \
	X(discovery, TEXT,   azure_client_id,   "",                0, CLOUD_NAME_MAX,   PLAIN,                             \
	  "azure: which identity, where there are several; empty: AZURE_CLIENT_ID")                                        \
	X(discovery, TEXT,   azure_endpoint,    "https://management.azure.com", 1, CONFIG_PATH_MAX, PLAIN,                 \
	  "azure: where the Resource Manager answers")                                                                     \
	X(discovery, TEXT,   azure_metadata,    "http://169.254.169.254", 1, CONFIG_PATH_MAX, PLAIN,                       \
	  "azure: where the metadata service answers")                                                                     \
	X(discovery, TEXT,   discovery_exec,    "",                0, CONFIG_PATH_MAX,  PLAIN,                             \
	  "a program and its arguments: prints the other nodes, host[:port], one a line")                                  \
	X(discovery, TEXT,   kubernetes_service, "",               0, KUBERNETES_NAME_MAX, PLAIN,                          \
	  "headless service in front of all nodes")                                                                        \
	X(discovery, TEXT,   kubernetes_scheduler_service, "",     0, KUBERNETES_NAME_MAX, PLAIN,                          \
	  "headless service in front of the schedulers")                                                                   \
	X(discovery, TEXT,   kubernetes_pods,   "",                0, LABELS_MAX_LEN,   PLAIN,                             \
	  "instead of services: labels that all nodes' pods have, k=v,k=v")                                                \
	X(discovery, TEXT,   kubernetes_namespace, "",             0, KUBERNETES_NAME_MAX, PLAIN,                          \
	  "where they are; empty: what the file `namespace` beside the token says")                                        \
	X(discovery, TEXT,   kubernetes_api,    "",                0, CONFIG_PATH_MAX,  PLAIN,                             \
	  "https://host:port of the API server; empty: the one this pod is told")                                          \
	X(discovery, TEXT,   kubernetes_token_file, "/var/run/secrets/kubernetes.io/serviceaccount/token",                 \
	  1, CONFIG_PATH_MAX, PLAIN,                                                                                       \
	  "who we are to the API server; read anew for each question")                                                     \
	X(discovery, TEXT,   kubernetes_ca_file, "/var/run/secrets/kubernetes.io/serviceaccount/ca.crt",                   \
	  0, CONFIG_PATH_MAX, PLAIN,                                                                                       \
	  "who signs the API server's certificate; empty: whom the system trusts")                                         \
	X(gossip,    NUMBER, probe_every_ms,    "1000",            10, 60000,           SHARED,                              \
	  "time between two probes of a healthy node")                                                                     \
	X(gossip,    NUMBER, probe_timeout_ms,  "500",             5, 60000,            SHARED,                              \
	  "longest wait for an answer before others are asked; it learns how long answers take")                                                                         \
	X(gossip,    NUMBER, suspicion_alpha,   "4",               1, 20,               SHARED,                              \
	  "least suspicion, once confirmed: a quarter of alpha * log10(members) * probe_every_ms")                                                      \
	X(gossip,    NUMBER, suspicion_beta,    "6",               1, 20,               SHARED,                              \
	  "longest suspicion, of a lone accuser: beta * alpha * log10(members) * probe_every_ms")                                                                       \
	X(gossip,    NUMBER, gossip_every_ms,   "200",             10, 60000,           SHARED,                              \
	  "time between two rounds of gossip while there is news")                                                         \
	X(gossip,    NUMBER, log_members_max,   "256",             1, MEMBERS_MAX,      RELOAD,                            \
	  "above this many members the log shows what changed and the count")                                              \
	X(store,     CHOICE, store,             "embedded",        0, 0,                SHARED,                              \
	  "where the cluster's state lives: embedded")                                                                     \
	X(store,     NUMBER, bootstrap_expect,  "0",               0, 64,               PLAIN,                             \
	  "a new store is born when this many schedulers meet; 0: where `witan init` ran")                                 \
	X(store,     NUMBER, heartbeat_ms,      "50",              5, 10000,            SHARED,                              \
	  "time between two words of a leader")                                                                            \
	X(store,     NUMBER, election_ms,       "300",             20, 60000,           SHARED,                              \
	  "silence after which a voter stands; up to twice as long at random")                                             \
	X(store,     NUMBER, voters,            "3",               1, 5,                SHARED,                              \
	  "how many nodes vote: 1, 3 or 5")                                                                                \
	X(store,     FLAG,   spread,            "no",              0, 1,                SHARED,                              \
	  "each voter on a machine of its own, always; no: two share one where there are too few")                         \
	X(store,     NUMBER, replace_after_s,   "600",             1, 86400,            SHARED,                              \
	  "how long a voter is dead before another takes its place")                                                       \
	X(store,     NUMBER, confirm_after_s,   "30",              0, 86400,            PLAIN,                             \
	  "without a majority for so long: a person may confirm the loss")                                                 \
	X(store,     CHOICE, on_stop,           "auto",            0, 0,                RELOAD,                            \
	  "a stopped director's role: kept for it (hold), given on (hand-over, and auto in a cloud)")                      \
	X(store,     NUMBER, hold_timeout_s,    "900",             0, 31536000,         PLAIN,                             \
	  "how long the role of a stopped director is kept for it; 0: for ever")                                           \
	X(store,     FLAG,   preferred,         "no",              0, 1,                PLAIN,                             \
	  "take the role over after a fail-over, by a clean switch-over")                                                  \
	X(jobs,      NUMBER, lease_s,           "60",              1, 86400,            SHARED,                              \
	  "how long a cut-off worker goes on with what could be restarted")                                                \
	X(jobs,      NUMBER, kill_after_s,      "10",              0, 3600,             SHARED,                              \
	  "from SIGTERM to SIGKILL; at most half of lease_s")                                                              \
	X(jobs,      NUMBER, restart_grace_s,   "90",              0, 3600,             PLAIN,                             \
	  "how long jobs run on alone while their agent is started again; the director's counts")                          \
	X(jobs,      SIZE,   max_output,        "64MiB",           4096, (1ull << 40),  PLAIN,                             \
	  "output kept of an attempt; above it the middle is cut out")                                                     \
	X(jobs,      NUMBER, output_keep_s,     "604800",          60, 31536000,        PLAIN,                             \
	  "how long a worker keeps the output of ended jobs")                                                              \
	X(jobs,      SIZE,   spool_max,         "0",               0, (1ull << 50),     PLAIN,                             \
	  "output kept of ended jobs, all together; 0: a tenth of the disk")                                               \
	X(jobs,      CHOICE, in_process_worker, "auto",            0, 0,                PLAIN,                             \
	  "does a scheduler run jobs itself: auto (while there is no worker), yes, no")                                    \
	X(jobs,      TEXT,   job_user,          "",                0, NAME_MAX_LEN,     PLAIN,                             \
	  "whom jobs run as; empty: witan where the node is root and has that user, else the node's")                      \
	X(jobs,      TEXT,   job_cgroup,        "auto",            1, CONFIG_PATH_MAX,  PLAIN,                             \
	  "where jobs get groups of their own: auto (where systemd lets us), none, or a directory")                        \
	X(jobs,      TEXT,   keeper_socket,     "",                0, CONFIG_SOCKET_MAX, PLAIN,                            \
	  "systemd socket that starts the keeper (set by the units); empty: the node starts it")                           \
	X(log,       TEXT,   log,               "auto",            1, CONFIG_PATH_MAX,  PLAIN,                             \
	  "where the log goes: auto (journal, else stderr), journal, stderr, file:PATH")                                   \
	X(log,       CHOICE, log_level,         "info",            0, 0,                RELOAD,                            \
	  "least level logged: error, warn, info, debug")                                                                  \
	X(log,       CHOICE, log_format,        "text",            0, 0,                PLAIN,                             \
	  "form on stderr and in files: text, json")                                                                       \
	X(client,    TEXT,   socket,            "",                0, CONFIG_SOCKET_MAX, PLAIN,                            \
	  "local socket; empty: in data_dir where one is given, else /run/witan/ROLE.sock")
/* clang-format on */

enum config_discovery {
	DISCOVER_MULTICAST = 1,
	DISCOVER_STATIC = 2,
	DISCOVER_NONE = 4,
	DISCOVER_AWS = 8,
	DISCOVER_GCP = 16,
	DISCOVER_AZURE = 32,
	DISCOVER_KUBERNETES = 64,
	DISCOVER_EXEC = 128,
	DISCOVER_DNS = 256,
	DISCOVER_FILE = 512,
};
/* Platforms that usually replace a stopped node instead of restarting it. */
#define DISCOVER_CLOUDS (DISCOVER_AWS | DISCOVER_GCP | DISCOVER_AZURE | DISCOVER_KUBERNETES)

enum config_store { CONFIG_STORE_EMBEDDED };
enum config_on_stop { ON_STOP_AUTO, ON_STOP_HOLD, ON_STOP_HAND_OVER };
enum config_in_process { IN_PROCESS_AUTO, IN_PROCESS_YES, IN_PROCESS_NO };
enum config_log_format { LOG_FORMAT_TEXT, LOG_FORMAT_JSON };

/* The source of a value, in order of increasing precedence. */
enum config_origin { ORIGIN_DEFAULT, ORIGIN_FILE, ORIGIN_ENVIRONMENT, ORIGIN_FLAG };

enum setting_id {
#define X(section, type, name, default_value, min, max, flags, help) SETTING_##name,
	CONFIG_SETTINGS(X)
#undef X
		SETTING_COUNT
};

#define CONFIG_FIELD_NUMBER(name, max) uint32_t name
#define CONFIG_FIELD_SIZE(name, max)   uint64_t name
#define CONFIG_FIELD_FLAG(name, max)   bool name
#define CONFIG_FIELD_TEXT(name, max)   char name[(max) + 1]
#define CONFIG_FIELD_CHOICE(name, max) uint32_t name /* index of the choice */
#define CONFIG_FIELD_SET(name, max)    uint32_t name /* bit mask of choices */
#define CONFIG_FIELD_LIST(name, max)   char name[(max) + 1]
#define CONFIG_FIELD_CIDRS(name, max)  char name[(max)*48 + 1]
#define CONFIG_FIELD_HOSTS(name, max)  char name[(max)*CONFIG_HOST_MAX + 1]
#define CONFIG_FIELD_IP(name, max)     char name[ADDR_TEXT_LEN]

struct config {
#define X(section, type, name, default_value, min, max, flags, help) CONFIG_FIELD_##type(name, max);
	CONFIG_SETTINGS(X)
#undef X
	uint8_t origin[SETTING_COUNT];  /* enum config_origin */
	uint32_t line[SETTING_COUNT];   /* line number, for ORIGIN_FILE */
	char path[CONFIG_PATH_MAX + 1]; /* the file that was parsed last */
};

enum setting_type {
	TYPE_NUMBER,
	TYPE_SIZE,
	TYPE_FLAG,
	TYPE_TEXT,
	TYPE_CHOICE,
	TYPE_SET,
	TYPE_LIST,
	TYPE_CIDRS,
	TYPE_HOSTS,
	TYPE_IP,
};

struct setting {
	enum setting_id id;
	const char *name;
	const char *section;
	const char *default_value;
	const char *help;
	const char *const *choices; /* for CHOICE and SET; NULL-terminated */
	uint64_t min;
	uint64_t max;
	size_t offset; /* of the field in struct config */
	size_t size;
	enum setting_type type;
	uint8_t flags;
};

const struct setting *config_setting(enum setting_id id);
/* Look up a setting by name or alias, ignoring case and treating '-' as '_'. NULL if unknown. */
const struct setting *config_find(const char *name);

/* Set every setting to its default. */
void config_init(struct config *c);
/* Apply the text of a configuration file; `path` is recorded but not opened. On failure the lines
 * before the bad one are already applied, so the caller must discard `c`. */
MUST_USE enum err config_parse_file(struct config *c, const char *path, struct bytes text,
				    char error[CONFIG_ERROR_MAX]);
/* Apply the WITAN_* variables of the NULL-terminated `environ`. */
MUST_USE enum err config_parse_env(struct config *c, const char *const *environ,
				   char error[CONFIG_ERROR_MAX]);
/* Apply the flags in `argv` that are settings. Everything else is copied, in order, to `rest`,
 * which must hold `argc` entries: positional arguments, other flags, and `--` with all that follows
 * it. */
MUST_USE enum err config_parse_flags(struct config *c, int argc, char *const *argv, char **rest,
				     int *rest_count, char error[CONFIG_ERROR_MAX]);
/* Write the error message for an unknown flag, suggesting the closest setting. */
void config_error_unknown_flag(const char *flag, char error[CONFIG_ERROR_MAX]);
/* Set one setting by name, with the precedence of `origin`. */
MUST_USE enum err config_set(struct config *c, const char *name, const char *value,
			     enum config_origin origin, char error[CONFIG_ERROR_MAX]);
/* Validate the rules that span several settings. Call after all sources are applied. */
MUST_USE enum err config_check(const struct config *c, char error[CONFIG_ERROR_MAX]);

/* Append the value to `out`, in a form that can be parsed again. */
MUST_USE enum err config_format_value(const struct config *c, enum setting_id id,
				      struct buffer *out);
/* Format a value by name or alias, as a string. Fails with ERR_NOT_FOUND or ERR_TOO_BIG. */
MUST_USE enum err config_get(const struct config *c, const char *name, char *out, size_t size);
/* List each setting's name, value and origin, with secrets redacted. Initializes `listing`; the
 * caller must finalize it. */
void config_show(const struct config *c, struct listing_builder *listing);
/* Return `value`, or a placeholder if the setting is secret. */
const char *config_redact(const struct setting *setting, const char *value);
/* Append all settings' flags and descriptions, for --help. */
MUST_USE enum err config_help(struct buffer *out);
/* Append the text of conf/witan.conf. */
MUST_USE enum err config_write_default(struct buffer *out);
/* Hash the SHARED settings and the protocol version. Nodes that differ must not share work. */
void config_fingerprint(const struct config *c, uint8_t out[16]);
/* The fingerprint's input as text, to report a mismatch: `protocol=1 probe_every_ms=1000 ...`. */
void config_format_shared(const struct config *c, char out[SHARED_SETTINGS_MAX]);
/* Space-separated names of the settings that a reload found changed. Truncated if too long. */
struct config_changes {
	char applied[CONFIG_ERROR_MAX];
	char need_restart[CONFIG_ERROR_MAX]; /* these keep their old value until the next start */
};
/* Copy the RELOAD settings from `updated`, and report all differences. */
void config_reload(struct config *c, const struct config *updated, struct config_changes *changes);

/* --- Derived values --- */
/* The enabled mechanisms, as a mask of enum config_discovery. `seeds` implies static, `dns_names`
 * implies dns, and `discovery_file` implies file. */
uint32_t config_discovery(const struct config *c);
/* True if a stopping director transfers its role instead of holding it. */
bool config_hands_over(const struct config *c);
/* Get the beacon groups, with their port, for a node at `self`. Returns their number. */
uint32_t config_multicast_groups(const struct config *c, struct addr self,
				 struct addr out[MULTICAST_GROUPS_MAX]);
/* The address that peers connect to: `self`, with advertise_ip if that is set. */
struct addr config_advertised(const struct config *c, struct addr self);
uint16_t config_gossip_port(const struct config *c, enum view view);
/* The data directory and the local socket, with defaults applied. */
void config_data_dir(const struct config *c, char out[CONFIG_PATH_MAX + 1]);
void config_socket(const struct config *c, char out[CONFIG_SOCKET_MAX + 1]);
/* Iterate over a LIST, CIDRS or HOSTS value. `cursor` starts at the field. Returns false after the
 * last item. */
bool config_next_item(const char **cursor, struct bytes *item);

#endif
