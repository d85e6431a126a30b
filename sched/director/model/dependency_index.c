#include "sched/director/model/dependency_index.h"

#include <search.h>
#include <stddef.h>
#include <stdlib.h>

#include "core/base/must.h"
#include "sched/job/dependency.h"

_Static_assert(offsetof(struct sequel, job) == 0, "found by the id in front");
_Static_assert(offsetof(struct awaited, job) == 0, "and so is who is awaited");

static int by_id(const void *a, const void *b)
{
	return id_cmp(*(const struct id *)a, *(const struct id *)b);
}

static void *find(void *const *root, struct id id)
{
	void *const *found = tfind(&id, root, by_id);

	return found ? *found : NULL;
}

static void put(void **root, void *one)
{
	void *added = tsearch(one, root, by_id);

	must(added && *(void **)added == one);
}

/* --- due --- */

static void make_due(struct sequels *s, struct sequel *q)
{
	if (!q->due.waits)
		aged_add(&s->due_first, &s->due_last, &q->due, 0);
}

/* --- ties --- */

static void tie(struct sequels *s, struct sequel *q, struct id job)
{
	struct tie *t = &q->tie[q->ties++];
	struct awaited *a = find(&s->awaited, job);

	if (!a) {
		a = malloc(sizeof(*a));
		must(a);
		*a = (struct awaited){.job = job};
		put(&s->awaited, a);
	}
	*t = (struct tie){.sequel = q, .awaited = a, .older = a->newest};
	*(a->newest ? &a->newest->newer : &a->oldest) = t;
	a->newest = t;
}

static void untie(struct sequels *s, struct tie *t)
{
	struct awaited *a = t->awaited;

	*(t->older ? &t->older->newer : &a->oldest) = t->newer;
	*(t->newer ? &t->newer->older : &a->newest) = t->older;
	if (a->oldest)
		return;
	tdelete(a, &s->awaited, by_id);
	free(a);
}

static void drop(struct sequels *s, struct sequel *q)
{
	if (q->due.waits)
		aged_drop(&s->due_first, &s->due_last, &q->due);
	while (q->ties > 0)
		untie(s, &q->tie[--q->ties]);
	tdelete(q, &s->all, by_id);
	free(q);
	s->count--;
}

void sequels_set(struct sequels *s, struct id job, struct bytes after)
{
	struct sequel *q = s->count ? find(&s->all, job) : NULL;
	uint32_t count = after_count(after);

	if (q)
		drop(s, q);
	if (count == 0)
		return;
	q = malloc(sizeof(*q) + count * sizeof(q->tie[0]));
	must(q);
	*q = (struct sequel){.job = job};
	for (uint32_t i = 0; i < count; i++) {
		struct after one = after_at(after, i);
		struct id awaited;

		if (id_parse(one.job, &awaited) == OK)
			tie(s, q, awaited);
	}
	put(&s->all, q);
	s->count++;
	make_due(s, q);
}

void sequels_ended(struct sequels *s, struct id job)
{
	const struct awaited *a = s->count ? find(&s->awaited, job) : NULL;

	for (const struct tie *t = a ? a->oldest : NULL; t; t = t->newer)
		make_due(s, t->sequel);
}

void sequels_again(struct sequels *s, struct id job)
{
	struct sequel *q = s->count ? find(&s->all, job) : NULL;

	if (q)
		make_due(s, q);
}

bool sequels_await(const struct sequels *s, struct id job)
{
	return s->count && find(&s->awaited, job);
}

bool sequels_next(struct sequels *s, struct id *job)
{
	struct place_in_queue *first = s->due_first;

	if (!first)
		return false;
	aged_drop(&s->due_first, &s->due_last, first);
	*job = ((struct sequel *)((char *)first - offsetof(struct sequel, due)))->job;
	return true;
}

void sequels_fini(struct sequels *s)
{
	while (s->all)
		drop(s, *(struct sequel **)s->all);
	must(!s->awaited);
	must(s->count == 0);
}
