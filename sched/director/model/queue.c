#include "sched/director/model/queue.h"

#include <stddef.h>

#include "core/base/must.h"

void queue_init(struct queue *q)
{
	*q = (struct queue){0};
}

/* Behind whom `age` belongs; NULL: at the head. What is new stands near the newest, what comes back near the oldest: both
 * ends are looked at in turns. */
static struct place_in_queue *find_before(struct place_in_queue *old, struct place_in_queue *new,
					  uint64_t age)
{
	while (new &&age < new->age) {
		if (age < old->age)
			return old->older;
		old = old->newer;
		new = new->older;
	}
	return new;
}

void aged_add(struct place_in_queue **oldest, struct place_in_queue **newest,
	      struct place_in_queue *p, uint64_t age)
{
	must(!p->waits);
	p->age = age;
	p->waits = true;
	p->older = find_before(*oldest, *newest, age);
	p->newer = p->older ? p->older->newer : *oldest;
	*(p->older ? &p->older->newer : oldest) = p;
	*(p->newer ? &p->newer->older : newest) = p;
	must(!p->older || p->older->age <= p->age);
	must(!p->newer || p->newer->age >= p->age);
}

void aged_drop(struct place_in_queue **oldest, struct place_in_queue **newest,
	       struct place_in_queue *p)
{
	must(p->waits);
	*(p->older ? &p->older->newer : oldest) = p->newer;
	*(p->newer ? &p->newer->older : newest) = p->older;
	p->older = p->newer = NULL;
	p->waits = false;
}

void queue_add(struct queue *q, struct place_in_queue *p, uint32_t priority, uint64_t age)
{
	must(priority <= JOB_PRIORITY_MAX);
	p->priority = priority;
	aged_add(&q->oldest[priority], &q->newest[priority], p, age);
	q->count++;
}

void queue_leave(struct queue *q, struct place_in_queue *p)
{
	if (!p->waits)
		return;
	must(q->count > 0);
	aged_drop(&q->oldest[p->priority], &q->newest[p->priority], p);
	q->count--;
}

struct place_in_queue *queue_first(const struct queue *q)
{
	if (q->count == 0)
		return NULL;
	for (uint32_t priority = JOB_PRIORITY_MAX; priority > 0; priority--)
		if (q->oldest[priority])
			return q->oldest[priority];
	must(q->oldest[0]);
	return q->oldest[0];
}

struct place_in_queue *queue_after(const struct queue *q, const struct place_in_queue *p)
{
	must(p->waits);
	if (p->newer)
		return p->newer;
	for (uint32_t priority = p->priority; priority-- > 0;)
		if (q->oldest[priority])
			return q->oldest[priority];
	return NULL;
}
