#include "sched/director/model/waiter.h"

#include <stdlib.h>

#include "core/base/must.h"
#include "sched/api/jobs.h"

void waiters_init(struct waiters *w)
{
	*w = (struct waiters){.next_deadline_us = UINT64_MAX};
}

static struct waiter **bucket_of(struct waiters *w, struct id job)
{
	return &w->buckets[id_hash(job) % WAITER_BUCKETS];
}

static struct waiter *take(struct waiters *w, struct waiter **index)
{
	struct waiter *waiter = *index;

	must(w->count > 0);
	*index = waiter->next;
	waiter->next = NULL;
	w->count--;
	return waiter;
}

enum err waiters_add(struct waiters *w, const struct waiter *waiter)
{
	struct waiter **bucket = bucket_of(w, waiter->job), *copy;
	uint32_t same_job = 0;

	for (struct waiter *index = *bucket; index; index = index->next)
		same_job += id_equal(index->job, waiter->job);
	if (w->count >= WAITERS_MAX || same_job >= WAITERS_PER_JOB_MAX)
		return ERR_FULL;
	copy = malloc(sizeof(*copy));
	must(copy);
	*copy = *waiter;
	copy->next = *bucket;
	*bucket = copy;
	w->count++;
	if (copy->deadline_us < w->next_deadline_us)
		w->next_deadline_us = copy->deadline_us;
	return OK;
}

bool waiters_has(const struct waiters *w, struct id job)
{
	for (struct waiter *index = w->buckets[id_hash(job) % WAITER_BUCKETS]; index;
	     index = index->next)
		if (id_equal(index->job, job))
			return true;
	return false;
}

struct waiter *waiters_take_changed(struct waiters *w, struct id job, uint64_t cursor)
{
	for (struct waiter **index = bucket_of(w, job); *index; index = &(*index)->next)
		if (id_equal((*index)->job, job) && job_cursor_changed(cursor, (*index)->cursor))
			return take(w, index);
	return NULL;
}

/* Looks at all only when someone's time is over, or was and he has gone. */
struct waiter *waiters_take_expired(struct waiters *w, uint64_t now_us)
{
	uint64_t next_deadline_us = UINT64_MAX;

	if (now_us < w->next_deadline_us)
		return NULL;
	for (uint32_t i = 0; i < WAITER_BUCKETS; i++) {
		for (struct waiter **index = &w->buckets[i]; *index; index = &(*index)->next) {
			if ((*index)->deadline_us <= now_us)
				return take(w, index);
			if ((*index)->deadline_us < next_deadline_us)
				next_deadline_us = (*index)->deadline_us;
		}
	}
	w->next_deadline_us = next_deadline_us;
	return NULL;
}

struct waiter *waiters_take_any(struct waiters *w)
{
	for (uint32_t i = 0; w->count > 0 && i < WAITER_BUCKETS; i++)
		if (w->buckets[i])
			return take(w, &w->buckets[i]);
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
		struct waiter **index = &w->buckets[i];

		while (*index) {
			if ((*index)->reply.peer.link == link)
				free(take(w, index));
			else
				index = &(*index)->next;
		}
	}
}
