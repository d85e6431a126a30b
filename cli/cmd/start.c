/* `witan start`, and its fixed-role forms `witan scheduler` and `witan worker`: load the keys,
 * select the private address and run the agent's event loop. */
#include <errno.h>
#include <limits.h>
#include <pwd.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/base/command.h"
#include "cli/base/files.h"
#include "cli/setup/address.h"
#include "cli/setup/key_files.h"
#include "core/base/must.h"
#include "core/proto/node_info.h"
#include "core/proto/rpc.h"
#include "net/os/log_output.h"
#include "net/uv/loop.h"
#include "sched/keeper/os/daemon.h"
#include "sched/keeper/os/delegation.h"
#include "sched/keeper/os/file_owner.h"

struct agent {
	struct log_output log;
	struct config *config;
	/* what it was started with */
	const char *role;
	int argc;
	char **argv;
};

static void write_log(void *context, enum log_level level, uint64_t wall_us, const char *fields,
		      const char *text)
{
	struct agent *agent = context;

	log_output_write(&agent->log, level, wall_us, fields, text);
}

static void set_default_name(struct config *config)
{
	if (!config->name[0] && gethostname(config->name, sizeof(config->name) - 1) != 0)
		snprintf(config->name, sizeof(config->name), "unnamed");
}

static bool reload(void *context, uint64_t wall_us)
{
	struct agent *agent = context;
	struct config *loaded = malloc(sizeof(*loaded));
	char error[CONFIG_ERROR_MAX], text[2 * CONFIG_ERROR_MAX + 64];
	enum log_level level = LOG_LEVEL_INFO;
	struct config_changes changes = {.applied = ""};

	must(loaded);
	/* For log rotation. On failure, logging continues to the old file. */
	(void)!log_output_reopen(&agent->log);
	if (settings_again(loaded, agent->role, agent->argc, agent->argv, error)) {
		set_default_name(loaded);
		config_reload(agent->config, loaded, &changes);
		agent->log.max_level = (enum log_level)agent->config->log_level;
		snprintf(text, sizeof(text), "reloaded: changed=\"%s\" needs_restart=\"%s\"",
			 changes.applied, changes.need_restart);
		if (changes.need_restart[0])
			level = LOG_LEVEL_WARN;
	} else {
		snprintf(text, sizeof(text), "reload refused, nothing changed: %s", error);
		level = LOG_LEVEL_ERROR;
	}
	log_output_write(&agent->log, level, wall_us, "", text);
	free(loaded);
	return changes.applied[0] != '\0';
}

/* Keep keys out of core dumps and, if RLIMIT_MEMLOCK allows, out of swap. */
static void protect_secrets(struct keyring *keyring, struct identity *identity)
{
	(void)!prctl(PR_SET_DUMPABLE, 0);
	(void)!sodium_mlock(keyring, sizeof(*keyring));
	(void)!sodium_mlock(identity, sizeof(*identity));
}

/* Fail at startup; the keeper could report this only in its own log. */
static int check_job_user(const char *name)
{
	const struct passwd *user = name[0] ? getpwnam(name) : NULL;

	if (name[0] && !user)
		return fail(EXIT_CONFIG, "job_user: there is no user `%s` here", name);
	if (user && user->pw_uid != geteuid() && geteuid() != 0)
		return fail(EXIT_CONFIG,
			    "job_user: jobs can run as `%s` only where the node runs as root",
			    name);
	return EXIT_OK;
}

static int prepare_data_dir(const char *data_dir, char root[PATH_MAX])
{
	const char *hint = "";

	if (directory_create(data_dir, 0750) == OK && access(data_dir, R_OK | W_OK | X_OK) == 0 &&
	    realpath(data_dir, root))
		return EXIT_OK;
	if (errno == EACCES)
		hint = ": run as root or as user witan, or name another by --data_dir";
	else if (errno == EROFS)
		hint = ": mount it to be written";
	return fail(errno == EACCES ? EXIT_DENIED : EXIT_CONFIG,
		    "data_dir %s can not be used: %s%s", data_dir, strerror(errno), hint);
}

static int run_node(struct agent *agent)
{
	struct config *config = agent->config;
	char error[CONFIG_ERROR_MAX] = "";
	char root[PATH_MAX], data_dir[CONFIG_PATH_MAX + 1], socket[CONFIG_SOCKET_MAX + 1];
	struct keyring keyring = {0};
	struct identity identity = {0};
	struct addr addr;

	if (config_check(config, error) != OK)
		return fail(EXIT_CONFIG, "%s", error);
	if (check_job_user(config->job_user) != EXIT_OK)
		return EXIT_CONFIG;
	set_default_name(config);
	config_data_dir(config, data_dir);
	config_socket(config, socket);
	int code = prepare_data_dir(data_dir, root);
	if (code != EXIT_OK)
		return code;
	delegation_repair();
	file_owner_adopt(root);
	/* Must follow file_owner_adopt(): changing ids resets the dumpable flag. */
	protect_secrets(&keyring, &identity);
	code = key_files_load_keyring_or_report(config, root, &keyring);
	if (code == EXIT_OK)
		code = address_select_or_report(config, &addr);
	if (code == EXIT_OK)
		code = key_files_load_identity(root, &identity);
	if (code != EXIT_OK)
		return code;
	if (log_output_open(&agent->log, config->log, config->log_format == LOG_FORMAT_JSON,
			    (enum log_level)config->log_level, error) != OK)
		return fail(EXIT_CONFIG, "%s", error);

	struct loop_options start = {
		.ops = &loop_node_ops,
		.config = config,
		.identity = &identity,
		.keyring = &keyring,
		.root = root,
		.socket = socket,
		.addr = addr,
		.roles = (uint8_t)config->role,
		.dev = addr_is_loopback(addr),
		.log_context = agent,
		.log = write_log,
		.reload = reload,
	};
	while ((code = loop_run(&start)) == EXIT_RESTART)
		start.self_restarted = true;
	log_output_close(&agent->log);
	keyring_wipe(&keyring);
	sodium_memzero(&identity, sizeof(identity));
	return code;
}

static int node_here(const char *role, int argc, char **argv)
{
	static struct config config; /* tens of KiB: not for the stack */
	struct agent agent = {.config = &config, .role = role, .argc = argc, .argv = argv};
	char error[CONFIG_ERROR_MAX];
	char **rest = NULL;
	int count = 0;
	int code = settings_load(&config, role, argc, argv, &rest, &count);

	if (code == EXIT_OK && count > 0) {
		if (rest[0][0] == '-') {
			config_error_unknown_flag(rest[0], error);
			code = fail(EXIT_USAGE, "%s", error);
		} else {
			code = fail(EXIT_USAGE, "a node takes flags only, not `%s`", rest[0]);
		}
	}
	free(rest);
	return code == EXIT_OK ? run_node(&agent) : code;
}

int scheduler_command(int argc, char **argv)
{
	return node_here("scheduler", argc, argv);
}

int worker_command(int argc, char **argv)
{
	return node_here("worker", argc, argv);
}

int start_command(int argc, char **argv)
{
	return node_here(NULL, argc, argv);
}

int keeper_command(int argc, char **argv)
{
	/* It counts from its own name, as a program does. */
	return keeper_main(argc + 1, argv - 1);
}
