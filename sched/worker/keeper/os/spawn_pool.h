/* A thread pool that spawns job processes. vfork blocks its caller until exec, so threads let
 * several jobs start at once, and a program on an unresponsive file server delays neither lease
 * enforcement nor other jobs.
 *
 * More than four threads are no faster, so the pool grows beyond that only when all are stalled.
 * Threads live as long as the pool, because PR_SET_PDEATHSIG kills a thread's children when it
 * exits. */
#pragma once

#include "sched/worker/spawn/exec.h"

struct spawn_pool;

/* `launcher` is borrowed. */
struct spawn_pool *spawn_pool_open(struct launcher *launcher);
/* No spawn may be pending. */
void spawn_pool_close(struct spawn_pool *pool);

/* Queue a spawn. `context` is returned with the result. The output paths are borrowed, also by the
 * resulting pump; the rest of `spawn` is copied. */
void spawn_pool_submit(struct spawn_pool *pool, const struct spawn_request *spawn, void *context,
		       uint64_t now_us);
/* Queue only a result, which says that the spawn has failed for `reason`. `err` is as in launch_result. */
void spawn_pool_refuse(struct spawn_pool *pool, void *context, enum err err, const char *reason);
/* Take the result of one finished spawn. False if none is ready. */
bool spawn_pool_take_result(struct spawn_pool *pool, uint64_t now_us, struct launch_result *out,
			    void **context);
/* Delay until spawn_pool_take_result() should be called again; -1 if no spawn is pending. */
int spawn_pool_poll_timeout_ms(const struct spawn_pool *pool, uint64_t now_us);
/* Whether `pid` belongs to a spawn whose result has not been taken. */
bool spawn_pool_has_pid(const struct spawn_pool *pool, int32_t pid);
