/* Serves this process's standard input to each attempt of a job, from a child process. */
#pragma once

#include "cli/session/locate.h"

/* `address` has the key that the job names, and `c` tells where the cluster is. Returns the child, or 0
 * after printing an error. A job that reads its input then fails. */
pid_t input_sender_start(const struct client *c, const struct config *config, struct id job,
			 const struct session_address *address);
/* Call once the job has ended, or is left alone. `sender` may be 0. */
void input_sender_stop(pid_t sender);
