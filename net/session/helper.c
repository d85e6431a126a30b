/* The main loop of `witan session`. */
#include "net/session/helper.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "core/base/text.h"
#include "core/os/clock.h"
#include "core/os/fd.h"
#include "core/os/linux_compat.h"
#include "core/os/process.h"
#include "core/proto/rpc.h"
#include "net/session/agent_server.h"
#include "net/session/command.h"
#include "net/session/input_helper.h"
#include "net/session/job_port.h"
#include "sched/shared/proto/exec/session_argv.h"

/* The keeper may send SIGTERM to the job's first process this long before it signals us. */
#define SIGTERM_DELAY_MS 300
#define REAP_WAIT_MS     2000

enum { ARGUMENT_KIND, ARGUMENT_PORT, ARGUMENT_LEADER, ARGUMENT_ID, ARGUMENT_COUNT };

struct helper {
	struct session_spec spec;
	struct channels channels;
	struct agent_server server;
	struct session_command command;
	struct job_port port;
	int signal_fd;
	int leader_fd;    /* a pidfd of the job's first process, or -1 */
	bool terminating; /* the job is in its grace period */
	bool job_ended;
};

static void handle_record(void *context, const struct record *record)
{
	struct helper *h = context;

	if (h->spec.kind != SESSION_FORWARD)
		session_command_handle(&h->command, record);
	else if (record->type == RECORD_CONNECT)
		job_port_connect(&h->port, record->channel);
}

static void handle_connected(void *context, struct channel *channel)
{
	job_port_connected(&((struct helper *)context)->port, channel);
}

/* The keeper signals the command itself. We stay, to report how it ends. */
static void handle_signals(struct helper *h)
{
	struct signalfd_siginfo info;

	while (read(h->signal_fd, &info, sizeof(info)) > 0)
		h->terminating |= info.ssi_signo == SIGTERM;
	session_command_reap(&h->command);
}

/* Other signals must not end the wait. */
static void await_sigterm(struct helper *h)
{
	const uint64_t deadline_ms = clock_now_us() / 1000 + SIGTERM_DELAY_MS;

	while (!h->terminating) {
		const uint64_t now_ms = clock_now_us() / 1000;

		if (now_ms >= deadline_ms)
			return;
		(void)poll(&(struct pollfd){.fd = h->signal_fd, .events = POLLIN}, 1,
			   (int)(deadline_ms - now_ms));
		handle_signals(h);
	}
}

static bool is_finished(const struct helper *h)
{
	if (h->server.client != CLIENT_PRESENT)
		return true;
	if (h->terminating && h->spec.kind != SESSION_FORWARD)
		return !h->command.started;
	return h->job_ended;
}

static void serve(struct helper *h)
{
	for (int timeout_ms = 0; !is_finished(h); timeout_ms = agent_server_turn(&h->server)) {
		struct pollfd fds[] = {{.fd = h->server.fd, .events = POLLIN},
				       {.fd = h->server.listen_fd, .events = POLLIN},
				       {.fd = h->signal_fd, .events = POLLIN},
				       {.fd = h->job_ended ? -1 : h->leader_fd, .events = POLLIN}};

		session_command_turn(&h->command);
		channels_wait(&h->channels, fds, sizeof(fds) / sizeof(*fds), timeout_ms);
		if (fds[0].revents)
			agent_server_read(&h->server);
		if (fds[1].revents)
			agent_server_accept(&h->server);
		h->job_ended |= fds[3].revents != 0;
		if (fds[3].revents && !h->terminating && h->command.pid != 0)
			await_sigterm(h);
		if (fds[2].revents || fds[3].revents)
			handle_signals(h);
		if (h->job_ended && h->spec.kind == SESSION_FORWARD)
			channels_reset_idle(&h->channels);
	}
}

/* Until it is reaped, our parent takes the command's place in the job's process limit. */
static void wait_until_reaped(pid_t parent)
{
	for (int ms = 0; ms < REAP_WAIT_MS && kill(parent, 0) == 0; ms++)
		(void)poll(NULL, 0, 1);
}

/* Become an orphan, which the keeper counts, signals and kills with the job. The job must still be
 * running afterwards, or this cgroup may be another job's by now. */
static bool join_job(struct helper *h, pid_t leader)
{
	const pid_t parent = getpid();
	const pid_t pid = process_fork((struct fork_options){0});

	if (pid < 0)
		return false;
	if (pid > 0)
		_exit(0);
	h->leader_fd = (int)syscall(SYS_pidfd_open, leader, 0u);
	if (h->leader_fd < 0)
		return false;
	wait_until_reaped(parent);
	return poll(&(struct pollfd){.fd = h->leader_fd, .events = POLLIN}, 1, 0) == 0;
}

/* The exit code of a job on a terminal. A message goes to the job's stderr. */
static int job_exit_code(const struct helper *h, bool was_running)
{
	if (h->command.started && !was_running)
		return h->command.exit_code;
	if (h->terminating && !was_running)
		return 128 + SIGTERM;
	if (h->server.client == CLIENT_VANISHED)
		fprintf(stderr, "witan: %s for %s\n",
			was_running ? "the terminal was hung up: its client was silent"
				    : "the command was not started: no client connected",
			text_duration(h->server.timeout_ms * UINT64_C(1000)).s);
	else
		fprintf(stderr, "witan: the terminal was hung up: its client left\n");
	return was_running ? 128 + SIGHUP : EXIT_RUN_FAILED;
}

static bool parse_arguments(int argc, char **argv, uint32_t numbers[ARGUMENT_ID], struct id *id)
{
	if (argc < ARGUMENT_COUNT + 2 || strcmp(argv[ARGUMENT_COUNT], "--") != 0 ||
	    id_parse(argv[ARGUMENT_ID], id) != OK)
		return false;
	for (int i = 0; i < ARGUMENT_ID; i++)
		if (text_to_u32(argv[i], &numbers[i]) != OK)
			return false;
	return fcntl(SESSION_LISTENER_FD, F_SETFD, FD_CLOEXEC) == 0;
}

int session_helper_main(int argc, char **argv)
{
	static struct helper h = {.leader_fd = -1};
	uint32_t numbers[ARGUMENT_ID];
	sigset_t all;

	if (!parse_arguments(argc, argv, numbers, &h.spec.id)) {
		fprintf(stderr,
			"witan: only the keeper starts a session; see `witan help job exec`\n");
		return EXIT_USAGE;
	}
	const pid_t leader = (pid_t)numbers[ARGUMENT_LEADER];

	h.spec.kind = (enum session_kind)numbers[ARGUMENT_KIND];
	h.spec.port = (uint16_t)numbers[ARGUMENT_PORT];
	close(SESSION_PROGRAM_FD);
	prctl(PR_SET_NAME, SESSION_HELPER_NAME);
	sigfillset(&all);
	sigprocmask(SIG_SETMASK, &all, NULL);
	if (session_joins_attempt(&h.spec) && !join_job(&h, leader))
		return EXIT_RUN_FAILED;
	if (h.spec.kind == SESSION_INPUT)
		return input_helper_run(&h.spec);
	h.signal_fd = signalfd(-1, &all, SFD_CLOEXEC | SFD_NONBLOCK);
	channels_init(&h.channels, (struct channels_owner){.context = &h,
							   .handle = handle_record,
							   .connected = handle_connected});
	agent_server_init(&h.server, &h.channels, SESSION_LISTENER_FD, &h.spec);
	h.command = (struct session_command){.argv = argv + ARGUMENT_COUNT + 1,
					     .signalled_leader =
						     h.spec.kind == SESSION_SIGNAL ? leader : 0,
					     .channels = &h.channels,
					     .guard_fds = {-1, -1},
					     .held_input_fd = -1};
	if (h.spec.kind == SESSION_FORWARD) {
		fd_raise_limit();
		job_port_init(&h.port, &h.channels, h.spec.port, leader);
	}
	serve(&h);

	const bool was_running = h.command.pid != 0;

	agent_server_fini(&h.server);
	session_command_hold_input(&h.command);
	channels_fini(&h.channels);
	session_command_end(&h.command);
	return job_exit_code(&h, was_running);
}
