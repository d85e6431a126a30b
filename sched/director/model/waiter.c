/* The table of clients that wait for a job to change. */
#include "sched/director/model/waiter.h"

#include <stdlib.h>

#include "core/base/must.h"
#include "sched/shared/api/jobs.h"

void waiters_init(struct waiters *w)
{
	request_table_init(&w->table, WAITERS_MAX);
	w->next_deadline_us = UINT64_MAX;
}

static struct waiter *take(struct waiters *w, struct waiter *waiter)
{
	if (waiter) {
		request_table_remove(&w->table, waiter->slot);
		w->next_deadline_us = request_table_deadline_us(&w->table);
	}
	return waiter;
}

static void set_deadline(struct waiters *w, struct waiter *waiter, uint64_t deadline_us)
{
	must(deadline_us != UINT64_MAX);
	waiter->deadline_us = deadline_us;
	request_table_set_deadline(&w->table, waiter->slot, deadline_us);
	w->next_deadline_us = request_table_deadline_us(&w->table);
}

enum err waiters_add(struct waiters *w, const struct waiter *waiter)
{
	if (w->table.count >= WAITERS_MAX ||
	    request_table_count_subject(&w->table, waiter->job) >= WAITERS_PER_JOB_MAX)
		return ERR_FULL;
	struct waiter *copy = must_malloc(sizeof(*copy));

	*copy = *waiter;
	copy->slot = request_table_add(&w->table, copy, copy->job, copy->reply.peer.link);
	set_deadline(w, copy, copy->deadline_us);
	return OK;
}

bool waiters_has(const struct waiters *w, struct id job)
{
	return request_table_find(&w->table, job) != NULL;
}

struct waiter *waiters_take_changed(struct waiters *w, struct id job, uint64_t cursor)
{
	struct waiter *waiter = request_table_find(&w->table, job);

	while (waiter && !job_cursor_changed(cursor, waiter->cursor))
		waiter = request_table_next(&w->table, waiter->slot);
	return take(w, waiter);
}

void waiters_expire_changed(struct waiters *w, struct id job, uint64_t cursor, uint64_t now_us)
{
	uint32_t count = 0;

	for (struct waiter *waiter = request_table_find(&w->table, job); waiter;
	     waiter = request_table_next(&w->table, waiter->slot)) {
		if (!job_cursor_changed(cursor, waiter->cursor))
			continue;
		const uint64_t due_us = now_us + (1 + count++ / WAITER_BATCH) * WAITER_BATCH_US;

		if (due_us < waiter->deadline_us)
			set_deadline(w, waiter, due_us);
	}
}

struct waiter *waiters_take_expired(struct waiters *w, uint64_t now_us)
{
	return take(w, request_table_find_due(&w->table, now_us));
}

struct waiter *waiters_take_any(struct waiters *w)
{
	return waiters_take_expired(w, UINT64_MAX);
}

void waiters_fini(struct waiters *w)
{
	struct waiter *waiter;

	while ((waiter = waiters_take_any(w)))
		free(waiter);
	request_table_fini(&w->table);
}

struct waiter *waiters_take_link(struct waiters *w, uint64_t link)
{
	return take(w, request_table_find_link(&w->table, link));
}

void waiters_remove_link(struct waiters *w, uint64_t link)
{
	struct waiter *waiter;

	while ((waiter = waiters_take_link(w, link)))
		free(waiter);
}
