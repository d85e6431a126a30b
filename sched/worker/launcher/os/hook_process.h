/* Runs the command of a hook, and kills it at its timeout. The caller is a subreaper without other
 * children, and blocks SIGCHLD. */
#pragma once

#include <stdint.h>

#define HOOK_FAILURE_SIZE 128u

struct hook_process {
	const char *command; /* for /bin/sh -c */
	char *variables;     /* NAME=value lines, which are split in place */
	uint32_t timeout_s;
	int null_fd;
	int lock_fd;    /* its processes keep this lock if they cannot be killed */
	int connection; /* it is killed when this becomes readable */
	int signal_fd;  /* for SIGCHLD, and SIGTERM, which also kills it */
};

/* If it fails, `failure` is the first line of its output, or else how it has ended. */
bool hook_process_run(const struct hook_process *process, char failure[HOOK_FAILURE_SIZE]);
