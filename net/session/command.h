/* The command of a session, on a terminal or on pipes. */
#ifndef NET_SESSION_COMMAND_H
#define NET_SESSION_COMMAND_H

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
};

/* Handle RECORD_START, RECORD_RESIZE and RECORD_SIGNAL. */
void session_command_handle(struct session_command *command, const struct record *record);
/* Call after SIGCHLD. */
void session_command_reap(struct session_command *command);
/* Send the exit code, once the output is complete. */
void session_command_turn(struct session_command *command);
/* If it is still running, send SIGHUP to its processes, and after a few seconds SIGKILL. */
void session_command_hang_up(struct session_command *command);

#endif
