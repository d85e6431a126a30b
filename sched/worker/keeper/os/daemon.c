/* The keeper process: startup, and the poll loop that drives the keeper core. */
#include "sched/worker/keeper/os/daemon.h"
#include "sched/worker/spawn/device_filter.h"

#include <errno.h>
#include <fcntl.h>
#include <getopt.h>
#include <libgen.h>
#include <poll.h>
#include <pwd.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

#include "core/base/limits.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/machine/outbox.h"
#include "core/os/accept.h"
#include "core/os/clock.h"
#include "core/os/fd.h"
#include "core/os/linux_compat.h"
#include "core/os/process.h"
#include "sched/shared/proto/messages/keeper_protocol.h"
#include "sched/shared/proto/messages/keeper_rlimits.h"
#include "sched/shared/proto/messages/keeper_start.h"
#include "sched/worker/keeper/keeper.h"
#include "sched/worker/keeper/os/children.h"
#include "sched/worker/keeper/os/delegation.h"
#include "sched/worker/keeper/os/guard_setup.h"
#include "sched/worker/keeper/os/keeper_lock.h"
#include "sched/worker/keeper/os/reaper_start.h"
#include "sched/worker/keeper/os/resident_code.h"
#include "sched/worker/keeper/os/self_test_run.h"
#include "sched/worker/keeper/os/service.h"
#include "sched/worker/keeper/os/socket.h"
#include "sched/worker/os/file_owner.h"
#include "sched/worker/os/job_user.h"
#include "sched/worker/spawn/endpoint_filter.h"
#include "sched/worker/spawn/rlimits.h"

/* An agent with this many unread bytes is disconnected. It then reconnects. */
#define SEND_BUFFER_MAX (4u << 20)
#define READ_MAX        (64u << 10) /* bytes per read */
/* SPAWNED is delayed this long, so that a short job's EXITED can share the write. */
#define COALESCE_MS 2
/* For the jobs of a keeper without a unit. It is safe for select(), and a job may raise it. */
#define DEFAULT_OPEN_FILES 1024u

struct options {
	const char *socket;
	const char *node;
	const char *cgroup;
	const char *user;
	const char *unit_error;
	int listen_fd; /* -1: create the listener */
	char data_dir[KEEPER_TEXT_MAX];
	struct job_namespace job_namespace;
	char *private_paths[KEEPER_PRIVATE_PATHS_MAX + 1]; /* ends with NULL */
};

struct keeper_daemon {
	struct keeper *keeper;
	struct children *children;
	struct launcher_client *launcher;
	struct outbox *outbox;
	const char *socket;
	const char *slots_dir; /* the parent of the jobs' cgroups, or "" */
	ino_t socket_inode;
	int listen_fd;
	int activation_fd; /* -1: not started by systemd */
	int agent_fd;      /* -1: no agent is connected */
	int signal_fd;
	int timer_fd;
	uint64_t timer_due_us; /* as last set; 0 before that, and once it has expired */
	struct buffer in;
	struct buffer out;
	struct keeper_status sent_status; /* to this agent; zero before the first */
	bool coalescing; /* `out` holds only messages that may wait for COALESCE_MS */
	bool awaits_first_message;
	bool exiting;
};

static struct event make_event(enum event_kind kind)
{
	return (struct event){.kind = kind, .now_us = clock_now_us(), .wall_us = clock_wall_us()};
}

/* --- Effects --- */

static void log_line(enum log_level level, const char *text)
{
	fprintf(stderr, "witan keeper: %s: %s\n", log_level_name(level), text);
}

static void queue_message(struct keeper_daemon *d, struct bytes message, bool may_coalesce)
{
	if (d->agent_fd < 0)
		return;
	d->coalescing = may_coalesce && (d->coalescing || d->out.len == 0);
	if (keeper_frame_encode(message, &d->out) != OK)
		shutdown(d->agent_fd, SHUT_RDWR); /* the agent is not reading */
}

static void signal_child(struct keeper_daemon *d, int32_t pid, int signal)
{
	if (signal == SIGTERM && children_command_has_ended(d->children, pid) &&
	    keeper_let_save(d->keeper, pid))
		return;
	children_kill(d->children, pid, signal);
}

static void execute_effects(struct keeper_daemon *d, const struct event *event)
{
	for (size_t i = 0; i < outbox_count(d->outbox); i++) {
		const struct effect *effect = outbox_at(d->outbox, i);

		if (effect->kind == EFFECT_SPAWN)
			children_spawn(d->children, &effect->spawn, event->now_us);
		else if (effect->kind == EFFECT_KILL)
			signal_child(d, effect->kill.pid, effect->kill.signal);
		else if (effect->kind == EFFECT_AGENT)
			queue_message(d, effect->send.body, event->kind == EVENT_SPAWNED);
		else if (effect->kind == EFFECT_LOG)
			log_line(effect->log.level, effect->log.text);
		else if (effect->kind == EFFECT_EXIT)
			d->exiting = true;
	}
	outbox_clear(d->outbox);
}

/* Pass one event to the core and execute its effects. */
static void dispatch(struct keeper_daemon *d, const struct event *event)
{
	struct moved_deadline moved;
	struct output_hold hold;

	keeper_step(d->keeper, event, d->outbox);
	const int32_t held_pid = keeper_take_hold(d->keeper, &hold);

	if (held_pid != 0)
		children_hold_output(d->children, held_pid, &hold, event->now_us);
	keeper_pass_parts(d->keeper, event, children_pass_parts, d->children, d->outbox);
	while (keeper_take_moved_deadline(d->keeper, &moved))
		children_post_deadline(d->children, &moved);
	execute_effects(d, event);
}

static void collect_command_ends(struct keeper_daemon *d)
{
	for (int32_t pid; (pid = children_next_command_end(d->children)) != 0;) {
		const struct event event = make_event(EVENT_WAKE);

		if (children_command_has_ended(d->children, pid))
			keeper_report_command_end(d->keeper, pid, d->outbox);
		else
			keeper_stop_unhealthy(d->keeper, pid, event.now_us, d->outbox);
		execute_effects(d, &event);
	}
}

static void collect_spawned(struct keeper_daemon *d)
{
	struct event event = make_event(EVENT_SPAWNED);

	for (uint64_t delay_us; children_next_spawned(d->children, &event, &delay_us);) {
		if (delay_us > 0)
			keeper_postpone_start(d->keeper, event.spawned.token, delay_us);
		dispatch(d, &event);
		event = make_event(EVENT_SPAWNED);
	}
}

static void request_stop(struct keeper_daemon *d)
{
	struct event event = make_event(EVENT_SIGNAL);

	event.signal = SIGNAL_STOP;
	dispatch(d, &event);
}

/* --- Agent connection --- */

static ino_t inode_of(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0 ? st.st_ino : 0;
}

static bool owns_socket(const struct keeper_daemon *d)
{
	return inode_of(d->socket) == d->socket_inode;
}

/* An agent that finds the lock but not the socket asks for this with SIGUSR1. */
static void restore_socket(struct keeper_daemon *d)
{
	const int fd = owns_socket(d) ? -1 : keeper_listen(d->socket);

	if (fd < 0)
		return;
	log_line(LOG_LEVEL_WARN, "the socket was deleted: creating it again");
	close(d->listen_fd);
	d->listen_fd = fd;
	d->socket_inode = inode_of(d->socket);
}

/* A keeper is requested although one runs. If the data directory was emptied, or the agent has
 * moved to another one and no job is left, exit, so that systemd can start the successor. Any other
 * request is refused. */
static void handle_activation(struct keeper_daemon *d)
{
	if (d->agent_fd < 0 && (!owns_socket(d) || keeper_running_count(d->keeper) == 0)) {
		close(d->activation_fd);
		d->activation_fd = -1;
		request_stop(d);
		return;
	}
	log_line(LOG_LEVEL_WARN,
		 "start request refused: this keeper serves another data directory");
	fd_close(accept_or_pause(d->activation_fd, SOCK_CLOEXEC));
}

static void disconnect_agent(struct keeper_daemon *d)
{
	struct event event = make_event(EVENT_AGENT);

	if (d->agent_fd < 0)
		return;
	close(d->agent_fd);
	d->agent_fd = -1;
	buffer_clear(&d->in);
	buffer_clear(&d->out);
	dispatch(d, &event);
}

static void accept_agent(struct keeper_daemon *d)
{
	int fd = accept_or_pause(d->listen_fd, SOCK_NONBLOCK | SOCK_CLOEXEC);

	if (fd < 0)
		return;
	if (!keeper_peer_allowed(fd)) {
		log_line(LOG_LEVEL_WARN,
			 "rejected a connection: the peer is neither root nor the keeper's user");
		close(fd);
		/* The node was restarted as another user, and needs a keeper of that user. */
		if (d->agent_fd < 0 && keeper_running_count(d->keeper) == 0)
			request_stop(d);
		return;
	}
	if (d->agent_fd >= 0) { /* The newest connection wins. The core sees no disconnect. */
		close(d->agent_fd);
		buffer_clear(&d->in);
		buffer_clear(&d->out);
	}
	d->agent_fd = fd;
	d->awaits_first_message = true;
	memset(&d->sent_status, 0, sizeof(d->sent_status));
	children_set_rlimits(d->children, &(struct job_rlimits){0});
	launcher_client_schedule_probe(d->launcher, 0); /* it may have been set up meanwhile */
	struct event event = make_event(EVENT_AGENT);
	event.agent.up = true;
	dispatch(d, &event);
}

/* Returns false for any other message. */
static bool apply_rlimits(struct keeper_daemon *d, struct bytes body)
{
	struct keeper_rlimits message;

	if (keeper_rlimits_decode(body, &message) != OK)
		return false;
	children_set_rlimits(d->children, &message.limits);
	return true;
}

/* Returns false for any other message. The previous connection's guard lasts until the first message,
 * because its jobs may still be starting. */
static bool apply_credential_guard(struct keeper_daemon *d, struct bytes body)
{
	struct credential_guard guard;

	if (!d->awaits_first_message)
		return false;
	d->awaits_first_message = false;
	const bool has_guard = credential_guard_decode(body, &guard) == OK;

	if (!has_guard)
		guard = (struct credential_guard){};
	const struct self_test test = guard_setup_apply(&guard, d->slots_dir);

	keeper_set_guard_test(d->keeper, &test);
	return has_guard;
}

/* Dispatch the complete messages in d->in. False on a framing error. */
static bool dispatch_messages(struct keeper_daemon *d)
{
	struct bytes body;
	size_t consumed, offset = 0;
	enum err err;

	for (;;) {
		err = keeper_frame_decode(bytes_of(d->in.data + offset, d->in.len - offset), &body,
					  &consumed);
		if (err != OK)
			break;
		struct event event = make_event(EVENT_AGENT);
		event.agent.up = true;
		event.agent.body = body;
		if (!apply_credential_guard(d, body) && !apply_rlimits(d, body) &&
		    !launcher_client_reboot(d->launcher, body))
			dispatch(d, &event);
		offset += consumed;
	}
	buffer_consume(&d->in, offset);
	return err == ERR_TRUNCATED;
}

static void read_from_agent(struct keeper_daemon *d)
{
	uint8_t *space = buffer_reserve(&d->in, READ_MAX);

	must(space != NULL);
	ssize_t received = recv(d->agent_fd, space, READ_MAX, 0);
	if (received < 0 && (errno == EAGAIN || errno == EINTR))
		return;
	if (received <= 0) {
		disconnect_agent(d);
		return;
	}
	d->in.len += (size_t)received;
	if (!dispatch_messages(d)) {
		log_line(LOG_LEVEL_WARN, "invalid frame from the agent: closing the connection");
		disconnect_agent(d);
	}
}

static void flush_to_agent(struct keeper_daemon *d)
{
	while (d->agent_fd >= 0 && d->out.len > 0) {
		ssize_t sent = send(d->agent_fd, d->out.data, d->out.len, MSG_NOSIGNAL);

		if (sent > 0) {
			buffer_consume(&d->out, (size_t)sent);
		} else {
			if (errno != EAGAIN && errno != EINTR)
				disconnect_agent(d);
			return;
		}
	}
}

/* --- Signals and timers --- */

static void handle_signals(struct keeper_daemon *d)
{
	struct signalfd_siginfo info[4]; /* one for each signal in the set */
	const ssize_t len = read(d->signal_fd, info, sizeof(info));

	for (ssize_t i = 0; i < len / (ssize_t)sizeof(info[0]); i++) {
		if (info[i].ssi_signo == (uint32_t)SIGUSR1)
			restore_socket(d);
		else if (info[i].ssi_signo != (uint32_t)SIGCHLD)
			request_stop(d);
	}
}

static void collect_exited(struct keeper_daemon *d)
{
	struct event event = make_event(EVENT_EXITED);

	while (children_reap(d->children, event.now_us, &event)) {
		dispatch(d, &event);
		event = make_event(EVENT_EXITED);
	}
}

static void evict_jobs(struct keeper_daemon *d)
{
	struct job_eviction job;

	while (children_next_eviction(d->children, &job)) {
		const struct event event = make_event(EVENT_WAKE);

		dispatch(d, &event);
		if (!keeper_evict(d->keeper, job.pid, job.reason, job.text, d->outbox))
			children_postpone_eviction(d->children, job.pid);
		execute_effects(d, &event);
	}
}

static void arm_timer(struct keeper_daemon *d)
{
	uint64_t due_us = min_u64(keeper_deadline_us(d->keeper), children_deadline_us(d->children));
	struct itimerspec when = {0};

	due_us = min_u64(due_us, launcher_client_deadline_us(d->launcher));
	due_us = due_us == 0 ? 1 : due_us; /* zero would disarm the timer */
	if (due_us == d->timer_due_us)
		return;
	d->timer_due_us = due_us;
	if (due_us != UINT64_MAX) {
		when.it_value.tv_sec = (time_t)(due_us / 1000000u);
		when.it_value.tv_nsec = (long)(due_us % 1000000u) * 1000;
	}
	timerfd_settime(d->timer_fd, TFD_TIMER_ABSTIME, &when, NULL);
}

static void handle_timer(struct keeper_daemon *d)
{
	struct event event = make_event(EVENT_WAKE);

	d->timer_due_us = 0; /* setting the timer again also clears it */
	children_sweep(d->children, event.now_us);
	launcher_client_turn(d->launcher, event.now_us);
	dispatch(d, &event);
}

static void collect_output(struct keeper_daemon *d, bool inotify_ready)
{
	struct event event = make_event(EVENT_CHILD_OUTPUT);

	if (inotify_ready)
		children_read_inotify(d->children, event.now_us);
	while (children_next_output(d->children, event.now_us, &event))
		dispatch(d, &event);
}

/* The agent learns of a change from the inventory, which it requests when it reconnects. */
static void update_launcher_status(struct keeper_daemon *d)
{
	struct launcher_status status;

	if (!launcher_client_take_status(d->launcher, &status))
		return;
	keeper_set_launcher_status(d->keeper, status.capabilities, &status.test);
	if (d->agent_fd >= 0)
		shutdown(d->agent_fd, SHUT_RDWR);
}

static void report_status(struct keeper_daemon *d)
{
	const struct keeper_status *status = children_status(d->children);

	if (!keeper_agent_wants_status(d->keeper) || keeper_status_equal(status, &d->sent_status))
		return;
	AUTO_BUFFER body = BUFFER_INIT(KEEPER_FRAME_MAX);

	d->sent_status = *status;
	must_ok(keeper_status_encode(status, &body));
	queue_message(d, buffer_bytes(&body), false);
}

static void report_reboot_failure(struct keeper_daemon *d)
{
	struct reboot_message failure;

	if (!launcher_client_take_reboot_failure(d->launcher, &failure))
		return;
	AUTO_BUFFER body = BUFFER_INIT(KEEPER_FRAME_MAX);

	must_ok(reboot_message_encode(&failure, &body));
	queue_message(d, buffer_bytes(&body), false);
}

static void poll_once(struct keeper_daemon *d)
{
	const bool coalescing = d->coalescing && d->out.len > 0,
		   wants_write = !coalescing && d->out.len > 0;
	const int spawn_poll_ms = children_poll_timeout_ms(d->children, clock_now_us());
	struct pollfd fds[] = {
		{.fd = d->signal_fd, .events = POLLIN},
		{.fd = d->timer_fd, .events = POLLIN},
		{.fd = d->listen_fd, .events = POLLIN},
		{.fd = d->agent_fd, .events = (short)(wants_write ? POLLIN | POLLOUT : POLLIN)},
		{.fd = children_inotify_fd(d->children), .events = POLLIN},
		{.fd = d->activation_fd, .events = POLLIN},
		{.fd = launcher_client_fd(d->launcher), .events = POLLIN},
		{.fd = children_disk_fd(d->children), .events = POLLIN},
	};

	arm_timer(d);
	if (poll(fds, sizeof(fds) / sizeof(fds[0]), coalescing ? COALESCE_MS : spawn_poll_ms) < 0)
		return;
	if (spawn_poll_ms >= 0)
		collect_spawned(d);
	if (fds[0].revents)
		handle_signals(d);
	if (fds[7].revents)
		children_read_disks(d->children);
	if (fds[0].revents || fds[6].revents || children_reap_is_deferred(d->children))
		collect_exited(d);
	evict_jobs(d);
	if (fds[1].revents)
		handle_timer(d);
	if (fds[1].revents || fds[4].revents)
		collect_output(d, fds[4].revents != 0);
	collect_command_ends(d);
	if (fds[3].revents & (POLLIN | POLLHUP | POLLERR) && d->agent_fd >= 0)
		read_from_agent(d);
	if (fds[2].revents)
		accept_agent(d);
	if (fds[5].revents)
		handle_activation(d);
	update_launcher_status(d);
	children_flush_signals(d->children, clock_now_us());
	report_reboot_failure(d);
	report_status(d);
	if (coalescing || !d->coalescing)
		flush_to_agent(d);
}

/* --- Startup --- */

/* Run the trial launch. Fallbacks taken earlier during startup also count as degraded. */
static struct self_test run_self_test(struct keeper_daemon *d, const struct options *options,
				      struct delegation *cgroup)
{
	struct self_test test = children_self_test(d->children, cgroup->path, options->data_dir);

	if (test.result == SELF_TEST_FAILED || test.result == SELF_TEST_DEGRADED)
		return test;
	if (cgroup->error.text[0] != '\0')
		return self_test_of(SELF_TEST_DEGRADED, SELF_TEST_NO_CGROUPS, cgroup->error.text);
	if (options->unit_error[0] != '\0')
		return self_test_of(SELF_TEST_DEGRADED, "jobs run in the agent's unit",
				    options->unit_error);
	return test;
}

static bool daemon_init(struct keeper_daemon *d, const struct options *options,
			struct delegation *cgroup)
{
	sigset_t set;
	const char *error;

	d->children = children_open(options->user, cgroup->path, &error);
	if (d->children == NULL) {
		fprintf(stderr, "witan keeper: cannot run jobs as user `%s`: %s\n", options->user,
			error);
		return false;
	}
	fd_raise_limit();
	for (int n = 1; n < NSIG; n++) /* jobs would inherit ignored signals */
		signal(n, SIG_DFL);
	sigemptyset(&set);
	sigaddset(&set, SIGCHLD);
	sigaddset(&set, SIGTERM);
	sigaddset(&set, SIGINT);
	sigaddset(&set, SIGUSR1);
	/* Blocked but never read: a closed log pipe must not kill the keeper, nor a reader that
	 * opens a file while the directory pool holds a lease on it. */
	sigaddset(&set, SIGPIPE);
	sigaddset(&set, SIGIO);
	sigprocmask(SIG_SETMASK, &set, NULL);
	sigdelset(&set, SIGPIPE);
	sigdelset(&set, SIGIO);
	prctl(PR_SET_CHILD_SUBREAPER, 1);
	prctl(PR_SET_DUMPABLE, 0); /* it sees the secrets of jobs */
	prctl(PR_SET_NAME, "witan-keeper");
	d->signal_fd = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
	d->timer_fd = timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC | TFD_NONBLOCK);
	must(d->signal_fd >= 0);
	must(d->timer_fd >= 0);
	d->outbox = outbox_open();
	const struct self_test test = run_self_test(d, options, cgroup);
	const struct self_test isolation_test = children_init_isolation(
		d->children, &options->job_namespace, options->data_dir, options->private_paths);
	const uint32_t capabilities =
		children_capabilities(d->children, &options->job_namespace, options->data_dir);
	const struct closed_gpus closed_gpus = children_test_gpus(d->children, options->data_dir);
	d->keeper = keeper_open(&(struct keeper_config){.now_us = clock_now_us(),
							.pid = getpid(),
							.cgroup = cgroup->path,
							.self_test = test,
							.isolation_test = isolation_test,
							.closed_gpus = closed_gpus,
							.sends_status = true,
							.capabilities = capabilities});
	d->agent_fd = -1;
	d->launcher = launcher_client_open(options->node, options->data_dir);
	children_set_launcher(d->children, d->launcher);
	children_watch_disks(d->children, options->data_dir);
	update_launcher_status(d);
	buffer_init(&d->in, KEEPER_FRAME_MAX + 4 + READ_MAX);
	buffer_init(&d->out, SEND_BUFFER_MAX);
	return true;
}

static void daemon_fini(struct keeper_daemon *d)
{
	fd_close(d->agent_fd);
	close(d->listen_fd);
	close(d->signal_fd);
	close(d->timer_fd);
	buffer_fini(&d->in);
	buffer_fini(&d->out);
	keeper_close(d->keeper);
	outbox_close(d->outbox);
	children_close(d->children);
	launcher_client_close(d->launcher);
}

/* Close everything inherited from the agent except descriptors 0 to 2 and `keep` (-1: none). */
static void close_inherited_fds(int keep)
{
	if (keep > 3)
		syscall(SYS_close_range, 3u, (unsigned)keep - 1, 0u);
	syscall(SYS_close_range, keep < 0 ? 3u : (unsigned)keep + 1, ~0u, 0u);
}

/* Write or remove SOCKET.pid. SO_PEERCRED cannot identify the keeper, because the agent created the
 * listener. */
static void update_pid_file(const char *socket, bool running)
{
	char path[KEEPER_TEXT_MAX], text[32];

	snprintf(path, sizeof(path), "%s.pid", socket);
	if (!running) {
		unlink(path);
		return;
	}
	AUTO_FD fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0644);
	int len = snprintf(text, sizeof(text), "%d\n", (int)getpid());
	if (fd < 0 || write(fd, text, (size_t)len) != len)
		log_line(LOG_LEVEL_WARN, "cannot write the pid file: continuing without it");
}

/* Detach from the agent, which waits for the intermediate process. Logs go to SOCKET.log: the
 * inherited stderr may be a pipe whose reader waits for EOF. */
static bool daemonize(const struct options *options)
{
	char path[KEEPER_TEXT_MAX];
	pid_t pid = process_fork((struct fork_options){.group = PROCESS_OWN_SESSION});

	if (pid != 0)
		_exit(pid < 0 ? 1 : 0);
	int null_fd = open("/dev/null", O_RDWR);
	snprintf(path, sizeof(path), "%s.log", options->socket);
	int log_fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_APPEND | O_NOFOLLOW, 0640);
	if (null_fd < 0 || dup2(null_fd, 0) < 0 || dup2(null_fd, 1) < 0)
		return false;
	dup2(log_fd < 0 ? null_fd : log_fd, 2);
	if (null_fd > 2)
		close(null_fd);
	if (log_fd > 2)
		close(log_fd);
	return chdir("/") == 0 && reaper_start();
}

static bool parse_options(int argc, char **argv, struct options *options)
{
	static const struct option long_options[] = {
		{"socket", required_argument, NULL, 's'},
		{"node", required_argument, NULL, 'n'},
		{"cgroup", required_argument, NULL, 'c'},
		{"user", required_argument, NULL, 'u'},
		{"listen", required_argument, NULL, 'l'},
		{"unit-error", required_argument, NULL, 'e'},
		{"private", required_argument, NULL, 'p'},
		{0},
	};
	uint32_t private_count = 0;
	char socket[KEEPER_TEXT_MAX];
	int c;

	*options = (struct options){
		.node = "", .cgroup = "none", .user = "", .unit_error = "", .listen_fd = -1};
	optind = 1;
	while ((c = getopt_long(argc, argv, "", long_options, NULL)) != -1) {
		if (c == 's')
			options->socket = optarg;
		else if (c == 'n')
			options->node = optarg;
		else if (c == 'c')
			options->cgroup = optarg;
		else if (c == 'u')
			options->user = optarg;
		else if (c == 'e')
			options->unit_error = optarg;
		else if (c == 'p' && private_count < KEEPER_PRIVATE_PATHS_MAX)
			options->private_paths[private_count++] = optarg;
		else if (c == 'l')
			options->listen_fd = (int)strtol(optarg, NULL, 10);
		else
			return false;
	}
	if (options->socket == NULL || optind != argc ||
	    strlen(options->socket) >= KEEPER_TEXT_MAX - 8)
		return false;
	snprintf(socket, sizeof(socket), "%s", options->socket);
	snprintf(options->data_dir, sizeof(options->data_dir), "%s", dirname(socket));
	return true;
}

static int usage(void)
{
	fprintf(stderr, "usage: witan keeper --socket PATH [--node ID] "
			"[--cgroup none|auto|PATH] [--user NAME] [--listen FD] "
			"[--private PATH]... | --service\n");
	return 64;
}

static int serve(struct options *options, struct delegation cgroup, int activation_fd)
{
	struct keeper_daemon d = {.listen_fd = options->listen_fd,
				  .activation_fd = activation_fd,
				  .socket = options->socket,
				  .slots_dir = cgroup.path,
				  .socket_inode = inode_of(options->socket)};

	fcntl(d.listen_fd, F_SETFD, FD_CLOEXEC);
	fcntl(d.listen_fd, F_SETFL, O_NONBLOCK);
	options->user = job_user_default(options->user);
	/* This must finish before the first LIST is answered. */
	uint32_t killed = children_kill_leftovers(options->node, cgroup.path);
	if (killed > 0)
		fprintf(stderr,
			"witan keeper: killed processes left by the previous keeper: count=%u\n",
			killed);
	if (!daemon_init(&d, options, &cgroup))
		return 78;
	int lock_fd = keeper_lock_take(options->data_dir);

	if (lock_fd < 0)
		fprintf(stderr, "witan keeper: cannot write keeper.lock: %s\n", strerror(errno));
	update_pid_file(options->socket, true);
	resident_code_lock();
	while (!d.exiting) {
		poll_once(&d);
		/* A full disk gets jobs again once it has room, and they need the record. */
		if (lock_fd < 0 && owns_socket(&d))
			lock_fd = keeper_lock_take(options->data_dir);
	}
	flush_to_agent(&d);
	/* Before the socket goes, so that the agent finds the proof at once. */
	if (lock_fd >= 0 && !keeper_lock_release(lock_fd))
		fprintf(stderr, "witan keeper: cannot write keeper.lock: %s\n", strerror(errno));
	if (owns_socket(&d)) { /* else the files are a successor's */
		update_pid_file(options->socket, false);
		unlink(options->socket);
	}
	daemon_fini(&d);
	delegation_release(&cgroup);
	return 0;
}

static int service_main(void)
{
	static struct keeper_service service;
	struct os_error error;
	struct options options;

	rlimits_init(); /* while it is root */
	device_filter_load();
	endpoint_filter_load();
	if (!keeper_service_accept(&service, &error)) {
		fprintf(stderr, "witan keeper: cannot accept a node's start request: %s\n",
			error.text);
		return 1;
	}
	if (!parse_options(service.argc, service.argv, &options))
		return usage();
	options.listen_fd = service.listen_fd;
	options.job_namespace = service.job_namespace;
	file_owner_adopt(options.data_dir);
	return serve(&options,
		     strcmp(options.cgroup, "auto") == 0
			     ? service.cgroup
			     : delegation_find(options.cgroup, options.node),
		     service.activation_fd);
}

/* The agent has raised the soft limit for itself. */
static void lower_file_limit(void)
{
	struct rlimit files;

	if (getrlimit(RLIMIT_NOFILE, &files) != 0)
		return;
	files.rlim_cur = min_u64(files.rlim_cur, DEFAULT_OPEN_FILES);
	(void)setrlimit(RLIMIT_NOFILE, &files);
}

int keeper_main(int argc, char **argv)
{
	struct options options;

	if (argc == 2 && strcmp(argv[1], "--service") == 0)
		return service_main();
	if (!parse_options(argc, argv, &options))
		return usage();
	close_inherited_fds(options.listen_fd);
	lower_file_limit();
	rlimits_init();
	device_filter_load();
	endpoint_filter_load();
	job_namespace_init(&options.job_namespace);
	if (options.unit_error[0] != '\0' && geteuid() != 0) /* that is why it is not root */
		snprintf(options.job_namespace.error.text, OS_ERROR_MAX, "%s", options.unit_error);
	file_owner_adopt(options.data_dir);
	if (options.listen_fd >= 0 && !daemonize(&options))
		return 1;
	if (options.listen_fd < 0)
		options.listen_fd = keeper_listen(options.socket);
	if (options.listen_fd < 0) {
		fprintf(stderr, "witan keeper: cannot listen at %s: %s\n", options.socket,
			strerror(-options.listen_fd));
		return 1;
	}
	return serve(&options, delegation_find(options.cgroup, options.node), -1);
}
