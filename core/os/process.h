/* Starts, awaits and ends child processes. Only the few files that `fork:` names in test/tidy/layers.conf
 * create one in another way: the keeper's start of a job, those that need the flags of clone(), and a
 * call of daemon(). */
#pragma once

#include <limits.h>
#include <stdint.h>
#include <sys/types.h>

#include "core/base/err.h"

#define PROCESS_FDS_MAX 4u

struct process_options {
	char *const *argv;
	const char *program;      /* a path; NULL for argv[0] */
	char *const *environment; /* NULL for ours */
	/* Duplicated in order, in the child. This clears close-on-exec even if both are equal. */
	struct process_fd {
		int from, to;
	} fds[PROCESS_FDS_MAX];
	uint32_t fd_count;
	bool search_path; /* for a program without a slash */
	bool own_process_group;
	bool block_sigint;
};

/* The path of a helper, which is next to this program. */
void helper_find(const char *name, char path[PATH_MAX]);
/* getenv(), with the type of the callback that modules without I/O take. */
const char *process_getenv(const char *name);
/* Returns 0 with `pid` set, or an errno value. */
MUST_USE int process_spawn(const struct process_options *options, pid_t *pid);
/* Also connects the child's standard input to a stream socket. Returns our end, or a negative
 * errno value. */
MUST_USE int process_spawn_connected(struct process_options options, pid_t *pid);

enum process_group { PROCESS_SAME_GROUP, PROCESS_OWN_GROUP, PROCESS_OWN_SESSION };

struct fork_options {
	/* The child gets it when the calling thread ends; 0 for none. A change of its user or its
	 * capabilities clears that. The child must be in our PID namespace. */
	int death_signal;
	enum process_group group;
	bool unblocks_signals;
};

/* Returns like fork(). A child with a `death_signal` exits here if its parent has gone already. */
MUST_USE pid_t process_fork(struct fork_options options);

/* Whether a child has exited, or does so in time. It is not reaped, so the ids of its group and its
 * session cannot be reused yet. */
bool process_exits_within(pid_t pid, uint32_t timeout_ms);
/* Reap a child, and return its wait status. That is 0 if SIGCHLD is ignored. */
int process_wait(pid_t pid);
/* Send SIGKILL, then process_wait(). */
int process_kill(pid_t pid);
/* Send SIGTERM to the group that a child leads, and SIGKILL once the child has exited or `grace_ms` has
 * passed. Then process_wait(). */
int process_terminate_group(pid_t pid, uint32_t grace_ms);
/* A wait status as a shell reports it: the exit code, or 128 plus the signal. */
int process_exit_code(int status);
/* For a process that goes on without exec: close all but the standard descriptors, unblock all
 * signals, and take `name` in ps. */
void process_become_helper(const char *name);
