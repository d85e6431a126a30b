/* A thread pool for work that may block indefinitely, such as DNS lookups and reads from network
 * file systems.
 *
 * It is separate from libuv's pool so that it cannot starve disk I/O. It has at most
 * BLOCKING_THREADS_MAX threads, which exit when idle and are detached, so that shutdown never waits
 * for them. */
#pragma once

#include <sys/queue.h>
#include <uv.h>

struct blocking_pool; /* opaque */

/* Embed this as the first member of a request. The pool owns the request until it calls `done`,
 * which must free it. */
struct blocking_task {
	STAILQ_ENTRY(blocking_task) entry;
	void (*run)(struct blocking_task *task); /* called on a pool thread */
	/* Called on the loop thread. If `cancelled`, the pool has been closed: the call may come
	 * from any thread and must only free the task. */
	void (*done)(struct blocking_task *task, bool cancelled);
};

struct blocking_pool *blocking_pool_open(uv_loop_t *loop);
/* Queue a task. Tasks start in submission order. */
void blocking_pool_submit(struct blocking_pool *pool, struct blocking_task *task);
/* Returns whether the task still waits for a thread, and if so tries again to start one. */
bool blocking_pool_retry(struct blocking_pool *pool, const struct blocking_task *task);
/* Close the pool without waiting. Queued tasks never run. Every outstanding task gets done(task,
 * true): at once, or on its own thread if it is still running. The pool is freed when its handle
 * has closed and its last thread exits. */
void blocking_pool_close(struct blocking_pool *pool);
