/* `witan start`, and its fixed-role forms `witan scheduler`, `worker` and `member`: load the keys,
 * select the private address and run the agent's event loop. */
#include "cli/cmd/start.h"

#include <errno.h>
#include <limits.h>
#include <pwd.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/base/agent_machine.h"
#include "cli/base/files.h"
#include "cli/base/settings.h"
#include "cli/base/shell_word.h"
#include "cli/client/clone_check.h"
#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"
#include "cli/doctor/node_settings.h"
#include "cli/setup/address_tracker.h"
#include "cli/setup/address_wait.h"
#include "cli/setup/background_agent.h"
#include "cli/setup/gpu_settings.h"
#include "cli/setup/key_files.h"
#include "cli/setup/network_search.h"
#include "cli/setup/node_starter.h"
#include "cli/setup/unattended.h"
#include "cli/setup/upgrade_check.h"
#include "core/base/must.h"
#include "core/os/clock.h"
#include "core/os/gpu_detect.h"
#include "core/proto/node_info.h"
#include "core/proto/rpc.h"
#include "net/os/log_queue.h"
#include "net/os/terminal_interrupt.h"
#include "net/uv/loop.h"
#include "net/uv/stream.h"
#include "sched/store/embedded/embedded.h"
#include "sched/worker/keeper/os/delegation.h"
#include "sched/worker/os/file_owner.h"

struct agent {
	struct log_queue *log;
	struct log_queue
		*terminal; /* repeats the warnings of `witan agent`, if `log` is elsewhere */
	struct address_tracker address;
	struct config *config;
	struct gpu_list *gpus;             /* detected at the start, or NULL */
	const struct command_context *ctx; /* a reload applies the same flags again */
	const struct start_options *start;
	struct held_ports held_ports;
	struct identity *identity;
	const struct loop_options *options;
	struct network_search search;
	struct unfinished_jobs interrupted_jobs; /* when Ctrl-C stopped the node */
};

static void write_log(void *context, enum log_level level, uint64_t wall_us, const char *fields,
		      const char *text)
{
	struct agent *agent = context;

	if (level <= (enum log_level)agent->config->log_level)
		log_queue_write(agent->log, level, wall_us, fields, text);
	if (agent->terminal && level <= LOG_LEVEL_WARN)
		log_queue_write(agent->terminal, level, wall_us, fields, text);
}

static int open_logs(struct agent *agent)
{
	const char *target = agent->config->log;
	const bool is_elsewhere = strcmp(target, "auto") != 0 && strcmp(target, "stderr") != 0;
	char error[CONFIG_ERROR_MAX] = "";

	agent->log = log_queue_open(target, agent->config->log_format == LOG_FORMAT_JSON, error);
	if (agent->log == NULL)
		return fail(EXIT_CONFIG, "%s", error);
	if (agent->start->agent.is_automatic && is_elsewhere && isatty(STDERR_FILENO))
		agent->terminal = log_queue_open("stderr", false, error);
	return EXIT_OK;
}

static void close_logs(struct agent *agent)
{
	if (agent->log)
		log_queue_close(agent->log, LOG_QUEUE_STALL_MS);
	if (agent->terminal)
		log_queue_close(agent->terminal, LOG_QUEUE_STALL_MS);
	agent->log = agent->terminal = NULL;
}

static void set_default_name(struct config *config)
{
	if (!config->name[0] && gethostname(config->name, sizeof(config->name) - 1) != 0)
		snprintf(config->name, sizeof(config->name), "unnamed");
}

static void offer_gpus(struct agent *agent, struct config *config)
{
	const struct gpu_note note = gpu_settings_note(agent->gpus, config);
	const char *problem = NULL;

	if (note.text[0])
		write_log(agent, note.is_warning ? LOG_LEVEL_WARN : LOG_LEVEL_INFO, clock_wall_us(),
			  "", note.text);
	if (!gpu_settings_apply(agent->gpus, config))
		problem = "the GPUs do not fit into the settings `resources` and `labels`";
	else if (!agent->gpus && resource_offer_detects_gpus(config->resources))
		problem = "no usable GPU was detected when the node started; if it has one, "
			  "restart it";
	if (problem)
		write_log(agent, LOG_LEVEL_WARN, clock_wall_us(), "", problem);
}

/* User witan could not enter the data directory of `witan agent` or `witan dev`. The origin stays the
 * default, because a job_user that an admin has set turns isolation off. */
static void set_default_job_user(const struct agent *agent, struct config *config)
{
	if (geteuid() == 0 && config->origin[SETTING_job_user] == ORIGIN_DEFAULT &&
	    (agent->start->agent.is_automatic || node_starter_find(config) == STARTER_DEV))
		snprintf(config->job_user, sizeof(config->job_user), "root");
}

static void configure(const struct agent *agent, struct config *config)
{
	if (agent->start->configure)
		agent->start->configure(agent->start->context, config);
	set_default_job_user(agent, config);
}

static bool reload(void *context, uint64_t wall_us)
{
	struct agent *agent = context;
	struct config *loaded = must_malloc(sizeof(*loaded));
	char error[CONFIG_ERROR_MAX], text[2 * CONFIG_ERROR_MAX + 64];
	enum log_level level = LOG_LEVEL_INFO;
	struct config_changes changes = {.applied = ""};

	/* For log rotation. On failure, logging continues to the old file. */
	log_queue_reopen(agent->log);
	const bool is_valid = settings_reload(loaded, agent->ctx->line->root, agent->ctx->argc,
					      agent->ctx->argv, error);

	if (is_valid) {
		configure(agent, loaded);
		if (agent->start->agent.is_automatic) /* the node changes it by itself */
			loaded->role = agent->config->role;
		set_default_name(loaded);
		unattended_default_seeds(loaded);
		offer_gpus(agent, loaded);
		config_reload(agent->config, loaded, &changes);
		snprintf(text, sizeof(text), "reloaded: changed=\"%s\" needs_restart=\"%s\"",
			 changes.applied, changes.need_restart);
		if (changes.need_restart[0])
			level = LOG_LEVEL_WARN;
	} else {
		snprintf(text, sizeof(text), "reload refused, nothing changed: %s", error);
		level = LOG_LEVEL_ERROR;
	}
	write_log(agent, level, wall_us, "", text);
	free(loaded);
	return is_valid; /* even without a change, the health check runs again */
}

static bool check_config(void *context, char error[CONFIG_ERROR_MAX])
{
	const struct command_context *ctx = ((const struct agent *)context)->ctx;
	struct config *loaded = must_malloc(sizeof(*loaded));
	const bool is_valid = settings_reload(loaded, ctx->line->root, ctx->argc, ctx->argv, error);

	free(loaded);
	return is_valid;
}

/* Keep keys out of core dumps and, if RLIMIT_MEMLOCK allows, out of swap. */
static void protect_secrets(struct credentials *credentials, struct identity *identity)
{
	key_files_forbid_core_dumps();
	/* The bundle is large, and public. */
	(void)!sodium_mlock(credentials, offsetof(struct credentials, bundle));
	(void)!sodium_mlock(identity, sizeof(*identity));
}

static void warn_file_mode(void *context, const char *problem, const char *fix)
{
	char text[LOG_LINE_MAX];

	snprintf(text, sizeof(text), "%s; run: %s", problem, fix);
	write_log(context, LOG_LEVEL_WARN, clock_wall_us(), "", text);
}

/* A scheduler's credentials may be copied to a new scheduler, as in a restore. They include the CA,
 * so that node issues its own certificate. */
static int check_certificate(const struct loop_options *options)
{
	struct credentials *credentials = options->credentials;
	struct certificate *certificate = &credentials->trust.certificate;
	const uint8_t *key = options->identity->public_key;
	const char *role = node_role_name(options->roles);

	if (!trust_has_ca(&credentials->trust))
		return EXIT_OK;
	if (!trust_grants_roles(certificate, options->roles))
		return fail(EXIT_CONFIG,
			    "this node has a %s's certificate; to make it a %s, run "
			    "`witan join --role %s` with an invite for that role",
			    node_role_name(certificate->roles), role, role);
	if (!options->agent.is_spare &&
	    key_files_refuse_demotion(credentials, options->roles, options->root) != EXIT_OK)
		return EXIT_CONFIG;
	if (memcmp(certificate->key, key, sizeof(certificate->key)) == 0)
		return EXIT_OK;
	if (!credentials_has_ca_secret(credentials))
		return fail(EXIT_CONFIG,
			    "%s/" CREDENTIALS_FILE
			    " belongs to another node; remove it, and join with an invite",
			    options->root);
	memcpy(certificate->key, key, sizeof(certificate->key));
	credentials_derive(credentials);
	return key_files_write_credentials(options->root, credentials);
}

/* Fail at startup; the keeper could report this only in its own log. */
static int check_job_user(const char *name)
{
	const struct passwd *user = name[0] ? getpwnam(name) : NULL;

	if (name[0] && !user)
		return fail(EXIT_CONFIG, "job_user: user `%s` does not exist", name);
	if (user && user->pw_uid != geteuid() && geteuid() != 0)
		return fail(EXIT_CONFIG,
			    "job_user: jobs can run as `%s` only if the node runs as root", name);
	return EXIT_OK;
}

static int prepare_data_dir(const char *data_dir, char root[PATH_MAX])
{
	const char *hint = "";

	if (directory_create(data_dir, 0750) == OK && access(data_dir, R_OK | W_OK | X_OK) == 0 &&
	    realpath(data_dir, root))
		return EXIT_OK;
	if (errno == EACCES)
		hint = "; run as root or as user witan, or choose another --data_dir. `witan "
		       "agent` needs neither";
	else if (errno == EROFS)
		hint = "; mount it read-write";
	return fail(errno == EACCES ? EXIT_DENIED : EXIT_CONFIG, "cannot use data_dir %s: %s%s",
		    data_dir, strerror(errno), hint);
}

static bool has_file(const char *root, const char *name)
{
	char path[PATH_MAX + NAME_MAX];

	snprintf(path, sizeof(path), "%s/%s", root, name);
	return file_exists(path);
}

/* The cluster would keep waiting for the vote and the jobs of the node's former role. */
static int check_member_data_dir(const struct config *config, const char *root)
{
	if (config->role == ROLE_MEMBER && (has_file(root, "store") || has_file(root, "spool")))
		return fail(EXIT_CONFIG,
			    "%s belongs to a worker or scheduler; run `witan node leave` in "
			    "that role, and give the member-only node another data_dir",
			    root);
	return EXIT_OK;
}

static int check_spare_store(const struct loop_options *options)
{
	if (options->agent.is_called_up && options->config->store != CONFIG_STORE_EMBEDDED)
		return fail(EXIT_CONFIG,
			    "this scheduler is a spare, which cannot use an external store; run "
			    "`witan join --role scheduler` here, with a new invite");
	return EXIT_OK;
}

static bool check_address(void *context, uint32_t missing_s)
{
	struct agent *agent = context;

	return address_tracker_check(&agent->address, agent->config, missing_s);
}

static bool search_networks(void *context, bool has_joined)
{
	struct agent *agent = context;
	char text[64];

	if (has_joined) {
		network_search_end(&agent->search);
		return false;
	}
	if (!network_search_poll(&agent->search, agent->config, agent->options->keyring,
				 agent->options->identity->id, &agent->address.current))
		return false;
	snprintf(text, sizeof(text), "heard the cluster on another network: interface=%s",
		 agent->address.current.name);
	write_log(agent, LOG_LEVEL_INFO, clock_wall_us(), "", text);
	return true;
}

static void record_interruption(void *context, struct unfinished_jobs jobs)
{
	((struct agent *)context)->interrupted_jobs = jobs;
}

static void record_settings(void *context, const char *root)
{
	const struct agent *agent = context;

	node_settings_record(agent->config, root);
	if (agent->start->agent.is_automatic)
		agent_machine_record(root, agent->address.current.name);
}

/* A promoted node starts as a scheduler while it still has WORKER_MARKER_FILE. */
static void set_role(struct agent *agent, struct loop_options *options, bool is_promoted)
{
	struct config *config = agent->config;

	if (options->agent.is_spare)
		options->agent.is_called_up =
			is_promoted || !has_file(options->root, WORKER_MARKER_FILE);
	else if (is_promoted)
		config->role = ROLE_SCHEDULER;
	options->roles = options->agent.is_called_up ? ROLE_SCHEDULER : (uint8_t)config->role;
	options->serve_https = (options->roles & ROLE_SCHEDULER) != 0;
}

/* A promoted node that cannot start, as when a scheduler's port is taken, goes on as a worker.
 * Returns whether it does. */
static bool undo_promotion(struct agent *agent, struct loop_options *options, int code)
{
	if (code != EXIT_ERROR && code != EXIT_CONFIG)
		return false;
	configure(agent, agent->config);
	set_role(agent, options, false);
	if (options->roles != ROLE_WORKER)
		return false;
	options->agent.has_failed_promotion = true;
	write_log(agent, LOG_LEVEL_WARN, clock_wall_us(), "",
		  "cannot run as a scheduler; staying a worker until this node is restarted");
	return true;
}

static int run_with_restarts(struct agent *agent, struct loop_options *options)
{
	char text[2 * ADDR_TEXT_LEN + 64];
	bool is_promoted = false;

	options->held_ports = &agent->held_ports;
	for (;;) {
		options->addr = agent->address.current.addr;
		if (!clone_check_passes(options))
			return EXIT_CONFIG;
		const int code = loop_run(options);

		if (!exit_code_restarts(code) &&
		    !(is_promoted && undo_promotion(agent, options, code)))
			return code;
		is_promoted = code == EXIT_PROMOTED;
		configure(agent, agent->config);
		set_role(agent, options, is_promoted);
		options->self_restarted = addr_equal(options->addr, agent->address.current.addr);
		if (options->self_restarted)
			continue;
		held_ports_close(&agent->held_ports); /* the check for a clone asks that address */
		snprintf(text, sizeof(text),
			 "the private address changed; restarting: from=%s to=%s",
			 addr_ip_text(options->addr).s,
			 addr_ip_text(agent->address.current.addr).s);
		write_log(agent, LOG_LEVEL_WARN, clock_wall_us(), "", text);
	}
}

/* Both processes return: the first with `code`, and the one in the background once it has stopped. */
static int finish_in_background(struct agent *agent, struct loop_options *options, int code)
{
	char flags[sizeof(struct shell_word) + 16] = "";

	if (agent->start->has_own_data_dir)
		snprintf(flags, sizeof(flags), " --data_dir=%s", shell_word(options->root).s);
	network_search_end(&agent->search);
	close_logs(agent);
	if (!background_agent_fork(agent->config, options->root, agent->interrupted_jobs, flags))
		return code;
	protect_secrets(options->credentials, agent->identity); /* memory locks are not inherited */
	options->agent.is_finishing = true;
	code = open_logs(agent);
	if (code != EXIT_OK)
		return code;
	options->log_queue = agent->log;
	options->on_interrupted = NULL;
	configure(agent, agent->config);
	set_role(agent, options, false);
	return run_with_restarts(agent, options);
}

/* Call after every check that can precede the replacement, so that a mistyped command abandons no job. */
static int run_as_agent(struct agent *agent, struct loop_options *options)
{
	const bool takes_over = background_agent_runs(options->root);

	terminal_interrupt_defer();
	int code = background_agent_replace(options->root, options->socket);

	if (code != EXIT_OK)
		return code;
	options->search_networks = search_networks;
	options->on_interrupted = record_interruption;
	code = run_with_restarts(agent, options);
	if (takes_over && (code == EXIT_ERROR || code == EXIT_CONFIG))
		write_log(agent, LOG_LEVEL_WARN, clock_wall_us(), "",
			  "the agent in the background has stopped; correct this and start `witan "
			  "agent` again, or its jobs count as lost");
	if (unfinished_jobs_count(agent->interrupted_jobs) == 0)
		return code;
	return finish_in_background(agent, options, code);
}

static int check_upgrade(struct agent *agent, const struct loop_options *options)
{
	const struct upgrade_query query = {.keyring = options->keyring,
					    .self = options->identity->id,
					    .from = agent->address.current.addr};
	char reason[UPGRADE_REASON_MAX], text[UPGRADE_REASON_MAX + 200];

	if (upgrade_check_start(&query, options->root, reason))
		return EXIT_OK;
	snprintf(text, sizeof(text),
		 "not starting: %s. Nothing was changed here: start the earlier release again "
		 "soon, so that "
		 "this node's jobs keep their lease",
		 reason);
	write_log(agent, LOG_LEVEL_ERROR, clock_wall_us(), "", text);
	return EXIT_CONFIG;
}

static int enrol_and_run(struct agent *agent, struct loop_options *options, bool must_enrol)
{
	int code = EXIT_OK;

	loop_ignore_signals();
	if (must_enrol)
		code = unattended_enrol(agent->config, options->root, options->identity,
					agent->address.current.addr, agent->log);
	if (must_enrol && code == EXIT_OK)
		code = key_files_load_credentials_or_report(agent->config, options->root,
							    options->credentials);
	if (code == EXIT_OK)
		code = check_upgrade(agent, options);
	if (code == EXIT_OK)
		code = check_certificate(options);
	if (code != EXIT_OK)
		return code;
	unattended_default_seeds(agent->config);
	key_files_check_modes(agent->config, options->root, warn_file_mode, agent);
	return options->agent.is_automatic ? run_as_agent(agent, options)
					   : run_with_restarts(agent, options);
}

int start_node(struct command_context *ctx, const struct start_options *start)
{
	struct config *config = ctx->config;
	struct agent agent = {.config = config, .ctx = ctx, .start = start};
	char error[CONFIG_ERROR_MAX] = "";
	char root[PATH_MAX], data_dir[CONFIG_PATH_MAX + 1], socket[CONFIG_SOCKET_MAX + 1];
	static struct credentials credentials; /* large, and mostly untouched */
	struct identity identity = {0};

	if (config_check(config, error) != OK)
		return fail(EXIT_CONFIG, "%s", error);
	set_default_job_user(&agent, config);
	if (config->role != ROLE_MEMBER && check_job_user(config->job_user) != EXIT_OK)
		return EXIT_CONFIG;
	set_default_name(config);
	config_data_dir(config, data_dir);
	config_socket(config, socket);
	int code = prepare_data_dir(data_dir, root);
	if (code == EXIT_OK)
		code = check_member_data_dir(config, root);
	if (code != EXIT_OK)
		return code;
	delegation_repair();
	file_owner_adopt(root);
	/* Must follow file_owner_adopt(): changing ids resets the dumpable flag. */
	protect_secrets(&credentials, &identity);
	const bool must_enrol = config->invite_file[0] && !key_files_has_credentials(root);

	if (!must_enrol)
		code = key_files_load_credentials_or_report(config, root, &credentials);
	if (code == EXIT_OK)
		code = key_files_load_identity(root, &identity);
	if (code == EXIT_OK)
		code = open_logs(&agent);
	if (code != EXIT_OK)
		return code;
	agent.gpus = gpu_settings_detect(config);
	if (agent.gpus && gpu_detect_omits_some())
		write_log(&agent, LOG_LEVEL_WARN, clock_wall_us(), "", GPUS_OMITTED_MESSAGE);
	offer_gpus(&agent, config);

	struct loop_options options = {
		.ops = &loop_node_ops,
		.config = config,
		.gpus = agent.gpus,
		.identity = &identity,
		.credentials = &credentials,
		.keyring = &credentials.keyring,
		.root = root,
		.socket = socket,
		.agent = start->agent,
		.is_dev = node_starter_find(config) == STARTER_DEV,
		.log_context = &agent,
		.on_locked = record_settings,
		.log = write_log,
		.reload = reload,
		.check_address = check_address,
		.check_config = check_config,
		.log_queue = agent.log,
	};
	agent.identity = &identity;
	agent.options = &options;
	options.agent.is_spare = !start->agent.is_automatic && config->role == ROLE_WORKER &&
				 has_file(root, SPARE_FILE);
	set_role(&agent, &options, false);
	code = check_spare_store(&options);
	if (code == EXIT_OK && address_wait(config, agent.log, &agent.address.current, &code))
		code = enrol_and_run(&agent, &options, must_enrol);
	close_logs(&agent);
	network_search_end(&agent.search);
	address_tracker_fini(&agent.address);
	free(agent.gpus);
	credentials_wipe(&credentials);
	sodium_memzero(&identity, sizeof(identity));
	if (options.agent.is_finishing) /* see background_agent_fork() */
		_exit(code);
	return code;
}

static int run_start(struct command_context *ctx)
{
	return start_node(ctx, &(struct start_options){0});
}

const struct command scheduler_command = {
	.name = "scheduler",
	.alias = "server",
	.summary = "Run a scheduler in the foreground",
	.description = "A scheduler replicates the cluster state and can become the director. The "
		       "machine needs the cluster key from `witan init` or `witan join`.",
	.examples = {"sudo witan scheduler --seeds=10.0.0.1,10.0.0.2"},
	.role = "scheduler",
	.run = run_start,
	.settings = SETTINGS_NODE,
	.lists_settings = true,
};

const struct command worker_command = {
	.name = "worker",
	.alias = "runner",
	.summary = "Run a worker in the foreground",
	.description = "A worker runs the jobs that the director assigns to it. The machine needs "
		       "the cluster key from `witan join`, or an invite_file.",
	.examples = {"sudo witan worker --seeds=10.0.0.1 --slots=4 --labels=disk=ssd"},
	.role = "worker",
	.run = run_start,
	.settings = SETTINGS_NODE,
	.lists_settings = true,
};

const struct command member_command = {
	.name = "member",
	.summary = "Run a member-only node in the foreground",
	.description =
		"A member-only node takes part in gossip, events and queries. It runs no jobs "
		"and never votes. The machine needs the cluster key from `witan join`, or an "
		"invite_file.",
	.examples = {"sudo witan member --seeds=10.0.0.1 --labels=service=web"},
	.role = "member",
	.run = run_start,
	.settings = SETTINGS_NODE,
	.lists_settings = true,
};

const struct command start_command = {
	.name = "start",
	.summary = "Run a node in the foreground, in its configured role",
	.examples = {"sudo witan start --log_level=debug"},
	.run = run_start,
	.settings = SETTINGS_NODE,
	.lists_settings = true,
};
