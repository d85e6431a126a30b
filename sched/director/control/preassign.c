/* Orders that wait for a slot.
 *
 * Between the end of a job and the next one's beginning lies a commit, and meanwhile the slot does nothing: of jobs that take a
 * millisecond that is half of the time. So a worker whose jobs are over at once is given some more than it has slots for. Their
 * assignment is committed as ever, and their order goes out with the word that a slot is free.
 *
 * Nobody is to wait long for that: behind one that takes its time after all a job goes back to the queue. Nor may it matter that
 * a new director does not know whether the order went out: only who may begin again (`on_lost = restart`) stands behind others. */
#include "core/base/must.h"
#include "sched/director/control/internal.h"

#define BRIEF_US  UINT64_C(20000)
#define BEHIND_US UINT64_C(100000)

/* A worker without slots drains, and ends what goes on there. */
static bool has_slot(const struct hand *h, const struct entry *e)
{
	uint32_t ordered = h->used - h->behind - !e->behind;

	return h->slots == 0 || ordered < h->slots;
}

bool behind_passes(struct director *d, struct entry *e)
{
	struct hand *h = e->hand;

	if (has_slot(h, e)) {
		h->behind -= e->behind;
		e->behind = false;
		h->behind_us = d->now_us;
		return true;
	}
	if (!e->behind) {
		if (h->behind++ == 0)
			h->behind_us = d->now_us;
		e->behind = true;
		if (h->behind_us + BEHIND_US < d->due_us)
			d->due_us = h->behind_us + BEHIND_US;
	}
	return false;
}

/* Who was assigned first, and is not just being changed: what is said of it then decides. */
static struct entry *first_behind(const struct hand *h)
{
	struct entry *first = NULL;

	for (struct entry *e = h->jobs; e; e = e->hand_newer)
		first = e->behind && entry_is_settled(e) ? e : first;
	return first;
}

void behind_ended(struct director *d, struct hand *h, uint64_t took_us, struct outbox *o)
{
	if (took_us >= BRIEF_US)
		h->brief = 0;
	else if (h->brief < h->slots)
		h->brief++;
	while (h->behind > 0 && hand_takes_new(&d->crew, h)) {
		struct entry *e = first_behind(h);

		if (!e || !has_slot(h, e))
			return;
		work_order(d, e, o);
		if (e->behind)
			return;
	}
}

void behind_due(struct director *d, struct hand *h)
{
	if (h->behind == 0)
		return;
	if (d->now_us < h->behind_us + BEHIND_US) {
		if (h->behind_us + BEHIND_US < d->due_us)
			d->due_us = h->behind_us + BEHIND_US;
		return;
	}
	h->brief = 0;
	for (struct entry *e = h->jobs, *next; e; e = next) {
		struct job job;

		next = e->hand_newer;
		if (!e->behind || !entry_is_settled(e) || e->state != JOB_EXECUTING ||
		    director_read(d, e, &job) != OK)
			continue;
		job_requeue(&job, "no slot was free in time");
		(void)director_stage(d, e, &job);
	}
	if (h->behind > 0 && d->now_us + BEHIND_US < d->due_us)
		d->due_us = d->now_us + BEHIND_US;
}

void behind_forget(struct hand *h)
{
	for (struct entry *e = h->jobs; e; e = e->hand_newer)
		e->behind = false;
	h->behind = 0;
}
