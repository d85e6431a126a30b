/* A list of events in the order of the log. */
#include "cli/watcher/event_queue.h"

#include <stdlib.h>

#include "core/base/must.h"

void event_queue_init(struct event_queue *queue)
{
	*queue = (struct event_queue){0};
	TAILQ_INIT(&queue->events);
}

void event_queue_fini(struct event_queue *queue)
{
	for (struct queued_event *item = TAILQ_FIRST(&queue->events), *next; item; item = next) {
		next = TAILQ_NEXT(item, link);
		free(item);
	}
}

static struct queued_event *find_job(struct queued_event *from, struct id job)
{
	while (from && !id_equal(from->event.job, job))
		from = TAILQ_NEXT(from, link);
	return from;
}

void event_queue_add(struct event_queue *queue, const struct job_event *event)
{
	struct queued_event *item = must_calloc(1, sizeof(*item));

	item->event = *event;
	item->is_held = find_job(TAILQ_FIRST(&queue->events), event->job) != NULL;
	TAILQ_INSERT_TAIL(&queue->events, item, link);
	queue->count++;
}

void event_queue_remove(struct event_queue *queue, struct queued_event *item)
{
	struct queued_event *successor = find_job(TAILQ_NEXT(item, link), item->event.job);

	if (successor)
		successor->is_held = false;
	TAILQ_REMOVE(&queue->events, item, link);
	queue->count--;
	free(item);
}

struct queued_event *event_queue_next_new(const struct event_queue *queue)
{
	struct queued_event *item = TAILQ_FIRST(&queue->events);

	while (item && (item->is_held || item->retry.failures > 0))
		item = TAILQ_NEXT(item, link);
	return item;
}

struct queued_event *event_queue_next_retry(const struct event_queue *queue)
{
	struct queued_event *item, *first = NULL;

	TAILQ_FOREACH (item, &queue->events, link)
		if (item->retry.failures > 0 &&
		    (!first || item->retry.due_ms < first->retry.due_ms))
			first = item;
	return first;
}
