/* A node in the foreground: its configuration, its keys, its address; then the host runs it. */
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

struct running {
	struct journal journal;
	struct config *config;
	/* what it was started with */
	const char *role;
	int argc;
	char **argv;
};

static void write_log(void *self, enum log_level level, uint64_t wall_us, const char *fields,
		      const char *text)
{
	struct running *r = self;

	journal_write(&r->journal, level, wall_us, fields, text);
}

static void name_host(struct config *c)
{
	if (!c->name[0] && gethostname(c->name, sizeof(c->name) - 1) != 0)
		snprintf(c->name, sizeof(c->name), "unnamed");
}

static bool reload(void *self, uint64_t wall_us)
{
	struct running *r = self;
	struct config *fresh = malloc(sizeof(*fresh));
	char why[CONFIG_WHY_MAX], text[2 * CONFIG_WHY_MAX + 64];
	enum log_level level = LOG_LEVEL_INFO;
	struct config_news news = {.changed = ""};

	must(fresh);
	/* It keeps the old file when it can not: nothing is lost, and the next entry says nothing else. */
	(void)!journal_reopen(&r->journal);
	if (settings_again(fresh, r->role, r->argc, r->argv, why)) {
		name_host(fresh);
		config_reload(r->config, fresh, &news);
		r->journal.most = (enum log_level)r->config->log_level;
		snprintf(text, sizeof(text), "reloaded: changed=\"%s\" needs_restart=\"%s\"",
			 news.changed, news.restart);
		if (news.restart[0])
			level = LOG_LEVEL_WARN;
	} else {
		snprintf(text, sizeof(text), "reload refused, nothing changed: %s", why);
		level = LOG_LEVEL_ERROR;
	}
	journal_write(&r->journal, level, wall_us, "", text);
	free(fresh);
	return news.changed[0] != '\0';
}

/* Keys stay out of core dumps and, where the limit allows it, out of swap. */
static void guard_secrets(struct keyring *ring, struct identity *me)
{
	(void)!prctl(PR_SET_DUMPABLE, 0);
	(void)!sodium_mlock(ring, sizeof(*ring));
	(void)!sodium_mlock(me, sizeof(*me));
}

/* What its keeper could only say into a log of its own. */
static int check_job_user(const char *name)
{
	const struct passwd *user = name[0] ? getpwnam(name) : NULL;

	if (name[0] && !user)
		return fail(EXIT_CONFIG, "job_user: there is no user `%s` here", name);
	if (user && user->pw_uid != geteuid() && geteuid() != 0)
		return fail(EXIT_CONFIG,
			    "job_user: jobs can run as `%s` only where the node runs as root",
			    name);
	return EXIT_GOOD;
}

static int find_root(const char *data, char root[PATH_MAX])
{
	const char *fix = "";

	if (directory_make(data, 0750) == OK && access(data, R_OK | W_OK | X_OK) == 0 &&
	    realpath(data, root))
		return EXIT_GOOD;
	if (errno == EACCES)
		fix = ": run as root or as user witan, or name another by --data_dir";
	else if (errno == EROFS)
		fix = ": mount it to be written";
	return fail(errno == EACCES ? EXIT_DENIED : EXIT_CONFIG,
		    "data_dir %s can not be used: %s%s", data, strerror(errno), fix);
}

static int run_node(struct running *r)
{
	struct config *c = r->config;
	char why[CONFIG_WHY_MAX] = "";
	char root[PATH_MAX], data[CONFIG_PATH_MAX + 1], socket[CONFIG_SOCKET_MAX + 1];
	struct keyring ring = {0};
	struct identity me = {0};
	struct addr addr;

	if (config_check(c, why) != OK)
		return fail(EXIT_CONFIG, "%s", why);
	if (check_job_user(c->job_user) != EXIT_GOOD)
		return EXIT_CONFIG;
	name_host(c);
	config_data_dir(c, data);
	config_socket(c, socket);
	int code = find_root(data, root);
	if (code != EXIT_GOOD)
		return code;
	delegation_repair();
	file_owner_adopt(root);
	guard_secrets(&ring, &me); /* after that: a change of ids resets the dumpable flag */
	code = keys_find_ring(c, root, &ring);
	if (code == EXIT_GOOD)
		code = address_choose(c, &addr);
	if (code == EXIT_GOOD)
		code = keys_own(root, &me);
	if (code != EXIT_GOOD)
		return code;
	if (journal_open(&r->journal, c->log, c->log_format == LOG_FORMAT_JSON,
			 (enum log_level)c->log_level, why) != OK)
		return fail(EXIT_CONFIG, "%s", why);

	struct host_start start = {
		.ops = &host_node,
		.config = c,
		.identity = &me,
		.keyring = &ring,
		.root = root,
		.socket = socket,
		.addr = addr,
		.roles = (uint8_t)c->role,
		.dev = addr_is_loopback(addr),
		.log_self = r,
		.log = write_log,
		.reload = reload,
	};
	while ((code = host_run(&start)) == EXIT_AGAIN)
		start.again = true;
	journal_close(&r->journal);
	keyring_wipe(&ring);
	sodium_memzero(&me, sizeof(me));
	return code;
}

static int node_here(const char *role, int argc, char **argv)
{
	static struct config c; /* tens of KiB: not for the stack */
	struct running r = {.config = &c, .role = role, .argc = argc, .argv = argv};
	char why[CONFIG_WHY_MAX];
	char **rest = NULL;
	int count = 0;
	int code = settings(&c, role, argc, argv, &rest, &count);

	if (code == EXIT_GOOD && count > 0) {
		if (rest[0][0] == '-') {
			config_unknown(rest[0], why);
			code = fail(EXIT_USAGE, "%s", why);
		} else {
			code = fail(EXIT_USAGE, "a node takes flags only, not `%s`", rest[0]);
		}
	}
	free(rest);
	return code == EXIT_GOOD ? run_node(&r) : code;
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
