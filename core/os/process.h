/* Finds, starts and reaps helper programs. The keeper starts jobs (sched/worker/spawn/exec.h). */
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
/* Reap a child, and return its wait status. That is 0 if SIGCHLD is ignored. */
int process_wait(pid_t pid);
/* Send SIGKILL, then process_wait(). */
int process_kill(pid_t pid);
/* For a process that goes on without exec: close all but the standard descriptors, unblock all
 * signals, and take `name` in ps. */
void process_become_helper(const char *name);
