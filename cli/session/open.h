/* Finds a job's worker, and waits until a session's helper is ready there. */
#pragma once

#include "cli/session/connection.h"

/* Start a session in a running job, and complete `address`. `step` selects one of several parallel
 * steps, and may be NULL. Prints any error and returns the exit code. */
MUST_USE int session_open(struct client *c, const char *job, const char *step,
			  struct session_open_request request, struct session_address *address);

/* Wait for a job that was submitted with a terminal for `address`, reporting why it waits. Returns
 * EXIT_OK if it is ready or has `ended`, and otherwise an exit code with the client's `error` set.
 * With a zeroed `address`, wait for any job to get a worker. */
MUST_USE int session_await_job(struct client *c, struct id job, struct session_address *address,
			       bool *ended);
