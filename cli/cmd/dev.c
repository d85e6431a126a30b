/* `witan dev`: a cluster on the loopback interface.
 *
 * Each node is an ordinary agent process with its own ports. This process starts them, saves their
 * logs, echoes the important lines and stops them. Keepers and jobs outlive their agents, so it is
 * also a subreaper and kills them before it exits. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/base/agent_dir.h"
#include "cli/base/agent_socket.h"
#include "cli/base/clock.h"
#include "cli/base/files.h"
#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"
#include "cli/setup/dev_login.h"
#include "cli/setup/key_files.h"
#include "cli/setup/ports.h"
#include "core/base/limits.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "core/os/process.h"
#include "core/proto/rpc.h"
#include "sched/shared/proto/messages/keeper_start.h"
#include "sched/worker/os/procfs.h"

#define NODES_MAX         32u
#define FIRST_PORT        18081u
#define FIRST_PUBLIC_PORT 17080u /* leaves 8080 to an installed node */
#define LINK_RETRY_MS     200
#define SOCKET_WAIT_MS    5000
#define SOCKET_POLL_MS    10
#define STOP_TIMEOUT_MS   5000 /* from SIGTERM to SIGKILL */
#define REAP_TIMEOUT_MS   5000 /* for killing orphaned keepers and jobs */
#define ARGS_MAX          (SETTING_COUNT + 16u)
#define SELECTOR          "--private_ip_selector=127.0.0.1/32"

/* A node is started once. Its exit is reported, and it is not restarted. */
struct dev_node {
	char name[8];
	const char *role;
	uint16_t port;
	uint16_t public_port; /* 0 for none */
	pid_t pid;            /* 0 once it has exited */
	int stderr_fd;        /* pipe from the node; -1 after EOF */
	int log_fd;
	char line[LOG_LINE_MAX];
	size_t line_len;
};

struct dev_cluster {
	struct config *config;
	char program[PATH_MAX];
	char dir[PATH_MAX];
	char seeds[NODES_MAX * 24];
	struct dev_node nodes[NODES_MAX];
	uint32_t scheduler_count, worker_count, node_count;
	int signal_fd;
	int lock_fd;
	bool stopping;
};

/* --- options --- */

static int read_count(const char *name, const char *value, uint32_t min, uint32_t *out)
{
	if (text_to_u32(value, out) != OK || *out < min || *out > NODES_MAX / 2)
		return fail(EXIT_USAGE, "%s takes a number from %u to %u, not `%s`", name, min,
			    NODES_MAX / 2, value);
	return EXIT_OK;
}

static int set_schedulers(void *target, const char *value)
{
	struct dev_cluster *d = target;

	return read_count("--schedulers", value, 1, &d->scheduler_count);
}

static int set_workers(void *target, const char *value)
{
	struct dev_cluster *d = target;

	return read_count("--workers", value, 0, &d->worker_count);
}

/* --- files --- */

/* A data_dir from a configuration file is ignored: it belongs to an existing node. */
static int choose_directory(struct dev_cluster *d)
{
	const char *runtime = getenv("XDG_RUNTIME_DIR");
	char path[PATH_MAX];

	if (d->config->origin[SETTING_data_dir] >= ORIGIN_ENVIRONMENT)
		snprintf(path, sizeof(path), "%s", d->config->data_dir);
	else if (runtime && runtime[0] && access(runtime, W_OK) == 0)
		snprintf(path, sizeof(path), "%.4000s/witan-dev", runtime);
	else
		snprintf(path, sizeof(path), "witan-dev");
	if (directory_create(path, 0700) != OK || !realpath(path, d->dir))
		return fail(EXIT_CONFIG, "cannot create %s: %s", path, strerror(errno));
	if (strlen(d->dir) + strlen("/s32/socket") > CONFIG_SOCKET_MAX)
		return fail(EXIT_CONFIG,
			    "%s is too long for a socket path; choose a shorter --data_dir",
			    d->dir);
	d->lock_fd = open(d->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (d->lock_fd < 0 || flock(d->lock_fd, LOCK_EX | LOCK_NB) != 0)
		return fail(EXIT_CONFIG,
			    "%s is in use by another `witan dev`; stop that one, or choose another "
			    "--data_dir",
			    d->dir);
	return EXIT_OK;
}

static void build_path(const struct dev_cluster *d, const char *node, const char *file,
		       char out[PATH_MAX])
{
	int len =
		snprintf(out, PATH_MAX, "%s/%s%s%s", d->dir, node, *node && *file ? "/" : "", file);

	must(len > 0);
	must(len < PATH_MAX);
}

/* Write a configuration that points clients at the first node. The nodes override it with flags. */
static int write_config(const struct dev_cluster *d)
{
	char config[PATH_MAX], data[PATH_MAX], text[PATH_MAX + sizeof(d->seeds) + 512];

	build_path(d, "", "witan.conf", config);
	build_path(d, d->nodes[0].name, "", data);
	int len = snprintf(text, sizeof(text),
			   "# written by `witan dev`\n[node]\ndata_dir = %s\n"
			   "[network]\nprivate_ip_selector = 127.0.0.1/32\nprivate_port = %u\n"
			   "public_bind_to_any = no\n"
			   "[discovery]\ndiscovery = static\nseeds = %s\n",
			   data, d->nodes[0].port, d->seeds);
	must(len > 0);
	must((size_t)len < sizeof(text));
	if (file_write(config, bytes_str(text), 0640, (gid_t)-1) != OK)
		return fail(EXIT_CONFIG, "cannot write %s: %s", config, strerror(errno));
	return EXIT_OK;
}

/* The key is created only once, so reusing the directory resumes the same cluster. */
static int create_cluster(const struct dev_cluster *d)
{
	char keyring_path[PATH_MAX], founder_path[PATH_MAX];
	struct keyring keyring;
	uint8_t secret[32];
	int code = EXIT_OK;

	build_path(d, "", "keyring", keyring_path);
	build_path(d, d->nodes[0].name, FOUNDER_FILE, founder_path);
	if (!file_exists(keyring_path)) {
		randombytes_buf(secret, sizeof(secret));
		must_ok(keyring_init(&keyring, "dev", secret));
		sodium_memzero(secret, sizeof(secret));
		code = key_files_write_keyring(keyring_path, &keyring, getegid());
		keyring_wipe(&keyring);
	}
	if (code == EXIT_OK && !file_exists(founder_path) &&
	    file_write(founder_path, BYTES("this scheduler may bear the cluster's store, once\n"),
		       0640, (gid_t)-1) != OK)
		code = fail(EXIT_CONFIG, "cannot write %s: %s", founder_path, strerror(errno));
	return code == EXIT_OK ? write_config(d) : code;
}

static int prepare_nodes(struct dev_cluster *d)
{
	uint16_t port = FIRST_PORT;

	d->node_count = d->scheduler_count + d->worker_count;
	for (uint32_t i = 0; i < d->node_count; i++) {
		struct dev_node *node = &d->nodes[i];
		bool scheduler = i < d->scheduler_count;
		char path[PATH_MAX];

		*node = (struct dev_node){.stderr_fd = -1, .log_fd = -1};
		node->role = scheduler ? "scheduler" : "worker";
		snprintf(node->name, sizeof(node->name), "%c%u", scheduler ? 's' : 'w',
			 (unsigned)(scheduler ? i + 1 : i + 1 - d->scheduler_count) % 1000);
		port = ports_find_free(port);
		if (port == 0)
			return fail(EXIT_ERROR, "no ports are free on 127.0.0.1");
		node->port = port++;
		if (scheduler)
			text_append(d->seeds, sizeof(d->seeds), "%s127.0.0.1:%u",
				    d->seeds[0] ? "," : "", node->port);
		build_path(d, node->name, "", path);
		if (directory_create(path, 0700) != OK)
			return fail(EXIT_CONFIG, "cannot create %s: %s", path, strerror(errno));
		build_path(d, node->name, DEV_MARKER_FILE, path);
		if (file_write(path, BYTES("`witan dev` starts this node\n"), 0640, (gid_t)-1) !=
		    OK)
			return fail(EXIT_CONFIG, "cannot write %s: %s", path, strerror(errno));
		build_path(d, node->name, "log", path);
		node->log_fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0640);
		if (node->log_fd < 0)
			return fail(EXIT_CONFIG, "%s: %s", path, strerror(errno));
	}
	return EXIT_OK;
}

/* An explicit public_port goes to the first scheduler; 0 turns HTTPS off on all. */
static int choose_public_ports(struct dev_cluster *d)
{
	const bool is_explicit = d->config->origin[SETTING_public_port] >= ORIGIN_ENVIRONMENT;
	uint16_t port = FIRST_PUBLIC_PORT;

	if (is_explicit && d->config->public_port == 0)
		return EXIT_OK;
	if (is_explicit)
		d->nodes[0].public_port = (uint16_t)d->config->public_port;
	for (uint32_t i = is_explicit; i < d->scheduler_count; port++) {
		port = ports_find_free_tcp(port);
		if (port == 0)
			return fail(EXIT_ERROR, "no ports are free on 127.0.0.1");
		if (port != d->nodes[0].public_port)
			d->nodes[i++].public_port = port;
	}
	return EXIT_OK;
}

/* --- starting --- */

/* Whether a setting given to `witan dev` is passed on to the nodes. The others are per node. */
static bool is_inherited_setting(enum setting_id setting)
{
	return setting != SETTING_role && setting != SETTING_name && setting != SETTING_data_dir &&
	       setting != SETTING_config && setting != SETTING_private_ip_selector &&
	       setting != SETTING_private_port && setting != SETTING_discovery &&
	       setting != SETTING_seeds && setting != SETTING_log && setting != SETTING_socket &&
	       setting != SETTING_public_port && setting != SETTING_public_bind_to_any;
}

static char *format_flag(const char *name, const char *value)
{
	char *text = NULL;

	must(asprintf(&text, "--%s=%s", name, value) > 0);
	return text;
}

static void build_argv(const struct dev_cluster *d, const struct dev_node *node,
		       char *argv[ARGS_MAX])
{
	char path[PATH_MAX], number[16], value[4096];
	uint32_t count = 0;

	build_path(d, node->name, "", path);
	snprintf(number, sizeof(number), "%u", node->port);
	argv[count++] = strdup(d->program);
	argv[count++] = strdup(node->role);
	argv[count++] = format_flag("name", node->name);
	argv[count++] = format_flag("data_dir", path);
	argv[count++] = format_flag("private_port", number);
	snprintf(number, sizeof(number), "%u", node->public_port);
	argv[count++] = format_flag("public_port", number);
	argv[count++] = format_flag("public_bind_to_any", "no");
	argv[count++] = strdup(SELECTOR);
	argv[count++] = format_flag("discovery", "static");
	argv[count++] = format_flag("seeds", d->seeds);
	argv[count++] = format_flag("log", "stderr");
	snprintf(value, sizeof(value), "%s.conf", node->name);
	build_path(d, "", value, path); /* optional per-node configuration */
	if (!file_exists(path))
		build_path(d, "", "witan.conf", path);
	argv[count++] = format_flag("config", path);
	if (d->config->origin[SETTING_require_cpu_limit] < ORIGIN_ENVIRONMENT)
		/* A terminal has no delegated cgroup, so jobs with --cpu would never start. */
		argv[count++] = format_flag("require_cpu_limit", "no");
	for (enum setting_id setting = 0; setting < SETTING_COUNT; setting++)
		if (d->config->origin[setting] >= ORIGIN_ENVIRONMENT &&
		    is_inherited_setting(setting) &&
		    config_get(d->config, config_setting(setting)->name, value, sizeof(value)) ==
			    OK)
			argv[count++] = format_flag(config_setting(setting)->name, value);
	must(count < ARGS_MAX);
	argv[count] = NULL;
}

/* Runs in the child. */
static void exec_node(char *argv[ARGS_MAX], int log)
{
	int null_fd = open("/dev/null", O_RDWR);

	if (null_fd < 0 || dup2(null_fd, STDIN_FILENO) < 0 || dup2(log, STDOUT_FILENO) < 0 ||
	    dup2(log, STDERR_FILENO) < 0)
		_exit(127);
	/* These refer to a single node. */
	unsetenv("NOTIFY_SOCKET");
	unsetenv("WITAN_SOCKET");
	unsetenv("WITAN_CONFIG");
	execv(argv[0], argv);
	_exit(127);
}

static int node_start(struct dev_cluster *d, struct dev_node *node)
{
	char *argv[ARGS_MAX];
	int pipe_fds[2];

	build_argv(d, node, argv);
	if (pipe2(pipe_fds, O_CLOEXEC) != 0)
		return fail(EXIT_ERROR, "cannot create a pipe: %s", strerror(errno));
	/* Its own group keeps Ctrl-C away from the node, so that the parent controls the shutdown. */
	node->pid = process_fork((struct fork_options){
		.death_signal = SIGTERM, .group = PROCESS_OWN_GROUP, .unblocks_signals = true});
	if (node->pid == 0)
		exec_node(argv, pipe_fds[1]);
	close(pipe_fds[1]);
	node->stderr_fd = pipe_fds[0];
	for (char **arg = argv; *arg; arg++)
		free(*arg);
	if (node->pid > 0)
		return EXIT_OK;
	node->pid = 0;
	return fail(EXIT_ERROR, "cannot start %s: %s", node->name, strerror(errno));
}

/* A script may use the socket as soon as it has been printed. Gives up if the node exits. */
static void wait_for_socket(const struct dev_cluster *d)
{
	const int64_t deadline_ms = monotonic_ms() + SOCKET_WAIT_MS;
	struct pollfd hangup = {.fd = d->nodes[0].stderr_fd};
	char data_dir[PATH_MAX];

	build_path(d, d->nodes[0].name, "", data_dir);
	while (!agent_dir_is_running(data_dir) && monotonic_ms() < deadline_ms)
		if (poll(&hangup, 1, SOCKET_POLL_MS) > 0)
			return;
}

static void print_instructions(const struct dev_cluster *d)
{
	char socket[PATH_MAX], config[PATH_MAX];

	build_path(d, d->nodes[0].name, "socket", socket);
	build_path(d, "", "witan.conf", config);
	printf("%u scheduler%s and %u worker%s; logs and state in %s\n", d->scheduler_count,
	       d->scheduler_count == 1 ? "" : "s", d->worker_count, d->worker_count == 1 ? "" : "s",
	       d->dir);
	printf("talk to it from another terminal:\n%s"
	       "  export WITAN_SOCKET=%s\n"
	       "  export WITAN_CONFIG=%s\n"
	       "  witan members; witan run -- hostname\n"
	       "Press Ctrl-C to stop.\n",
	       getenv("WITAN_ADDRESS") ? "  unset WITAN_ADDRESS\n" : "", socket, config);
	fflush(stdout);
}

/* --- running --- */

/* Select the log lines to echo: director and membership changes, and problems. */
static bool is_notable(const char *line)
{
	static const char *const patterns[] = {"director is ", "Members {", "registered runner",
					       " error ",      "failed",    "cannot",
					       "refused"};

	for (size_t i = 0; i < sizeof(patterns) / sizeof(*patterns); i++)
		if (strstr(line, patterns[i]))
			return true;
	return false;
}

static void flush_line(struct dev_node *node)
{
	node->line[node->line_len] = '\0';
	if (is_notable(node->line))
		printf("%-4s%s\n", node->name, node->line);
	node->line_len = 0;
}

static void read_log(struct dev_node *node)
{
	char text[16384];
	ssize_t len = read(node->stderr_fd, text, sizeof(text));

	if (len < 0 && errno == EINTR)
		return;
	if (len <= 0) {
		close(node->stderr_fd);
		node->stderr_fd = -1;
		return;
	}
	(void)!write(node->log_fd, text, (size_t)len); /* keep running if the disk is full */
	for (ssize_t i = 0; i < len; i++) {
		if (text[i] == '\n')
			flush_line(node);
		else if (node->line_len + 1 < sizeof(node->line))
			node->line[node->line_len++] = text[i];
	}
	fflush(stdout);
}

static struct dev_node *find_node(struct dev_cluster *d, pid_t pid)
{
	for (uint32_t i = 0; i < d->node_count; i++)
		if (d->nodes[i].pid == pid)
			return &d->nodes[i];
	return NULL;
}

static void reap(struct dev_cluster *d)
{
	pid_t pid;
	int status;

	while ((pid = waitpid(-1, &status, WNOHANG)) > 0) {
		struct dev_node *node = find_node(d, pid);
		if (!node)
			continue; /* an adopted keeper or job */
		node->pid = 0;
		if (d->stopping)
			continue;
		if (WIFSIGNALED(status))
			printf("%-4sexited: signal %d (%s); not restarted; log %s/%s/log\n",
			       node->name, WTERMSIG(status), strsignal(WTERMSIG(status)), d->dir,
			       node->name);
		else
			printf("%-4sexited: code %d; not restarted; log %s/%s/log\n", node->name,
			       WEXITSTATUS(status), d->dir, node->name);
		fflush(stdout);
	}
}

static uint32_t running_count(const struct dev_cluster *d)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < d->node_count; i++)
		count += d->nodes[i].pid > 0;
	return count;
}

/* Handle log output and signals, waiting up to timeout_ms (-1 for no limit). Returns true if a stop
 * signal arrived. */
static bool poll_events(struct dev_cluster *d, int timeout_ms)
{
	struct pollfd fds[NODES_MAX + 1] = {{.fd = d->signal_fd, .events = POLLIN}};
	struct signalfd_siginfo info;
	bool stop_requested = false;

	for (uint32_t i = 0; i < d->node_count; i++)
		fds[i + 1] = (struct pollfd){.fd = d->nodes[i].stderr_fd, .events = POLLIN};
	if (poll(fds, d->node_count + 1, timeout_ms) <= 0)
		return false;
	for (uint32_t i = 0; i < d->node_count; i++)
		if (fds[i + 1].revents)
			read_log(&d->nodes[i]);
	while (read(d->signal_fd, &info, sizeof(info)) == sizeof(info))
		if (info.ssi_signo != SIGCHLD)
			stop_requested = true;
	reap(d);
	return stop_requested;
}

static void signal_all(const struct dev_cluster *d, int signal_number)
{
	for (uint32_t i = 0; i < d->node_count; i++)
		if (d->nodes[i].pid > 0)
			kill(d->nodes[i].pid, signal_number);
}

/* A keeper's stderr is its log. Unlike a pid file, that cannot be out of date. */
static bool is_keeper(const struct dev_cluster *d, pid_t pid)
{
	char path[PATH_MAX], name[16];
	struct stat output, log;

	snprintf(path, sizeof(path), "/proc/%d/fd/2", (int)pid);
	if (stat(path, &output) != 0 || !S_ISREG(output.st_mode))
		return false;
	for (uint32_t i = 0; i < NODES_MAX; i++) { /* an earlier run may have had more nodes */
		snprintf(name, sizeof(name), "%c%u", i % 2 ? 's' : 'w', i / 2 + 1);
		build_path(d, name, KEEPER_SOCKET ".log", path);
		if (lstat(path, &log) == 0 && log.st_dev == output.st_dev &&
		    log.st_ino == output.st_ino)
			return true;
	}
	return false;
}

/* The keepers of an earlier `witan dev` that was killed are not descendants of this one. */
static void kill_keepers_and_jobs(struct dev_cluster *d)
{
	struct procfs_snapshot processes;

	procfs_snapshot_init(&processes);
	for (uint32_t i = 0; i < processes.count; i++)
		if (is_keeper(d, processes.items[i].pid))
			processes.items[i].mark = d;
	procfs_spread_marks(&processes);
	for (uint32_t i = 0; i < processes.count; i++)
		if (processes.items[i].mark)
			kill(processes.items[i].pid, SIGKILL);
	procfs_snapshot_fini(&processes);
}

/* Send SIGKILL to all current children, and return their number. */
static uint32_t kill_children(void)
{
	struct procfs_snapshot processes;
	uint32_t count = 0;

	procfs_snapshot_init_adopted(&processes);
	for (uint32_t i = 0; i < processes.count; i++) {
		if (processes.items[i].parent != getpid())
			continue;
		kill(processes.items[i].pid, SIGKILL);
		count++;
	}
	procfs_snapshot_fini(&processes);
	return count;
}

/* Send the agents SIGTERM and then SIGKILL. Then kill orphans repeatedly, because each one's
 * children are reparented to this process. */
static void stop_cluster(struct dev_cluster *d)
{
	int64_t deadline_ms = monotonic_ms() + STOP_TIMEOUT_MS;

	d->stopping = true;
	printf("stopping\n");
	fflush(stdout);
	signal_all(d, SIGTERM);
	while (running_count(d) > 0 && monotonic_ms() < deadline_ms)
		if (poll_events(d, timeout_until(deadline_ms)))
			deadline_ms = monotonic_ms(); /* second signal: stop waiting */
	signal_all(d, SIGKILL);
	kill_keepers_and_jobs(d);
	deadline_ms = monotonic_ms() + REAP_TIMEOUT_MS;
	while (kill_children() > 0 && monotonic_ms() < deadline_ms)
		(void)poll_events(d, 20);
	reap(d);
}

static int open_signals(struct dev_cluster *d)
{
	static const int signals[] = {SIGINT, SIGTERM, SIGHUP, SIGCHLD};
	sigset_t set;

	sigemptyset(&set);
	for (size_t i = 0; i < sizeof(signals) / sizeof(*signals); i++)
		sigaddset(&set, signals[i]);
	sigprocmask(SIG_BLOCK, &set, NULL);
	d->signal_fd = signalfd(-1, &set, SFD_NONBLOCK | SFD_CLOEXEC);
	ssize_t len = readlink("/proc/self/exe", d->program, sizeof(d->program) - 1);
	if (d->signal_fd < 0 || len <= 0 || prctl(PR_SET_CHILD_SUBREAPER, 1) != 0)
		return fail(EXIT_ERROR, "cannot set up process supervision: %s", strerror(errno));
	d->program[len] = '\0';
	return EXIT_OK;
}

/* Run until a stop signal, and print the dashboard link as soon as the cluster can issue it. */
static int supervise(struct dev_cluster *d)
{
	bool link_pending = d->nodes[0].public_port != 0;
	int64_t retry_at_ms = 0;
	char socket[PATH_MAX];

	build_path(d, d->nodes[0].name, "socket", socket);
	while (running_count(d) > 0) {
		if (poll_events(d, link_pending ? LINK_RETRY_MS : -1))
			return EXIT_OK;
		if (link_pending && monotonic_ms() >= retry_at_ms) {
			link_pending = d->nodes[0].pid > 0 && !dev_login_print(socket);
			retry_at_ms = monotonic_ms() + LINK_RETRY_MS;
		}
	}
	return fail(EXIT_ERROR, "all nodes have exited");
}

static int run_cluster(struct dev_cluster *d)
{
	int code = open_signals(d);

	for (uint32_t i = 0; i < d->node_count && code == EXIT_OK; i++)
		code = node_start(d, &d->nodes[i]);
	if (code == EXIT_OK) {
		wait_for_socket(d);
		print_instructions(d);
		code = supervise(d);
	}
	stop_cluster(d);
	return code;
}

static int run_dev(struct command_context *ctx)
{
	static struct dev_cluster d; /* too large for the stack */
	char error[CONFIG_ERROR_MAX];

	if (config_check(ctx->config, error) != OK)
		return fail(EXIT_CONFIG, "%s", error);
	d.config = ctx->config;
	d.scheduler_count = 2;
	d.worker_count = 3;
	int code = options_apply(ctx->line, &d);
	if (code == EXIT_OK)
		code = choose_directory(&d);
	if (code == EXIT_OK)
		code = prepare_nodes(&d);
	if (code == EXIT_OK)
		code = choose_public_ports(&d);
	if (code == EXIT_OK)
		code = create_cluster(&d);
	if (code == EXIT_OK)
		code = run_cluster(&d);
	return code;
}

static const struct command_option options[] = {
	{.name = "--schedulers",
	 .value = "N",
	 .help = "Number of schedulers, from 1 to 16 (default: 2)",
	 .set = set_schedulers},
	{.name = "--workers",
	 .value = "N",
	 .help = "Number of workers, up to 16 (default: 3)",
	 .set = set_workers},
	{0},
};

const struct command dev_command = {
	.name = "dev",
	.summary = "Run a test cluster on this machine",
	.description =
		"Starts schedulers s1, s2, ... and workers w1, w2, ... on 127.0.0.1, stays in the "
		"foreground and prints how to connect, with a link that logs in to the dashboard. "
		"Ctrl-C stops the nodes and their jobs.\n"
		"State and logs are kept in --data_dir, by default witan-dev in $XDG_RUNTIME_DIR "
		"or else in the current directory. Settings other than names, paths and addresses "
		"are passed on to every node.",
	.options = {options},
	.examples = {"witan dev", "witan dev --schedulers 1 --workers 2 --slots=4"},
	.settings = SETTINGS_DEV,
	.run = run_dev,
};
