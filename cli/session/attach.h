/* Connects our standard streams, terminal and signals to the command of a session. */
#pragma once

#include "cli/session/connection.h"

enum attach_end {
	ATTACH_EXITED,    /* the command has exited, and all its output is written */
	ATTACH_LEFT,      /* because of a signal or the escape sequence */
	ATTACH_JOB_ENDED, /* before the command did; the client's `error` is not reported */
	ATTACH_FAILED,    /* this is reported */
};

/* Start the command and wait for it. `exit_code` is what this process should exit with. */
enum attach_end session_attach(struct client *c, const struct session_address *address,
			       bool with_terminal, int *exit_code);
