#include "sched/director/model/fair_queue.h"

#include <search.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"
#include "sched/director/model/worker_group.h"

_Static_assert(offsetof(struct line, place) == 0, "a line is found from its place");
_Static_assert(offsetof(struct submitter, place) == 0, "and so is a submitter");

/* --- invariant 1 --- */

/* In the list exactly when it should be, at its age. */
static void mend_place(struct ages *list, struct place_in_queue *p, bool stands, uint64_t age)
{
	if (p->waits && (!stands || p->age != age))
		aged_drop(&list->oldest, &list->newest, p);
	if (stands && !p->waits)
		aged_add(&list->oldest, &list->newest, p, age);
}

static void mend(struct turns *t, struct line *l)
{
	struct submitter *s = l->submitter;
	bool stands = l->jobs.oldest && !l->class->blocked;

	mend_place(&s->lines, &l->place, stands, stands ? l->jobs.oldest->age : 0);
	mend_place(&t->ring[s->priority], &s->place, s->lines.oldest != NULL, s->place.age);
}

/* --- classes, submitters, lines --- */

static int by_content(const void *a, const void *b)
{
	const struct class *x = a, *y = b;
	int order = strcmp(x->group->name, y->group->name);

	if (order == 0)
		order = bytes_cmp(x->on, y->on);
	return order ? order : (x->needs > y->needs) - (x->needs < y->needs);
}

static struct class *find_class(struct turns *t, const char *group, struct bytes on, uint32_t needs)
{
	struct class key = {.group = group_want(t->crew, group), .on = on, .needs = needs}, *c;
	struct class **found = tfind(&key, &t->classes, by_content);

	if (found) {
		group_unwant(t->crew, key.group);
		return *found;
	}
	c = malloc(sizeof(*c) + on.len);
	must(c);
	*c = key;
	c->number = ++t->made;
	c->on = bytes_of(c + 1, on.len);
	if (on.len)
		memcpy(c + 1, on.at, on.len);
	found = tsearch(c, &t->classes, by_content);
	must(found && *found == c);
	return c;
}

static void drop_class(struct turns *t, struct class *c)
{
	must(!c->lines);
	turns_wake(t, c);
	tdelete(c, &t->classes, by_content);
	group_unwant(t->crew, c->group);
	free(c);
}

/* Who is new had no turn yet, but comes behind those who have waited. */
static struct submitter *find_submitter(struct turns *t, uint32_t uid, uint32_t priority)
{
	struct submitter *s = t->submitters[priority];

	while (s && s->uid != uid)
		s = s->next;
	if (s)
		return s;
	s = malloc(sizeof(*s));
	must(s);
	*s = (struct submitter){.place.age = ++t->served,
				.uid = uid,
				.priority = priority,
				.next = t->submitters[priority]};
	t->submitters[priority] = s;
	return s;
}

static void drop_submitter(struct turns *t, struct submitter *s)
{
	struct submitter **at = &t->submitters[s->priority];

	must(!s->place.waits);
	while (*at != s)
		at = &(*at)->next;
	*at = s->next;
	free(s);
}

static void drop_line(struct turns *t, struct line *l)
{
	struct line **at = &l->class->lines;

	must(!l->place.waits);
	while (*at != l)
		at = &(*at)->next;
	*at = l->next;
	if (--l->submitter->known == 0)
		drop_submitter(t, l->submitter);
	if (!l->class->lines)
		drop_class(t, l->class);
	free(l);
}

struct line *turns_know(struct turns *t, const char *group, struct bytes on, uint32_t needs,
			uint32_t uid, uint32_t priority)
{
	struct class *c = find_class(t, group, on, needs);
	struct line *l = c->lines;

	must(priority <= JOB_PRIORITY_MAX);
	while (l && (l->submitter->uid != uid || l->submitter->priority != priority))
		l = l->next;
	if (!l) {
		l = malloc(sizeof(*l));
		must(l);
		*l = (struct line){.submitter = find_submitter(t, uid, priority),
				   .class = c,
				   .next = c->lines};
		l->submitter->known++;
		c->lines = l;
	}
	l->known++;
	return l;
}

void turns_forget(struct turns *t, struct line *l)
{
	must(l->known > 0);
	if (--l->known == 0)
		drop_line(t, l);
}

/* --- jobs --- */

void turns_add(struct turns *t, struct line *l, struct place_in_queue *p, uint64_t age)
{
	aged_add(&l->jobs.oldest, &l->jobs.newest, p, age);
	mend(t, l);
	t->count++;
}

void turns_leave(struct turns *t, struct line *l, struct place_in_queue *p)
{
	must(t->count > 0);
	aged_drop(&l->jobs.oldest, &l->jobs.newest, p);
	mend(t, l);
	if (--t->count == 0)
		turns_wake_all(t);
}

struct place_in_queue *turns_first(const struct turns *t)
{
	for (uint32_t i = 0; t->count > 0 && i <= JOB_PRIORITY_MAX; i++)
		if (t->ring[JOB_PRIORITY_MAX - i].oldest) {
			const struct submitter *s = (void *)t->ring[JOB_PRIORITY_MAX - i].oldest;
			const struct line *l = (void *)s->lines.oldest;

			return l->jobs.oldest;
		}
	return NULL;
}

void turns_serve(struct turns *t, struct line *l)
{
	struct submitter *s = l->submitter;

	if (s->place.waits)
		mend_place(&t->ring[s->priority], &s->place, true, ++t->served);
	else
		s->place.age = ++t->served;
}

/* --- classes that find no worker --- */

void turns_block(struct turns *t, struct class *c, bool limited)
{
	must(!c->blocked);
	c->blocked = true;
	c->limited = limited;
	c->before = NULL;
	c->after = t->blocked;
	if (c->after)
		c->after->before = c;
	t->blocked = c;
	for (struct line *l = c->lines; l; l = l->next)
		mend(t, l);
}

void turns_wake(struct turns *t, struct class *c)
{
	if (!c->blocked)
		return;
	c->blocked = false;
	*(c->before ? &c->before->after : &t->blocked) = c->after;
	if (c->after)
		c->after->before = c->before;
	for (struct line *l = c->lines; l; l = l->next)
		mend(t, l);
}

void turns_wake_all(struct turns *t)
{
	while (t->blocked)
		turns_wake(t, t->blocked);
}

/* --- the whole --- */

void turns_init(struct turns *t, struct crew *crew)
{
	*t = (struct turns){.crew = crew};
}

void turns_fini(struct turns *t)
{
	while (t->classes) {
		struct line *l = (*(struct class **)t->classes)->lines;

		l->jobs.oldest = NULL;
		mend(t, l);
		drop_line(t, l);
	}
	turns_init(t, t->crew);
}
