/* The `witan keeper` process, which performs the I/O for the keeper core.
 *
 * It listens on a Unix socket in the data directory and speaks sched/proto/keeper_protocol.h. It
 * serves one agent at a time, the newest, which must run as the keeper's user or as root. One
 * poll() covers the sockets, signals, inotify and a CLOCK_BOOTTIME timer, so it needs no event
 * library. */
#ifndef SCHED_KEEPER_OS_DAEMON_H
#define SCHED_KEEPER_OS_DAEMON_H

/* The socket's name in the data directory. The keeper also writes keeper.sock.pid and, unless it
 * has its own systemd unit, keeper.sock.log. */
#define KEEPER_SOCKET "keeper.sock"

/* Run the keeper and return its exit code.
 *
 *     witan keeper --socket PATH [--node ID] [--cgroup none|auto|PATH] [--user NAME] [--listen FD]
 *     witan keeper --service
 *
 * With --listen it daemonizes and serves that inherited listener; --unit-error TEXT explains why it
 * was not started in its own unit. With --service the agent sends the options (service.h). */
int keeper_main(int argc, char **argv);

/* All strings are borrowed. */
struct keeper_start_options {
	const char *data_dir;
	const char *program; /* path of the witan binary; NULL: /proc/self/exe */
	const char *node;    /* node id as text */
	const char *user;    /* default job user; NULL or "": the keeper chooses */
	const char *cgroup;  /* NULL: auto */
	/* The systemd socket that activates the keeper. If NULL, "" or unreachable, the agent
	 * starts it directly. */
	const char *service;
	/* Requests to `service` since a keeper last answered; the caller resets it then. */
	unsigned unanswered;
};

/* Connect to the data directory's keeper, starting one if none is listening. Returns a
 * non-blocking, close-on-exec stream socket, or a negative errno. Blocks for a few milliseconds at
 * most. A keeper that is exiting may close the connection without a response; connect again in that
 * case. */
int keeper_connect(struct keeper_start_options *options);

#endif
