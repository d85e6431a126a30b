/* The helper of a session that carries a job's standard input. README.md has the protocol.
 *
 * Its standard output is the pipe that the command reads. Its standard input ends when the command
 * has exited. The supervisor holds the pipe open too, and closes it only if the helper exits with 0. */
#pragma once

#include "sched/shared/proto/exec/session_spec.h"

/* Until the job has read this much, the helper reports what it has read, and the client consumes no
 * more of its own input than that. Afterwards the client reads ahead. */
#define INPUT_EXACT_BYTES (64u << 10)

/* Returns 0 if all of the input is in the pipe, or if the pipe has no reader left. */
int input_helper_run(const struct session_spec *spec);
