/* Runs work off the event loop, one item at a time and in order.
 *
 * libuv's pool has a thread for each queue, so that one queue never waits for another. */
#pragma once

#include <stdint.h>
#include <sys/queue.h>
#include <uv.h>

struct work_item {
	void *context;
	void (*run)(void *context);  /* on the other thread */
	void (*done)(void *context); /* on the loop; also for a cancelled item */
	bool is_cancelled;           /* set it to skip `run`, unless that has begun */
	STAILQ_ENTRY(work_item) entry;
};

struct work_queue {
	uv_work_t work; /* for the first item; must be first */
	uv_loop_t *loop;
	STAILQ_HEAD(, work_item) items;
	uint32_t count;
};

/* `queue` must not move afterwards. */
void work_queue_init(struct work_queue *queue, uv_loop_t *loop);
/* Borrows `item` until its `done` is called. */
void work_queue_add(struct work_queue *queue, struct work_item *item);
