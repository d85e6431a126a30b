/* Starts under way. Who starts a process stands still until that has called exec. Here threads do, and not the keeper: so several
 * begin at one time, and a program on a server that does not answer holds up neither leases nor other jobs.
 *
 * Four threads are as quick as more. Another one is begun only when none of those has come back for a while; and all live as long as
 * we do, for with them their children would die. */
#ifndef SCHED_KEEPER_OS_SPAWN_POOL_H
#define SCHED_KEEPER_OS_SPAWN_POOL_H

#include <stdbool.h>

#include "sched/keeper/os/exec.h"

struct spawn_pool;

/* `launcher` is borrowed. */
struct spawn_pool *spawn_pool_open(struct launcher *launcher);
/* When none is under way. */
void spawn_pool_close(struct spawn_pool *pool);

/* Begins now or when a thread is free. `with` comes back with the result. The names of its files must stay until then; the rest
 * of `spawn` is copied. */
void spawn_pool_submit(struct spawn_pool *pool, const struct spawn_request *spawn, void *context,
		       uint64_t now_us);
/* The result of one; false when there is none (for now). */
bool spawn_pool_take_result(struct spawn_pool *pool, uint64_t now_us, struct launch_result *out,
			    void **context);
/* When to ask for that again, in milliseconds; -1: none is under way. */
int spawn_pool_poll_timeout_ms(const struct spawn_pool *pool, uint64_t now_us);
/* This child of ours is one of those under way. */
bool spawn_pool_has_pid(const struct spawn_pool *pool, int32_t pid);

#endif
