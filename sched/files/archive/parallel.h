/* Runs one function on several threads, in a program that is otherwise single-threaded. */
#pragma once

#include <stdint.h>

#define PARALLEL_THREADS_MAX 4u

/* The processors that this process may use, but at most PARALLEL_THREADS_MAX. */
uint32_t parallel_thread_count(void);
/* Calls `work` with contexts[0] on this thread, and with each further one on a thread of its own. A
 * context is left out if its thread cannot be started, as under `--processes`, so the calls must take
 * their work from a common queue. The process is single-threaded again when this returns. */
void parallel_run(void *(*work)(void *context), void *const *contexts, uint32_t count);
