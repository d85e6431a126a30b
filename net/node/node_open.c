/* Construction of a node from its configuration and persistent state. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"
#include "core/base/text.h"
#include "discovery/configure.h"
#include "gossip/swim.h"
#include "net/node/database_open.h"
#include "net/node/file_transfer.h"
#include "net/node/generation_check.h"
#include "net/node/internal.h"
#include "net/node/log_names.h"
#include "net/node/member_removal.h"
#include "net/node/reload.h"
#include "net/node/store_discovery.h"
#include "net/node/store_duty.h"
#include "net/node/store_host.h"
#include "net/transport/link.h"
#include "sched/director/director.h"
#include "sched/shared/state/schema_version.h"
#include "sched/store/embedded/embedded.h"
#include "sched/store/embedded/no_replica.h"
#include "sched/store/external/external.h"
#include "sched/store/store.h"
#include "sched/worker/worker.h"

#define BOOT_NUMBER_MIN (UINT64_C(1) << 30)
/* Size limit for saved gossip state: MEMBERS_MAX addresses, with headroom. */
#define GOSSIP_FILE_MAX (8u << 20)

/* Derive an independent random seed for each component. */
static uint64_t derive_seed(const struct node_options *options, uint64_t stream)
{
	struct rng rng;

	rng_init(&rng, options->seed ^ stream * UINT64_C(0x9e3779b97f4a7c15));
	return rng_next(&rng);
}

static enum err read_boot_number(const struct node_options *options, uint64_t *boot, size_t *len,
				 char error[200])
{
	AUTO_BUFFER text = BUFFER_INIT(64);
	enum err err = options->disk->read(options->disk->self, "node/boot", &text);

	*boot = 0;
	*len = text.len;
	if (err == OK) {
		char line[32] = "";
		if (text.len < sizeof(line))
			memcpy(line, text.data, text.len);
		line[strcspn(line, "\n")] = '\0';
		err = text_to_u64(line, boot);
	} else if (err == ERR_NOT_FOUND) {
		err = OK;
	}
	if (err)
		snprintf(error, 200, "node/boot in the data directory could not be read: %s",
			 err_text(err));
	return err;
}

/* A boot number is a counter in the high bits and 16 random low bits. The random bits distinguish
 * two boots that follow the same saved number, as after a disk restore; otherwise their messages
 * would be confused. Starting at BOOT_NUMBER_MIN keeps the decimal length constant for 100,000
 * boots, so that the file can be overwritten in place on a full disk. */
static uint64_t next_boot_number(uint64_t last, uint64_t entropy)
{
	last = last < BOOT_NUMBER_MIN ? BOOT_NUMBER_MIN : last;
	return ((last >> 16) + 1) << 16 | (entropy & 0xffff);
}

static uint8_t role_of(const struct node_options *options)
{
	return options->agent.is_called_up ? ROLE_SCHEDULER : (uint8_t)options->config->role;
}

static enum err init_node_info(struct node *n, const struct node_options *options, uint64_t boot)
{
	const struct config *settings = options->config;
	struct node_info *info = &n->info;

	info->id = options->identity->id;
	memcpy(info->public_key, options->identity->public_key, sizeof(info->public_key));
	info->certificate = n->trust->certificate;
	info->boot = boot;
	info->addr = config_advertised(settings, options->addr);
	info->roles = role_of(options) | (uint8_t)settings->role;
	if ((settings->role & ROLE_SCHEDULER) && settings->in_process_worker != IN_PROCESS_NO)
		info->roles |= ROLE_WORKER;
	memcpy(info->machine_hash, options->machine_id, sizeof(info->machine_hash));
	snprintf(info->name, sizeof(info->name), "%s", settings->name);
	snprintf(info->zone, sizeof(info->zone), "%s", settings->zone);
	snprintf(info->version, sizeof(info->version), "%s", WITAN_VERSION);
	config_fingerprint(settings, info->fingerprint);
	return node_info_sign(info, options->identity->secret_key, bytes_str(n->keyring->cluster));
}

static void open_view(struct node *n, const struct node_options *options, enum view view)
{
	const struct config *settings = options->config;
	char name[32];
	AUTO_BUFFER saved = BUFFER_INIT(GOSSIP_FILE_MAX);
	AUTO_BUFFER seen_events = BUFFER_INIT(GOSSIP_FILE_MAX);
	struct swim_config config = {
		.view = view,
		.identity = options->identity,
		.trust = n->trust,
		.info = &n->info,
		.cluster = bytes_str(n->keyring->cluster),
		.seed = derive_seed(options, 1 + (uint64_t)view),
		.probe_interval_ms = settings->probe_every_ms,
		.probe_timeout_ms = settings->probe_timeout_ms,
		.gossip_interval_ms = settings->gossip_every_ms,
		.suspicion_mult = settings->suspicion_alpha,
		.suspicion_max_mult = settings->suspicion_beta,
		.tolerated_pause_ms = settings->tolerated_pause_ms,
		.log_members_max = settings->log_members_max,
		.body_max = settings->packet_max - SEAL_OVERHEAD,
		.info_cache = n->info_cache,
	};

	snprintf(name, sizeof(name), "gossip/%s", view_name(view));
	/* Saved state is optional. Without it the view starts empty. */
	if (options->disk->read(options->disk->self, name, &saved) != OK)
		buffer_clear(&saved);
	if (view == VIEW_ALL &&
	    options->disk->read(options->disk->self, SEEN_EVENTS_FILE, &seen_events) == OK)
		config.seen_events = buffer_bytes(&seen_events);
	n->views[view] = swim_open(&config, buffer_bytes(&saved), options->now_us);
	n->log_names.view = n->views[VIEW_ALL];
}

static void fill_hello(void *context, struct hello *out)
{
	const struct node *n = context;

	generation_check_fill_hello(n, out);
	out->boot = n->info.boot;
	/* The handshake has no role for member-only nodes. */
	out->roles = node_is_member_only(n) ? ROLE_WORKER : n->info.roles;
	out->port = n->info.addr.port;
	memcpy(out->name, n->info.name, sizeof(out->name));
}

static struct log_subject describe_peer(void *context, struct id id)
{
	const struct node *n = context;

	return log_names_subject(&n->log_names, id);
}

static enum err open_transport(struct node *n, const struct node_options *options, char error[200])
{
	struct links_config config = {
		.identity = options->identity,
		.keyring = n->keyring,
		.trust = n->trust,
		.reject_log = &n->reject_log,
		.close_idle = node_is_member_only(n),
		.shares_uploads = !(n->info.roles & ROLE_SCHEDULER),
		.join_log = {.enabled = true,
			     .expected_source =
				     !n->config->advertise_ip[0] ? n->info.addr : (struct addr){0}},
		.context = n,
		.fill_hello = fill_hello,
		.describe_peer = describe_peer,
		.deliver = node_deliver,
	};

	memcpy(config.random, options->random, sizeof(config.random));
	reject_log_init(&n->reject_log);
	seal_init(&n->seal, n->keyring, options->identity->id, n->info.boot, options->random);
	n->seal.scheduler_keyring = &n->credentials->scheduler_keyring;
	n->links = links_open(&config);
	if (n->links)
		return OK;
	snprintf(error, 200, "cannot use the node's key; check that node.key is not corrupt");
	return ERR_MALFORMED;
}

static const char *empty_environment(const char *name)
{
	(void)name;
	return NULL;
}

static bool has_marker_file(const struct node_options *options, const char *name)
{
	AUTO_BUFFER contents = BUFFER_INIT(4096);

	return options->disk->read(options->disk->self, name, &contents) == OK;
}

static struct embedded_store *load_embedded(struct node *n, const struct node_options *options,
					    char error[200])
{
	const struct config *settings = options->config;
	/* A scheduler that has lost its `store` setting must not start a second, empty cluster. */
	bool may_create = !has_marker_file(options, EXTERNAL_MARKER_FILE);
	struct embedded_config config = {
		.self = options->identity->id,
		.roles = n->info.roles,
		.bootstrap_expect = may_create ? settings->bootstrap_expect : 0,
		.automatic_role = options->agent.is_automatic || options->agent.is_spare,
		.is_spare = options->agent.is_spare,
		.declines_roles = options->agent.declines || options->agent.is_finishing,
		.expected_machines = may_create ? options->agent.expected_machines : 0,
		.founder = may_create && has_marker_file(options, "founder"),
		.on_damage =
			settings->store == CONFIG_STORE_EMBEDDED ? DAMAGE_REJOIN : DAMAGE_REFUSE,
		.keyring = n->keyring,
		.heartbeat_ms = settings->heartbeat_ms,
		.election_min_ms = settings->election_ms,
		.election_max_ms = settings->election_ms * 2,
		.replace_after_ms = settings->replace_after_s * 1000,
		.confirm_after_ms =
			settings->confirm_after_s > 0 ? settings->confirm_after_s * 1000 : 1,
		.target_voters = settings->voters,
		.spread = settings->spread,
		.shrink_on_stop = settings->shrink_on_stop,
		.credentials = n->credentials,
		.witnesses = n->policy.current.witnesses,
		.host = store_host_of(n),
		.seed = derive_seed(options, 4),
		.schema_version = options->schema_version,
		.schema_limit = settings->max_state_level,
	};

	memcpy(config.machine, options->machine_id, sizeof(config.machine));
	snprintf(config.zone, sizeof(config.zone), "%s", settings->zone);
	return embedded_open(&config, options->disk, options->now_us, error);
}

static enum err open_external_store(struct node *n, const struct node_options *options,
				    char error[200])
{
	const struct config *settings = options->config;
	struct external_config config = {
		.self = options->identity->id,
		.boot = n->info.boot,
		.name = n->info.name,
		.keyring = n->keyring,
		.seed = derive_seed(options, 4),
		.has_marker = has_marker_file(options, EXTERNAL_MARKER_FILE),
		.election_ms = settings->election_ms,
		.probe_every_ms = settings->probe_every_ms,
		.forget_after_ms = node_forget_scheduler_after_ms(settings),
		.schema_version = schema_version_to_announce(options->schema_version,
							     settings->max_state_level),
	};

	if (settings->role & ROLE_SCHEDULER) {
		struct embedded_store *previous = load_embedded(n, options, error);

		if (!previous)
			return ERR_CORRUPT;
		config.embedded_store = embedded_identity(previous).store;
		store_close(embedded_as_store(previous));
		config.database = database_open(settings, n->keyring->cluster,
						options->environment ? options->environment
								     : empty_environment,
						derive_seed(options, 20));
	}
	credentials_later_store_keys(n->credentials, &config.later_keys);
	n->external = external_open(&config, options->now_us);
	keyring_wipe(&config.later_keys);
	n->store = external_as_store(n->external);
	return OK;
}

static enum err open_store(struct node *n, const struct node_options *options, char error[200])
{
	if (node_is_member_only(n)) {
		n->store = no_replica_open();
		return OK;
	}
	if (options->config->store != CONFIG_STORE_EMBEDDED)
		return open_external_store(n, options, error);
	n->embedded = load_embedded(n, options, error);
	if (!n->embedded)
		return ERR_CORRUPT;
	n->store = embedded_as_store(n->embedded);
	n->lifecycle.is_role_undecided = embedded_is_role_undecided(n->embedded);
	if (embedded_identity(n->embedded).epoch.generation == 0 &&
	    has_marker_file(options, EXTERNAL_MARKER_FILE))
		outbox_log(n->effects, LOG_LEVEL_WARN,
			   "this scheduler has used an external store, and will not create an "
			   "embedded one; check the store setting if no director appears");
	/* Refuse to run on state written with a newer schema. */
	return schema_version_check(
		schema_version_read(store_map(n->store)),
		options->schema_version ? options->schema_version : SCHEMA_LATEST, error);
}

static void open_director(struct node *n, const struct node_options *options)
{
	const struct config *settings = options->config;
	struct director_config config = {
		.self = options->identity->id,
		.boot = n->info.boot,
		.seed = derive_seed(options, 5),
		.schema_version = options->schema_version,
		.own_policy = &n->policy.own,
		.max_output = settings->max_output,
		.output_keep_s = settings->output_keep_s,
		.preferred = settings->preferred,
		.uid = options->uid,
		.credentials = n->credentials,
		.new_ca_secret = n->credential_manager.new_ca_secret,
		.salt_seed = n->credential_manager.salt_seed,
		.store_key = n->keyring->store_key,
		.admit_files = node_files_admit,
		.has_blob = node_files_has_blob,
		.find_sole_files = node_files_find_sole,
		.is_unavailable = node_files_is_unavailable,
		.spare_room = node_files_spare_room,
		.store_duty = store_duty_of,
		.is_store_scheduler = store_duty_is_scheduler,
		.remove_member = member_removal_send,
		.context = n,
	};

	if (settings->max_state_level != 0)
		outbox_log(n->effects, LOG_LEVEL_INFO,
			   "max_state_level keeps the state from rising above level %u, but never "
			   "lowers it; `witan status -o wide` shows the level",
			   settings->max_state_level);
	config_format_shared(settings, config.compat_settings);
	n->lifecycle.next_role_request_us = UINT64_MAX;
	role_monitor_init(&n->lifecycle.role, settings->confirm_after_s * 1000, options->now_us);
	n->director = director_open(&config, store_map(n->store));
}

/* Only hook_root gives a hook more rights than the jobs of an agent that runs as root. */
static const char *hook_user(const struct node_options *options)
{
	if (options->uid != 0 || options->job_user == NULL ||
	    strcmp(options->job_user, "root") == 0)
		return "";
	return options->job_user;
}

static struct isolation_config isolation_of(const struct node *n,
					    const struct node_options *options)
{
	const struct config *settings = options->config;
	struct isolation_config config = {.always = settings->job_isolation == ISOLATION_YES,
					  .in_secure_mode = config_isolates_all_if_secure(settings),
					  .other_users = !config_users_trust_each_other(settings),
					  .user.uid = options->uid,
					  .as_submitter =
						  settings->job_account == JOB_ACCOUNT_SUBMITTER,
					  .trust = n->trust};

	if (options->account)
		snprintf(config.user.account, sizeof(config.user.account), "%s", options->account);
	if (options->is_dev)
		snprintf(config.user.login, sizeof(config.user.login), DEV_LOGIN);
	return config;
}

static enum err open_worker(struct node *n, const struct node_options *options, char error[200])
{
	const struct config *settings = options->config;
	char socket[CONFIG_SOCKET_MAX + 1];
	struct worker_config config = {
		.schema_version = options->schema_version,
		.self = options->identity->id,
		.boot = n->info.boot,
		.seed = derive_seed(options, 6),
		.is_scheduler = n->views[VIEW_SCHEDULERS] != NULL,
		.accepting = true,
		.slots = node_slots(n),
		.capacity = node_capacity(settings, n->machine_size),
		.gpus = options->gpus,
		.lease_ms = n->policy.current.lease_s * 1000,
		.kill_after_ms = n->policy.current.kill_after_s * 1000,
		.max_output = settings->max_output,
		.image_cache_max = settings->image_cache_max,
		.output_keep_s = settings->output_keep_s,
		.spool_max = settings->spool_max ? settings->spool_max : options->disk_size / 10,
		.data_dir = options->root,
		.user = settings->job_user,
		.any_user = options->uid == 0,
		.is_cpu_limit_optional = !settings->require_cpu_limit,
		.isolation = isolation_of(n, options),
		.joins_drained = settings->join_drained,
		.health_check = node_health_check(settings),
		.hooks = {.timeout_s = settings->hook_timeout_s, .as_root = settings->hook_root},
		.compress = options->compress,
		.has_private_tmpdirs = settings->private_tmpdir,
		.disk_size = options->disk_size,
	};

	memcpy(config.hooks.prolog, settings->prolog, sizeof(config.hooks.prolog));
	memcpy(config.hooks.epilog, settings->epilog, sizeof(config.hooks.epilog));
	snprintf(config.hooks.user, sizeof(config.hooks.user), "%s", hook_user(options));
	/* Commands find `witan agent` through HOME, which is another directory in a job. */
	config_socket(settings, socket);
	config.socket = options->agent.is_automatic ? socket : NULL;
	memcpy(config.machine_boot, options->kernel_boot_id, sizeof(config.machine_boot));
	snprintf(config.name, sizeof(config.name), "%s", settings->name);
	node_policy_format_shared(n, config.shared_settings);
	n->worker = worker_open(&config, options->disk, options->now_us, error);
	return n->worker ? OK : ERR_CORRUPT;
}

static void init_credentials(struct node *n, const struct node_options *options)
{
	n->owns_credentials = !options->credentials;
	n->credentials = options->credentials;
	if (n->owns_credentials) {
		n->credentials = must_malloc(sizeof(*n->credentials));
		credentials_from_keyring(n->credentials, options->keyring);
	}
	n->keyring = &n->credentials->keyring;
	n->trust = &n->credentials->trust;
	must(n->keyring->count > 0);
}

static bool describe_join_failure(void *context, struct addr addr, char out[DISCOVERY_ERROR_MAX])
{
	const struct node *n = context;
	const enum connect_result result = links_join_failure(n->links, addr);

	if (result == CONNECT_OK)
		return false;
	snprintf(out, DISCOVERY_ERROR_MAX, "%s", hint_for_connect_error(result, addr).problem);
	return true;
}

enum err node_open(const struct node_options *options, struct node **out, char error[200])
{
	struct node *n = must_calloc(1, sizeof(*n));
	uint64_t boot = 0;

	n->config = options->config;
	n->identity = options->identity;
	init_credentials(n, options);
	n->cpu_count = options->cpu_count;
	n->machine_size = options->machine_size;
	n->uid = options->uid;
	n->is_agent = options->agent.is_automatic;
	n->is_dev = options->is_dev;
	n->https = options->https;
	n->https_directory.published = options->https_schedulers;
	n->host = options->host;
	n->now_us = options->now_us;
	n->wall_us = options->wall_us;
	n->effects = outbox_open();
	n->metrics = options->metrics ? options->metrics : &n->own_metrics;
	event_history_init(&n->history);
	n->info_cache = options->info_cache ? options->info_cache : node_info_cache_open();
	n->owns_info_cache = !options->info_cache;
	n->lifecycle.state = LIFECYCLE_NEW;
	n->lifecycle.wake_us = options->now_us;
	n->lifecycle.next_info_update_us = UINT64_MAX;
	n->lifecycle.self_restarted = options->self_restarted;
	n->lifecycle.has_failed_promotion = options->agent.has_failed_promotion;
	n->lifecycle.is_finishing = options->agent.is_finishing;
	n->lifecycle.exit_ends_jobs =
		options->is_container_main && options->config->keeper_socket[0] == '\0';

	enum err err = read_boot_number(options, &boot, &n->lifecycle.boot_file_len, error);
	if (!err)
		err = live_labels_init(n, options->disk, error);
	if (!err && (err = init_node_info(n, options,
					  next_boot_number(boot, derive_seed(options, 7)))) != OK)
		snprintf(error, 200,
			 "name, zone and labels are too long to gossip: %s; shorten them",
			 err_text(err));
	if (!err) {
		node_policy_init(n, options->disk);
		struct discovery_config discovery_config = discovery_configure(
			options->config,
			options->environment ? options->environment : empty_environment,
			n->identity->id, options->addr, derive_seed(options, 3));
		discovery_config.roles = role_of(options);
		enrolment_init(&n->enrolment, n, options->random);
		store_discovery_configure(&discovery_config, options->config, &n->enrolment.keyring,
					  options->environment ? options->environment
							       : empty_environment,
					  STORE_DISCOVERY_REGISTER);
		discovery_config.describe_failure = describe_join_failure;
		discovery_config.context = n;
		n->discovery = discovery_open(&discovery_config, options->now_us);
		open_view(n, options, VIEW_ALL);
		if (n->info.roles & ROLE_SCHEDULER)
			open_view(n, options, VIEW_SCHEDULERS);
		credential_manager_init(n, options->random);
		n->router = router_open(n->info.boot);
		err = open_transport(n, options, error);
	}
	if (!err)
		err = open_store(n, options, error);
	if (!err && n->views[VIEW_SCHEDULERS])
		open_director(n, options);
	if (!err && (n->info.roles & ROLE_WORKER))
		err = open_worker(n, options, error);
	if (err) {
		node_close(n);
		return err;
	}
	n->transfer = node_files_open(n, options, derive_seed(options, 40));
	*out = n;
	return OK;
}

void node_close(struct node *n)
{
	if (!n)
		return;
	transfer_close(n->transfer);
	worker_close(n->worker);
	director_close(n->director);
	store_close(n->store);
	links_close(n->links);
	seal_fini(&n->seal);
	enrolment_fini(&n->enrolment);
	for (enum view view = 0; view < VIEW_COUNT; view++)
		swim_close(n->views[view]);
	discovery_close(n->discovery);
	if (n->owns_info_cache)
		node_info_cache_close(n->info_cache);
	credential_manager_fini(n);
	router_close(n->router);
	udp_checks_fini(&n->udp_checks);
	buffer_fini(&n->leave_check.results);
	node_problems_fini(&n->problems);
	member_waiters_fini(&n->member_waiters);
	session_relay_fini(&n->session_relay);
	event_history_fini(&n->history);
	log_names_fini(&n->log_names);
	user_events_fini(&n->user_events);
	live_labels_fini(&n->labels);
	outbox_close(n->effects);
	if (n->owns_credentials) {
		credentials_wipe(n->credentials);
		free(n->credentials);
	}
	free(n->events);
	free(n->link_effects);
	free(n);
}
