/* Runs witan-files for the CLI, connected by a pipe. Functions print their errors. */
#pragma once

#include <sys/types.h>

#include "core/base/bytes.h"

#define FILES_CHILD_SOCKET (-1)
#define FILES_PIPE_BYTES   (1 << 20)

struct files_child {
	pid_t pid; /* 0 if it is not running */
	int fd;
};

/* `arguments` holds NUL-terminated strings. The pipe becomes the child's `child_fd`, stdin or
 * stdout. With FILES_CHILD_SOCKET, its stdin is a socket instead. */
bool files_child_start(struct files_child *child, const char *verb, const char *directory,
		       struct bytes arguments, int child_fd);
/* Send a list over its socket, with the length in front. If the child has ended, the next read tells. */
void files_child_send(const struct files_child *child, struct bytes list);
/* Close the pipe and wait. Returns whether it succeeded, or was not running. */
bool files_child_finish(struct files_child *child);
/* The same for an unpacker whose stream breaks off for a reason that the user knows. It does not
 * report the truncation. */
void files_child_abandon(struct files_child *child);
/* End a child that only reads files. */
void files_child_kill(struct files_child *child);
