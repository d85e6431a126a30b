#include "sched/worker/retained_output.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"

void remains_init(struct remains *p)
{
	*p = (struct remains){0};
}

void remains_fini(struct remains *p)
{
	free(p->at);
	*p = (struct remains){0};
}

uint32_t remains_count(const struct remains *p)
{
	return p->end - p->first;
}

static void make_room(struct remains *p)
{
	if (p->end < p->room)
		return;
	if (p->first > p->room / 2) {
		memmove(p->at, p->at + p->first, remains_count(p) * sizeof(*p->at));
		p->end -= p->first;
		p->first = 0;
		return;
	}
	p->room = p->room == 0 ? 16 : p->room * 2;
	p->at = realloc(p->at, p->room * sizeof(*p->at));
	must(p->at != NULL);
}

void remains_add(struct remains *p, const struct remains_one *one)
{
	make_room(p);
	uint32_t i = p->end++;
	for (; i > p->first && p->at[i - 1].ended_wall_us > one->ended_wall_us; i--)
		p->at[i] = p->at[i - 1];
	p->at[i] = *one;
	p->bytes += one->bytes;
}

const struct remains_one *remains_find(const struct remains *p, struct attempt a)
{
	for (uint32_t i = p->end; i > p->first; i--)
		if (attempt_same(p->at[i - 1].attempt, a))
			return &p->at[i - 1];
	return NULL;
}

const struct remains_one *remains_oldest(const struct remains *p)
{
	return remains_count(p) == 0 ? NULL : &p->at[p->first];
}

void remains_forget_oldest(struct remains *p)
{
	must(remains_count(p) > 0);
	must(p->bytes >= p->at[p->first].bytes);
	p->bytes -= p->at[p->first++].bytes;
}
