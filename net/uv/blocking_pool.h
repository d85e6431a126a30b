/* Work that may hang for many seconds, or for ever: a name server that is gone, a network's file system. It has threads
 * of its own, at most BLOCKING_THREADS_MAX, which end when nothing is left to do: the loop's pool belongs to the disk, and
 * nobody waits for a thread when the node ends. */
#ifndef NET_UV_BLOCKING_POOL_H
#define NET_UV_BLOCKING_POOL_H

#include <stdbool.h>
#include <uv.h>

struct blocking_pool; /* opaque */

/* First member of what the caller asks for; its memory is the errand's until `done`, which frees it. */
struct blocking_task {
	struct blocking_task *next;
	void (*run)(struct blocking_task *task); /* in a thread */
	/* In the loop; `late`: the errands were closed meanwhile, and nothing is left but to free it, in any thread. */
	void (*done)(struct blocking_task *task, bool cancelled);
};

struct blocking_pool *blocking_pool_open(uv_loop_t *loop);
/* In the order they came, as threads are free. */
void blocking_pool_submit(struct blocking_pool *pool, struct blocking_task *task);
/* What has not begun is done late. Frees itself once the loop has run and the last thread has ended. */
void blocking_pool_close(struct blocking_pool *pool);

#endif
