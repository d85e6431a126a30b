/* The job events that a watcher has read, and its command has not taken yet.
 *
 * An event whose run failed stays while those of other jobs pass it. The events of one job keep their
 * order. A first run comes before any retry. */
#pragma once

#include <sys/queue.h>

#include "cli/watcher/handler.h"
#include "sched/shared/api/job_events.h"

/* Beyond this the watcher reads no more, and the events wait in the cluster. */
#define EVENT_QUEUE_MAX 10000u

struct queued_event {
	struct job_event event;
	struct handler_retry retry; /* since the watcher started */
	bool is_held;               /* behind an earlier event of its job */
	TAILQ_ENTRY(queued_event) link;
};

struct event_queue {
	TAILQ_HEAD(, queued_event) events;
	uint32_t count;
	struct job_event_cursor cursor; /* of the last event that was read */
};

/* The queue must not be moved afterwards. */
void event_queue_init(struct event_queue *queue);
void event_queue_fini(struct event_queue *queue);
void event_queue_add(struct event_queue *queue, const struct job_event *event);
/* Frees `item`. */
void event_queue_remove(struct event_queue *queue, struct queued_event *item);
/* The first event that has not had a run, and the failed one that is due first. NULL if there is none. */
struct queued_event *event_queue_next_new(const struct event_queue *queue);
struct queued_event *event_queue_next_retry(const struct event_queue *queue);
