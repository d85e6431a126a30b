#include "sched/director/model/array_index.h"

#include <stddef.h>
#include <stdlib.h>

#include "core/base/must.h"

void arrays_init(struct arrays *a)
{
	*a = (struct arrays){0};
	table_init(&a->by_id, 2 * JOBS_MAX);
}

void arrays_fini(struct arrays *a)
{
	for (uint32_t i = 0; i < a->room; i++)
		free(a->at[i]);
	free(a->at);
	free(a->free);
	table_fini(&a->by_id);
	arrays_init(a);
}

static void grow(struct arrays *a)
{
	uint32_t room = a->room ? 2 * a->room : 16;

	a->at = realloc(a->at, room * sizeof(*a->at));
	a->free = realloc(a->free, room * sizeof(*a->free));
	must(a->at && a->free);
	for (uint32_t i = room; i > a->room; i--) {
		a->at[i - 1] = NULL;
		if (i > 1)
			a->free[a->frees++] = i - 1;
	}
	a->room = room;
}

uint32_t arrays_place(struct arrays *a, struct id job)
{
	uint32_t place = table_find(&a->by_id, job);
	enum err err;

	if (place != TABLE_NONE)
		return place;
	if (a->frees == 0)
		grow(a);
	place = a->free[--a->frees];
	err = table_add(&a->by_id, job, place);
	must(err == OK);
	a->at[place] = calloc(1, sizeof(*a->at[place]));
	must(a->at[place]);
	a->at[place]->job = job;
	return place;
}

/* --- due --- */

void arrays_due(struct arrays *a, struct elements *x)
{
	if (!x->due.waits)
		aged_add(&a->due_first, &a->due_last, &x->due, 0);
}

static void due_no_more(struct arrays *a, struct elements *x)
{
	if (x->due.waits)
		aged_drop(&a->due_first, &a->due_last, &x->due);
}

struct elements *arrays_next(struct arrays *a)
{
	struct place_in_queue *first = a->due_first;

	if (!first)
		return NULL;
	aged_drop(&a->due_first, &a->due_last, first);
	return (struct elements *)((char *)first - offsetof(struct elements, due));
}

void arrays_let_go(struct arrays *a, uint32_t place)
{
	struct elements *x = a->at[place];

	if (x->entry || x->under_way.count || x->again.count || x->kept[KEPT_GOOD].count ||
	    x->kept[KEPT_BAD].count)
		return;
	due_no_more(a, x);
	(void)table_take(&a->by_id, x->job);
	free(x);
	a->at[place] = NULL;
	a->free[a->frees++] = place;
}

/* --- lists --- */

struct entries *elements_list(struct elements *x, enum job_state state, uint64_t ended_us)
{
	if (!job_is_ended(state))
		return &x->under_way;
	if (state == JOB_DONE)
		return &x->kept[KEPT_GOOD];
	if (state != JOB_CANCELLED && ended_us < x->tally.retried_us && !x->tally.cancelled)
		return &x->again;
	return &x->kept[KEPT_BAD];
}

/* On the shelf exactly while it has some. */
static void mend_shelf(struct arrays *a, struct elements *x, enum kept kind)
{
	struct shelf *s = &a->shelf[kind];
	bool has = x->kept[kind].count > 0;

	if (has == x->has[kind])
		return;
	x->has[kind] = has;
	if (has) {
		x->before[kind] = s->last;
		x->after[kind] = NULL;
		*(s->last ? &s->last->after[kind] : &s->first) = x;
		s->last = x;
	} else {
		*(x->before[kind] ? &x->before[kind]->after[kind] : &s->first) = x->after[kind];
		*(x->after[kind] ? &x->after[kind]->before[kind] : &s->last) = x->before[kind];
	}
}

void arrays_moved(struct arrays *a, struct elements *x, const struct entries *list, int32_t by)
{
	for (enum kept kind = KEPT_GOOD; kind < KEPT; kind++)
		if (list == &x->kept[kind]) {
			a->shelf[kind].count += (uint32_t)by;
			mend_shelf(a, x, kind);
		}
	if (list == &x->under_way)
		a->under_way += (uint32_t)by;
	if (x->under_way.count == 0 || x->tally.cancelled)
		arrays_due(a, x);
}

/* --- the array --- */

void elements_told(struct elements *x, const struct job *job)
{
	must((job->tally.retried_us == x->tally.retried_us &&
	      job->tally.cancelled == x->tally.cancelled) ||
	     x->again.count + x->kept[KEPT_BAD].count == 0);
	x->array = job->task.array;
	x->tally = job->tally;
	if (x->next < x->tally.next)
		x->next = x->tally.next;
}

bool elements_may_begin(const struct elements *x)
{
	return !x->tally.cancelled && !x->rests &&
	       (x->again.count > 0 || x->next <= x->array.last) &&
	       (x->array.parallel == 0 || x->under_way.count < x->array.parallel);
}
