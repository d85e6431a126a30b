/* The command of a session, on a terminal or on pipes.
 *
 * The command reads an end of file only after the client's RECORD_END. If the session ends before
 * that, the helper keeps the pipe open for as long as anything can read from it. If the helper is
 * killed, the kernel kills the command's process group before it closes the pipe. */
#pragma once

#include <sys/types.h>

#include "net/session/channels.h"

struct session_command {
	char **argv;
	pid_t signalled_leader; /* if set, `argv` is not executed, but names a signal for that job */
	struct channels *channels;
	bool started;
	pid_t pid; /* leads a session; 0 unless it is running */
	bool has_terminal;
	int exit_code; /* or 128 + signal */
	char error[RECORD_TEXT_MAX];
	bool exit_sent;
	int guard_fds[2];  /* see open_guard(); -1 at first */
	int held_input_fd; /* -1 at first */
};

/* Handle RECORD_START, RECORD_RESIZE and RECORD_SIGNAL. */
void session_command_handle(struct session_command *command, const struct record *record);
/* Call after SIGCHLD. */
void session_command_reap(struct session_command *command);
/* Send the exit code, once the output is complete. */
void session_command_turn(struct session_command *command);
/* Take the command's input from the channels if it is incomplete. Call before closing them. */
void session_command_hold_input(struct session_command *command);
/* If it is still running, send SIGHUP to its processes, and after a few seconds SIGKILL. Then wait
 * until the held input has no reader. */
void session_command_end(struct session_command *command);
