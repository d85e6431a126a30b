/* The keeper's doors: the small process `witan keeper` that owns the running children, and how an agent finds it.
 *
 * It listens on a Unix socket in the data directory; one agent at a time talks to it, the newest one, of our own user
 * or root. The words are framed as in sched/proto/keeper_protocol.h. It needs no event loop library: one poll over the listener,
 * the agent, signals and one timer of CLOCK_BOOTTIME. */
#ifndef SCHED_KEEPER_OS_DAEMON_H
#define SCHED_KEEPER_OS_DAEMON_H

/* Where in the data directory it listens; beside it stand keeper.sock.pid and, unless it has a unit, keeper.sock.log. */
#define KEEPER_SOCKET "keeper.sock"

/* Program `witan keeper --socket PATH [--node ID] [--cgroup none|auto|PATH] [--user NAME] [--listen FD]`. Returns the
 * exit code. With --listen it goes into the background on that inherited listener; --unit-error TEXT says why it
 * was not started in its own unit. `witan keeper --service` gets its options from the agent (service_uv.h). */
int keeper_main(int argc, char **argv);

/* How one is started. */
struct keeper_start_options {
	const char *data_dir; /* its agent's data directory */
	const char *program;  /* the path of this very binary; NULL: /proc/self/exe */
	const char *node;     /* its agent's id */
	const char *user;     /* whom jobs run as; NULL or "": its own choice */
	const char *cgroup;   /* NULL: auto */
	const char *
		service; /* the systemd socket that starts it; NULL, "" or unreachable: it is started as our child */
	/* Requests to `service` since a keeper last answered; the caller resets it then. */
	unsigned unanswered;
};

/* A connected, non-blocking, close-on-exec stream socket to the keeper of that data directory, which is started when none
 * listens. Blocks for a few milliseconds at most. Negative errno when it can not be done. A keeper that is just ending
 * still takes a call, which then falls before it is answered: call again. */
int keeper_connect(struct keeper_start_options *options);

#endif
