/* Long polls, in a chained hash table by job id. */
#include "sched/director/model/waiter.h"

#include <stdlib.h>

#include "core/base/must.h"
#include "sched/api/jobs.h"

void waiters_init(struct waiters *w)
{
	*w = (struct waiters){.next_deadline_us = UINT64_MAX};
}

static size_t bucket_index(struct id job)
{
	return id_hash(job) % WAITER_BUCKETS;
}

static struct waiter *take(struct waiters *w, struct waiter *waiter)
{
	must(w->count > 0);
	LIST_REMOVE(waiter, link);
	w->count--;
	return waiter;
}

enum err waiters_add(struct waiters *w, const struct waiter *waiter)
{
	struct waiter_list *bucket = &w->buckets[bucket_index(waiter->job)];
	struct waiter *other, *copy;
	uint32_t same_job = 0;

	LIST_FOREACH (other, bucket, link)
		same_job += id_equal(other->job, waiter->job);
	if (w->count >= WAITERS_MAX || same_job >= WAITERS_PER_JOB_MAX)
		return ERR_FULL;
	copy = malloc(sizeof(*copy));
	must(copy);
	*copy = *waiter;
	LIST_INSERT_HEAD(bucket, copy, link);
	w->count++;
	if (copy->deadline_us < w->next_deadline_us)
		w->next_deadline_us = copy->deadline_us;
	return OK;
}

bool waiters_has(const struct waiters *w, struct id job)
{
	const struct waiter *waiter;

	LIST_FOREACH (waiter, &w->buckets[bucket_index(job)], link)
		if (id_equal(waiter->job, job))
			return true;
	return false;
}

struct waiter *waiters_take_changed(struct waiters *w, struct id job, uint64_t cursor)
{
	struct waiter *waiter;

	LIST_FOREACH (waiter, &w->buckets[bucket_index(job)], link)
		if (id_equal(waiter->job, job) && job_cursor_changed(cursor, waiter->cursor))
			return take(w, waiter);
	return NULL;
}

/* Scans the table only once next_deadline_us has passed. */
struct waiter *waiters_take_expired(struct waiters *w, uint64_t now_us)
{
	uint64_t next_deadline_us = UINT64_MAX;

	if (now_us < w->next_deadline_us)
		return NULL;
	for (uint32_t i = 0; i < WAITER_BUCKETS; i++) {
		struct waiter *waiter;

		LIST_FOREACH (waiter, &w->buckets[i], link) {
			if (waiter->deadline_us <= now_us)
				return take(w, waiter);
			if (waiter->deadline_us < next_deadline_us)
				next_deadline_us = waiter->deadline_us;
		}
	}
	w->next_deadline_us = next_deadline_us;
	return NULL;
}

struct waiter *waiters_take_any(struct waiters *w)
{
	for (uint32_t i = 0; w->count > 0 && i < WAITER_BUCKETS; i++)
		if (!LIST_EMPTY(&w->buckets[i]))
			return take(w, LIST_FIRST(&w->buckets[i]));
	must(w->count == 0);
	w->next_deadline_us = UINT64_MAX;
	return NULL;
}

void waiters_fini(struct waiters *w)
{
	struct waiter *waiter;

	while ((waiter = waiters_take_any(w)))
		free(waiter);
}

void waiters_remove_link(struct waiters *w, uint64_t link)
{
	if (link == 0 || w->count == 0)
		return;
	for (uint32_t i = 0; i < WAITER_BUCKETS; i++) {
		for (struct waiter *waiter = LIST_FIRST(&w->buckets[i]), *next; waiter;
		     waiter = next) {
			next = LIST_NEXT(waiter, link);
			if (waiter->reply.peer.link == link)
				free(take(w, waiter));
		}
	}
}
