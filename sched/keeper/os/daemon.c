#include "sched/keeper/os/daemon.h"

#include <errno.h>
#include <fcntl.h>
#include <getopt.h>
#include <libgen.h>
#include <linux/close_range.h>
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
#include "core/base/must.h"
#include "core/machine/outbox.h"
#include "core/os/clock.h"
#include "sched/keeper/keeper.h"
#include "sched/keeper/os/children.h"
#include "sched/keeper/os/delegation.h"
#include "sched/keeper/os/file_owner.h"
#include "sched/keeper/os/self_test_run.h"
#include "sched/keeper/os/service.h"
#include "sched/keeper/os/socket.h"
#include "sched/proto/keeper_protocol.h"

#define OUT_MAX  (4u << 20)  /* words an agent has not read; then it is dropped and comes again */
#define READ_MAX (64u << 10) /* bytes taken at one time */
#define START_MS 2           /* the word of a start waits so long for that of its end */

struct options {
	const char *socket;
	const char *node;
	const char *cgroup;
	const char *user;
	const char *unit_error;
	int listen_fd; /* -1: made here */
	char data_dir[KEEPER_TEXT_MAX];
};

struct doors {
	struct keeper *keeper;
	struct children *children;
	struct outbox *outbox;
	const char *socket;
	ino_t socket_inode;
	int listen_fd;
	int activation_fd; /* -1: not started by systemd */
	int agent_fd;      /* -1: nobody */
	int signal_fd;
	int timer_fd;
	struct buffer in;
	struct buffer out;
	bool waits; /* all of `out` may go with what comes next */
	bool over;
};

static struct event event_of(enum event_kind kind)
{
	return (struct event){.kind = kind, .now_us = clock_now_us(), .wall_us = clock_wall_us()};
}

/* --- effects --- */

static void log_line(enum log_level level, const char *text)
{
	fprintf(stderr, "witan keeper: %s: %s\n", log_level_name(level), text);
}

static void queue(struct doors *d, struct bytes word, bool may_wait)
{
	if (d->agent_fd < 0)
		return;
	d->waits = may_wait && (d->waits || d->out.len == 0);
	if (keeper_frame(word, &d->out) != OK)
		shutdown(d->agent_fd, SHUT_RDWR); /* it does not read: it may come again */
}

/* One event to the core, and what it asks for. */
static void feed(struct doors *d, const struct event *e)
{
	keeper_step(d->keeper, e, d->outbox);
	for (size_t i = 0; i < outbox_count(d->outbox); i++) {
		const struct effect *f = outbox_at(d->outbox, i);

		if (f->kind == EFFECT_SPAWN)
			children_spawn(d->children, &f->spawn, e->now_us);
		else if (f->kind == EFFECT_KILL)
			children_kill(d->children, f->kill.pid, f->kill.signal);
		else if (f->kind == EFFECT_AGENT)
			queue(d, f->send.body, e->kind == EVENT_SPAWNED);
		else if (f->kind == EFFECT_LOG)
			log_line(f->log.level, f->log.text);
		else if (f->kind == EFFECT_EXIT)
			d->over = true;
	}
	outbox_clear(d->outbox);
}

static void started(struct doors *d)
{
	struct event e = event_of(EVENT_SPAWNED);

	while (children_started(d->children, &e)) {
		feed(d, &e);
		e = event_of(EVENT_SPAWNED);
	}
}

static void stop(struct doors *d)
{
	struct event e = event_of(EVENT_SIGNAL);

	e.signal = SIGNAL_STOP;
	feed(d, &e);
}

/* --- the agent --- */

static ino_t inode_of(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0 ? st.st_ino : 0;
}

static bool owns_socket(const struct doors *d)
{
	return inode_of(d->socket) == d->socket_inode;
}

/* A keeper is requested although one runs. If the data directory was emptied, no agent can reach us again: exit, so that
 * systemd can start the successor. Any other request is refused. */
static void successor_requested(struct doors *d)
{
	if (d->agent_fd < 0 && !owns_socket(d)) {
		close(d->activation_fd);
		d->activation_fd = -1;
		stop(d);
		return;
	}
	log_line(LOG_LEVEL_WARN, "start request refused: this keeper serves another node");
	int fd = accept4(d->activation_fd, NULL, NULL, SOCK_CLOEXEC);
	if (fd >= 0)
		close(fd);
}

static void agent_gone(struct doors *d)
{
	struct event e = event_of(EVENT_AGENT);

	if (d->agent_fd < 0)
		return;
	close(d->agent_fd);
	d->agent_fd = -1;
	buffer_clear(&d->in);
	buffer_clear(&d->out);
	feed(d, &e);
}

static void agent_comes(struct doors *d)
{
	int fd = accept4(d->listen_fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);

	if (fd < 0)
		return;
	if (!keeper_peer_allowed(fd)) {
		log_line(LOG_LEVEL_WARN, "a stranger called: refused");
		close(fd);
		/* The node was restarted as another user, and needs a keeper of that user. */
		if (d->agent_fd < 0 && keeper_running(d->keeper) == 0)
			stop(d);
		return;
	}
	if (d->agent_fd >= 0) { /* the newest wins; nobody went, so nobody is told */
		close(d->agent_fd);
		buffer_clear(&d->in);
		buffer_clear(&d->out);
	}
	d->agent_fd = fd;
	struct event e = event_of(EVENT_AGENT);
	e.agent.up = true;
	feed(d, &e);
}

/* Words already complete in d->in. False when the agent talks nonsense. */
static bool take_words(struct doors *d)
{
	struct bytes body;
	size_t used, done = 0;
	enum err err;

	for (;;) {
		err = keeper_unframe(bytes_of(d->in.at + done, d->in.len - done), &body, &used);
		if (err != OK)
			break;
		struct event e = event_of(EVENT_AGENT);
		e.agent.up = true;
		e.agent.body = body;
		feed(d, &e);
		done += used;
	}
	buffer_skip(&d->in, done);
	return err == ERR_SHORT;
}

static void agent_reads(struct doors *d)
{
	uint8_t *to = buffer_room(&d->in, READ_MAX);

	must(to != NULL);
	ssize_t got = recv(d->agent_fd, to, READ_MAX, 0);
	if (got < 0 && (errno == EAGAIN || errno == EINTR))
		return;
	if (got <= 0) {
		agent_gone(d);
		return;
	}
	d->in.len += (size_t)got;
	if (!take_words(d)) {
		log_line(LOG_LEVEL_WARN, "the agent's bytes made no sense: closed");
		agent_gone(d);
	}
}

static void agent_writes(struct doors *d)
{
	while (d->agent_fd >= 0 && d->out.len > 0) {
		ssize_t put = send(d->agent_fd, d->out.at, d->out.len, MSG_NOSIGNAL);

		if (put > 0) {
			buffer_skip(&d->out, (size_t)put);
		} else {
			if (errno != EAGAIN && errno != EINTR)
				agent_gone(d);
			return;
		}
	}
}

/* --- signals and time --- */

static void signals(struct doors *d)
{
	struct signalfd_siginfo info;
	struct event e;

	while (read(d->signal_fd, &info, sizeof(info)) == (ssize_t)sizeof(info))
		if (info.ssi_signo != (uint32_t)SIGCHLD)
			stop(d);
	e = event_of(EVENT_EXITED);
	while (children_reap(d->children, e.now_us, &e)) {
		feed(d, &e);
		e = event_of(EVENT_EXITED);
	}
}

static uint64_t least(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

static void arm(struct doors *d)
{
	uint64_t due = least(keeper_deadline_us(d->keeper), children_deadline_us(d->children));
	struct itimerspec when = {0};

	if (due != UINT64_MAX) {
		due = due == 0 ? 1 : due; /* zero would disarm; the past fires at once */
		when.it_value.tv_sec = (time_t)(due / 1000000u);
		when.it_value.tv_nsec = (long)(due % 1000000u) * 1000;
	}
	timerfd_settime(d->timer_fd, TFD_TIMER_ABSTIME, &when, NULL);
}

static void woken(struct doors *d)
{
	struct event e = event_of(EVENT_WAKE);
	uint64_t count;

	(void)!read(d->timer_fd, &count, sizeof(count));
	children_sweep(d->children, e.now_us);
	feed(d, &e);
}

static void output(struct doors *d, bool woken)
{
	struct event e = event_of(EVENT_WROTE);

	if (woken)
		children_woken(d->children, e.now_us);
	while (children_wrote(d->children, e.now_us, &e))
		feed(d, &e);
}

static void turn(struct doors *d)
{
	const bool waits = d->waits && d->out.len > 0, writes = !waits && d->out.len > 0;
	const int look_ms = children_look_ms(d->children, clock_now_us());
	struct pollfd fds[] = {
		{.fd = d->signal_fd, .events = POLLIN},
		{.fd = d->timer_fd, .events = POLLIN},
		{.fd = d->listen_fd, .events = POLLIN},
		{.fd = d->agent_fd, .events = (short)(writes ? POLLIN | POLLOUT : POLLIN)},
		{.fd = children_watches(d->children), .events = POLLIN},
		{.fd = d->activation_fd, .events = POLLIN},
	};

	arm(d);
	if (poll(fds, sizeof(fds) / sizeof(fds[0]), waits ? START_MS : look_ms) < 0)
		return;
	if (look_ms >= 0)
		started(d);
	if (fds[0].revents || look_ms >= 0) /* who ended while others began was left for later */
		signals(d);
	if (fds[1].revents)
		woken(d);
	if (fds[1].revents || fds[4].revents)
		output(d, fds[4].revents != 0);
	if (fds[3].revents & (POLLIN | POLLHUP | POLLERR) && d->agent_fd >= 0)
		agent_reads(d);
	if (fds[2].revents)
		agent_comes(d);
	if (fds[5].revents)
		successor_requested(d);
	if (waits || !d->waits)
		agent_writes(d);
}

/* --- start --- */

/* The trial launch, and the fallbacks that came before it. */
static struct self_test self_test(struct doors *d, const struct options *o,
				  struct delegation *cgroup)
{
	struct self_test test = children_self_test(d->children, cgroup->path, o->data_dir);

	if (test.result == SELF_TEST_FAILED || test.result == SELF_TEST_DEGRADED)
		return test;
	if (cgroup->error.text[0] != '\0')
		return self_test_of(SELF_TEST_DEGRADED, TRIAL_NO_CGROUPS, cgroup->error.text);
	if (o->unit_error[0] != '\0')
		return self_test_of(SELF_TEST_DEGRADED, "jobs run in the agent's unit",
				    o->unit_error);
	return test;
}

static bool doors_open(struct doors *d, const struct options *o, struct delegation *cgroup)
{
	sigset_t set;
	struct rlimit files;
	const char *why;

	/* First: it keeps the limits as they were given to us. */
	d->children = children_open(o->user, cgroup->path, &why);
	if (d->children == NULL) {
		fprintf(stderr, "witan keeper: jobs can not run as `%s`: %s\n", o->user, why);
		return false;
	}
	if (getrlimit(RLIMIT_NOFILE, &files) == 0) {
		files.rlim_cur = files.rlim_max;
		setrlimit(RLIMIT_NOFILE, &files);
	}
	for (int n = 1; n < NSIG; n++) /* what our starter ignored our children would ignore, too */
		signal(n, SIG_DFL);
	sigemptyset(&set);
	sigaddset(&set, SIGCHLD);
	sigaddset(&set, SIGTERM);
	sigaddset(&set, SIGINT);
	sigaddset(&set,
		  SIGPIPE); /* blocked, never read: a log that nobody reads is no reason to end */
	sigprocmask(SIG_SETMASK, &set, NULL);
	sigdelset(&set, SIGPIPE);
	prctl(PR_SET_CHILD_SUBREAPER, 1);
	prctl(PR_SET_NAME, "witan-keeper");
	d->signal_fd = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
	d->timer_fd = timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC | TFD_NONBLOCK);
	must(d->signal_fd >= 0);
	must(d->timer_fd >= 0);
	d->outbox = outbox_open();
	const struct self_test test = self_test(d, o, cgroup);
	d->keeper =
		keeper_open(&(struct keeper_config){.now_us = clock_now_us(),
						    .pid = getpid(),
						    .cgroup = cgroup->path,
						    .self_test = test,
						    .can_hold = children_can_hold(d->children)});
	d->agent_fd = -1;
	buffer_init(&d->in, KEEPER_FRAME_MAX + 4 + READ_MAX);
	buffer_init(&d->out, OUT_MAX);
	return true;
}

static void doors_close(struct doors *d)
{
	if (d->agent_fd >= 0)
		close(d->agent_fd);
	close(d->listen_fd);
	close(d->signal_fd);
	close(d->timer_fd);
	buffer_fini(&d->in);
	buffer_fini(&d->out);
	keeper_close(d->keeper);
	outbox_close(d->outbox);
	children_close(d->children);
}

/* Our own descriptors from now on are 0 to 2 and the listener: what the agent had open is not ours to keep. */
static void close_others(int keep)
{
	if (keep < 0) {
		syscall(SYS_close_range, 3u, ~0u, 0u);
		return;
	}
	if (keep > 3)
		syscall(SYS_close_range, 3u, (unsigned)keep - 1, 0u);
	syscall(SYS_close_range, (unsigned)keep + 1, ~0u, 0u);
}

/* Beside the socket, for whoever has to end us: the agent that listened first is not who answers. */
static void write_pid(const char *socket, bool stands)
{
	char path[KEEPER_TEXT_MAX], text[32];

	snprintf(path, sizeof(path), "%s.pid", socket);
	if (!stands) {
		unlink(path);
		return;
	}
	int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0644);
	int len = snprintf(text, sizeof(text), "%d\n", (int)getpid());
	if (fd < 0 || write(fd, text, (size_t)len) != len)
		log_line(LOG_LEVEL_WARN, "could not write the pid file: going on");
	if (fd >= 0)
		close(fd);
}

/* Into the background: the agent waits for its child, which is gone at once, and we are nobody's. A log beside the
 * socket, since what we were started with may be a pipe that somebody reads to its end. */
static bool into_background(const struct options *o)
{
	char path[KEEPER_TEXT_MAX];
	pid_t pid = fork();

	if (pid != 0)
		_exit(pid < 0 ? 1 : 0);
	setsid();
	int null_fd = open("/dev/null", O_RDWR);
	snprintf(path, sizeof(path), "%s.log", o->socket);
	int log_fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_APPEND | O_NOFOLLOW, 0640);
	if (null_fd < 0 || dup2(null_fd, 0) < 0 || dup2(null_fd, 1) < 0)
		return false;
	dup2(log_fd < 0 ? null_fd : log_fd, 2);
	if (null_fd > 2)
		close(null_fd);
	if (log_fd > 2)
		close(log_fd);
	return chdir("/") == 0;
}

static bool options_read(int argc, char **argv, struct options *o)
{
	static const struct option known[] = {
		{"socket", required_argument, NULL, 's'},
		{"node", required_argument, NULL, 'n'},
		{"cgroup", required_argument, NULL, 'c'},
		{"user", required_argument, NULL, 'u'},
		{"listen", required_argument, NULL, 'l'},
		{"unit-error", required_argument, NULL, 'e'},
		{0},
	};
	char socket[KEEPER_TEXT_MAX];
	int c;

	*o = (struct options){
		.node = "", .cgroup = "none", .user = "", .unit_error = "", .listen_fd = -1};
	optind = 1;
	while ((c = getopt_long(argc, argv, "", known, NULL)) != -1) {
		if (c == 's')
			o->socket = optarg;
		else if (c == 'n')
			o->node = optarg;
		else if (c == 'c')
			o->cgroup = optarg;
		else if (c == 'u')
			o->user = optarg;
		else if (c == 'e')
			o->unit_error = optarg;
		else if (c == 'l')
			o->listen_fd = (int)strtol(optarg, NULL, 10);
		else
			return false;
	}
	if (o->socket == NULL || optind != argc || strlen(o->socket) >= KEEPER_TEXT_MAX - 8)
		return false;
	snprintf(socket, sizeof(socket), "%s", o->socket);
	snprintf(o->data_dir, sizeof(o->data_dir), "%s", dirname(socket));
	return true;
}

static int usage(void)
{
	fprintf(stderr, "usage: witan keeper --socket PATH [--node ID] "
			"[--cgroup none|auto|PATH] [--user NAME] [--listen FD] | --service\n");
	return 64;
}

static int serve(struct options *o, struct delegation cgroup, int activation_fd)
{
	struct doors d = {.listen_fd = o->listen_fd,
			  .activation_fd = activation_fd,
			  .socket = o->socket,
			  .socket_inode = inode_of(o->socket)};

	fcntl(d.listen_fd, F_SETFD, FD_CLOEXEC);
	fcntl(d.listen_fd, F_SETFL, O_NONBLOCK);
	if (o->user[0] == '\0' && geteuid() == 0 && getpwnam("witan") != NULL)
		o->user = "witan"; /* root runs nobody's jobs when it has a choice */
	uint32_t killed = children_clear(o->node, cgroup.path); /* before anybody is answered */
	if (killed > 0)
		fprintf(stderr, "witan keeper: killed what an earlier keeper left: count=%u\n",
			killed);
	if (!doors_open(&d, o, &cgroup))
		return 78;
	write_pid(o->socket, true);
	while (!d.over)
		turn(&d);
	agent_writes(&d);
	if (owns_socket(&d)) { /* else the files are a successor's */
		write_pid(o->socket, false);
		unlink(o->socket);
	}
	doors_close(&d);
	return 0;
}

static int service_main(void)
{
	static struct keeper_service service;
	struct os_error error;
	struct options o;

	if (!keeper_service_accept(&service, &error)) {
		fprintf(stderr, "witan keeper: cannot accept a node's start request: %s\n",
			error.text);
		return 1;
	}
	if (!options_read(service.argc, service.argv, &o))
		return usage();
	o.listen_fd = service.listen_fd;
	file_owner_adopt(o.data_dir);
	return serve(&o, strcmp(o.cgroup, "auto") == 0 ? service.cgroup : delegation_find(o.cgroup),
		     service.activation_fd);
}

int keeper_main(int argc, char **argv)
{
	struct options o;

	if (argc == 2 && strcmp(argv[1], "--service") == 0)
		return service_main();
	if (!options_read(argc, argv, &o))
		return usage();
	close_others(o.listen_fd);
	file_owner_adopt(o.data_dir);
	if (o.listen_fd >= 0 && !into_background(&o))
		return 1;
	if (o.listen_fd < 0)
		o.listen_fd = keeper_listen(o.socket);
	if (o.listen_fd < 0) {
		fprintf(stderr, "witan keeper: can not listen at %s: %s\n", o.socket,
			strerror(-o.listen_fd));
		return 1;
	}
	return serve(&o, delegation_find(o.cgroup), -1);
}
