/* A thread whose Landlock domain and call_filter.h its child processes inherit.
 *
 * Abstract Unix sockets go with the network, so a sandbox's namespaces leave those of the node's user open.
 * Landlock closes them. Processes in separate domains can neither trace each other nor connect, as the tasks
 * and sessions of a job must. A domain cannot be joined, so one thread holds it and starts all processes
 * of a sandbox. */
#pragma once

#include "sched/shared/proto/os_error.h"

struct confined_thread;

/* Returns NULL on failure, and sets errno. */
struct confined_thread *confined_thread_open(struct os_error *error);
/* Run `function` there and wait for it, after the calls of other threads. Passes errno back. */
void confined_thread_call(struct confined_thread *thread, void (*function)(void *), void *argument);
/* Kills its children that have PR_SET_PDEATHSIG. */
void confined_thread_close(struct confined_thread *thread);
