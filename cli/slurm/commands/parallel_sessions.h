/* Runs many short sessions at the same time, so that they share round trips.
 *
 * A session is a dialogue with its own timeouts and recovery, and takes every response on its
 * connection. It thus cannot be an item of a pipeline, and gets a process with its own connection. */
#pragma once

#include <stdint.h>

/* Prints any error, and returns 0 or 1. What it changes in memory may be lost. */
typedef int slurm_session_task(void *context, uint32_t item);

/* Runs the task once for each item, in any order. Returns 1 if any has failed, and otherwise 0. */
int slurm_run_sessions(uint32_t count, slurm_session_task *task, void *context);
