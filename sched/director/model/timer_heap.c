#include "sched/director/model/timer_heap.h"

#include <stddef.h>
#include <stdlib.h>

#include "core/base/must.h"

void schedule_fini(struct schedule *s)
{
	free(s->heap);
	*s = (struct schedule){0};
}

static void put(struct schedule *s, struct appointment *a, uint32_t at)
{
	s->heap[at] = a;
	a->at = at;
}

/* `a` goes to where it belongs, from the free place `at`. */
static void settle(struct schedule *s, struct appointment *a, uint32_t at)
{
	for (; at > 1 && a->due_us < s->heap[at / 2]->due_us; at /= 2)
		put(s, s->heap[at / 2], at);
	for (uint32_t next; (next = 2 * at) <= s->count; at = next) {
		if (next < s->count && s->heap[next + 1]->due_us < s->heap[next]->due_us)
			next++;
		if (a->due_us <= s->heap[next]->due_us)
			break;
		put(s, s->heap[next], at);
	}
	put(s, a, at);
}

void schedule_add(struct schedule *s, struct appointment *a, uint64_t due_us)
{
	must(a->at == 0);
	must(due_us > 0);
	if (s->count + 1 >= s->room) {
		s->room = s->room ? 2 * s->room : 64;
		s->heap = realloc(s->heap, s->room * sizeof(struct appointment *));
		must(s->heap);
	}
	a->due_us = due_us;
	s->count++;
	settle(s, a, s->count);
}

void schedule_leave(struct schedule *s, struct appointment *a)
{
	uint32_t at = a->at;
	struct appointment *last;

	if (at == 0)
		return;
	must(s->heap[at] == a);
	last = s->heap[s->count--];
	if (last != a)
		settle(s, last, at);
	*a = (struct appointment){0};
}

struct appointment *schedule_first(const struct schedule *s)
{
	return s->count ? s->heap[1] : NULL;
}
