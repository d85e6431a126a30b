/* witan-launcher: starts jobs as real Unix accounts, and only with a scheduler's ticket.
 *
 *     witan-launcher [CONFIG_FILE]    as root, with a listening socket from systemd
 *
 * This process reads nothing from the socket. It executes itself again for each connection
 * (supervisor.h), so that an upgrade applies without a restart, and it empties the trash. */
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/must.h"
#include "core/base/text.h"
#include "core/os/accept.h"
#include "core/os/clock.h"
#include "core/os/process.h"
#include "core/proto/rpc.h"
#include "sched/worker/launcher/os/supervisor.h"
#include "sched/worker/launcher/os/workdirs.h"

#define CONFIG_FILE     "/etc/witan/witan.conf"
#define CONNECTION_FLAG "--connection"
#define SOCKET_FD       3 /* from systemd; in a supervisor, its connection */
/* One for each job that a keeper can hold, and some for probes. */
#define SUPERVISORS_MAX   (KEEPER_ATTEMPTS_MAX + 16u)
#define TRASH_INTERVAL_MS 1000

struct server {
	const char *config_path;
	char program[PATH_MAX];
	struct launcher_settings settings;
	struct workdirs workdirs;
	uint32_t supervisor_count;
	pid_t cleaner; /* 0: none is running */
	bool has_trash;
	uint64_t next_cleaner_us;
};

static bool open_workdirs(struct server *s)
{
	struct os_error error;

	return launcher_settings_refresh(&s->settings) &&
	       workdirs_open(&s->workdirs, s->settings.directory, &error);
}

static void start_cleaner(struct server *s)
{
	s->next_cleaner_us = clock_now_us() + TRASH_INTERVAL_MS * 1000;
	const pid_t pid = open_workdirs(s) ? process_fork((struct fork_options){0}) : -1;

	if (pid == 0)
		workdirs_become_cleaner(&s->workdirs);
	s->cleaner = pid > 0 ? pid : 0;
	s->has_trash = pid < 0;
}

/* Of our environment, a supervisor needs only PATH, on which it looks for the tools of images. */
static void exec_supervisor(const struct server *s)
{
	char **path = environ;

	while (*path && !text_has_prefix(*path, "PATH="))
		path++;
	execle(s->program, LAUNCHER_PROGRAM, CONNECTION_FLAG, s->config_path, (char *)NULL,
	       (char *[]){*path, NULL});
}

static void accept_connection(struct server *s)
{
	const int fd = accept_or_pause(SOCKET_FD, SOCK_CLOEXEC);

	if (fd < 0)
		return;
	const struct fork_options options = {.death_signal = SIGTERM};
	const pid_t pid = s->supervisor_count < SUPERVISORS_MAX ? process_fork(options) : -1;

	if (pid == 0) {
		if (dup2(fd, SOCKET_FD) >= 0)
			exec_supervisor(s);
		_exit(127);
	}
	s->supervisor_count += pid > 0;
	close(fd);
}

static void handle_signal(struct server *s, int signal_fd)
{
	struct signalfd_siginfo info;
	pid_t pid;

	if (read(signal_fd, &info, sizeof(info)) == sizeof(info) && info.ssi_signo == TRASH_SIGNAL)
		s->has_trash = true;
	while ((pid = waitpid(-1, NULL, WNOHANG)) > 0) {
		if (pid == s->cleaner)
			s->cleaner = 0;
		else
			s->supervisor_count--;
	}
}

[[noreturn]] static void serve(const char *config_path)
{
	static struct server s;
	sigset_t signals;

	for (int n = 1; n < NSIG; n++) /* jobs would inherit ignored signals */
		signal(n, SIG_DFL);
	sigemptyset(&signals);
	sigaddset(&signals, SIGCHLD);
	sigaddset(&signals, TRASH_SIGNAL);
	sigprocmask(SIG_SETMASK, &signals, NULL);
	struct pollfd fds[] = {{.fd = SOCKET_FD, .events = POLLIN},
			       {.fd = signalfd(-1, &signals, SFD_CLOEXEC), .events = POLLIN}};
	const ssize_t len = readlink("/proc/self/exe", s.program, sizeof(s.program) - 1);

	must(fds[1].fd >= 0 && len > 0);
	s.config_path = config_path;
	s.workdirs.main_pid = getpid();
	launcher_settings_init(&s.settings, config_path);
	s.has_trash = open_workdirs(&s);
	if (s.has_trash)
		workdirs_discard_private(&s.workdirs);
	for (;;) {
		if (s.has_trash && s.cleaner == 0 && clock_now_us() >= s.next_cleaner_us)
			start_cleaner(&s);
		if (poll(fds, 2, s.has_trash ? TRASH_INTERVAL_MS : -1) <= 0)
			continue;
		if (fds[1].revents)
			handle_signal(&s, fds[1].fd);
		if (fds[0].revents)
			accept_connection(&s);
	}
}

static bool has_listener(void)
{
	int listening = 0, domain = 0;
	socklen_t size = sizeof(int);

	return getsockopt(SOCKET_FD, SOL_SOCKET, SO_ACCEPTCONN, &listening, &size) == 0 &&
	       getsockopt(SOCKET_FD, SOL_SOCKET, SO_DOMAIN, &domain, &size) == 0 && listening &&
	       domain == AF_UNIX;
}

int main(int argc, char **argv)
{
	const char *config_path = argc > 1 ? argv[argc - 1] : CONFIG_FILE;
	const bool is_supervisor = argc == 3 && strcmp(argv[1], CONNECTION_FLAG) == 0;

	if (getuid() != 0 || config_path[0] != '/' ||
	    (!is_supervisor && (argc > 2 || !has_listener()))) {
		fputs(LAUNCHER_PROGRAM
		      " is started by witan-launcher.socket; see witan-launcher(1)\n",
		      stderr);
		return EXIT_USAGE;
	}
	umask(022);
	prctl(PR_SET_DUMPABLE, 0); /* it sees the secrets of jobs */
	(void)fcntl(SOCKET_FD, F_SETFD, FD_CLOEXEC);
	if (is_supervisor)
		return supervisor_main(SOCKET_FD, config_path);
	serve(config_path);
}
