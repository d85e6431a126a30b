/* Events among a thousand: each is heard by all, once, though packets are lost; and however many there are, who dies is
 * known as soon as without them. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"
#include "test/swim/stable.h"

#define QUIET_US  (5 * SECOND)
#define SAID      60u
#define APART_US  (SECOND / 2)
#define CRASHED   5u
#define CRASH_US  (60 * SECOND)
#define LOOK_US   (SECOND / 10)
#define DELAY_MAX 1.0 /* s */
#define LIVES     5u

static char words[USER_EVENT_SIZE_MAX - 6]; /* an event's number is the length of its text */

struct ears {
	uint8_t *times; /* [event * nodes + node] */
	uint64_t said_us[SAID], last_us[SAID];
	uint64_t heard; /* of the flood, by all */
};

static void listen(struct world *w, uint32_t at, const struct notification *t)
{
	struct ears *e = w->with;

	if (t->kind != NOTIFY_USER_EVENT)
		return;
	e->heard++;
	if (e->times == NULL)
		return;
	size_t which = t->user_event.payload.len - 1;
	must(which < SAID);
	e->times[which * w->count + at]++;
	e->last_us[which] = w->now_us;
}

static int by_number(const void *a, const void *b)
{
	uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

	return x < y ? -1 : x > y;
}

bool events(const struct stable *t, const struct swim_config *config, uint64_t seed)
{
	struct world *w = world_grown(t->nodes, config, seed, QUIET_US);
	struct ears e = {.times = calloc(w->count, SAID)};
	uint64_t took[SAID];
	uint32_t missed = 0, again = 0;

	memset(words, 'x', sizeof(words));
	must(e.times != NULL);
	must(world_agrees(w));
	w->with = &e;
	w->told = listen;
	for (uint32_t i = 0; i < w->count; i++)
		w->node[i].deaf = t->deaf;
	w->bytes = 0;
	for (uint32_t i = 0; i < SAID; i++) {
		struct user_event n = {.name = BYTES("deploy"), .payload = bytes_of(words, i + 1)};
		enum err err = world_hail(w, (uint32_t)rng_below(&w->rng, w->count), &n);

		must(err == OK);
		e.said_us[i] = w->now_us;
		world_run(w, w->now_us + APART_US);
	}
	world_run(w, w->now_us + USER_EVENT_TTL_MS * UINT64_C(1000));
	for (uint32_t i = 0; i < SAID * w->count; i++) {
		missed += e.times[i] == 0;
		again += e.times[i] > 1;
	}
	for (uint32_t i = 0; i < SAID; i++)
		took[i] = e.last_us[i] - e.said_us[i];
	qsort(took, SAID, sizeof(*took), by_number);
	printf("figure stable.%s.missed %u\n", t->name, missed);
	printf("figure stable.%s.twice %u\n", t->name, again);
	printf("figure stable.%s.all_heard %.1f s\n", t->name, (double)took[SAID / 2] / 1e6);
	printf("figure stable.%s.all_heard_last %.1f s\n", t->name, (double)took[SAID - 1] / 1e6);
	world_close(w);
	free(e.times);
	return missed == 0 && again == 0;
}

/* Everybody says what it may, as large as it may. */
static void say_all(struct world *w)
{
	for (uint32_t i = 0; i < w->count; i++) {
		struct user_event n = {.name = BYTES("deploy"),
				       .payload = bytes_of(words, sizeof(words))};

		if (w->node[i].swim != NULL && world_hail(w, i, &n) != OK)
			continue;
	}
}

/* Seconds until all know of ten machines that died. */
static double crash(const struct stable *t, const struct swim_config *config, uint64_t seed,
		    bool floods)
{
	struct world *w = world_grown(t->nodes, config, seed, QUIET_US);
	struct ears e = {0};

	must(world_agrees(w));
	w->with = &e;
	w->told = listen;
	w->bytes = 0;
	for (uint32_t i = 0; i < 50; i++) {
		if (floods)
			say_all(w);
		world_run(w, w->now_us + LOOK_US);
	}
	uint64_t began_us = w->now_us;
	for (uint32_t i = 0; i < CRASHED; i++)
		world_kill(w, 10 + i * (w->count / CRASHED), true);
	while (!world_agrees(w) && w->now_us < began_us + CRASH_US) {
		if (floods)
			say_all(w);
		world_run(w, w->now_us + LOOK_US);
	}
	double took = (double)(w->now_us - began_us) / 1e6;
	if (floods)
		printf("figure stable.%s.heard %.0f /s\n", t->name,
		       (double)e.heard / w->count / (took + 5));
	world_close(w);
	return took;
}

/* The dice decide who is probed when: so several lives of each. */
bool flood(const struct stable *t, const struct swim_config *config, uint64_t seed)
{
	double quiet = 0, loud = 0;

	memset(words, 'x', sizeof(words));
	for (uint64_t i = 0; i < LIVES; i++) {
		quiet += crash(t, config, seed + i, false) / LIVES;
		loud += crash(t, config, seed + i, true) / LIVES;
	}
	printf("figure stable.%s.agree_quiet %.1f s\n", t->name, quiet);
	printf("figure stable.%s.agree %.1f s\n", t->name, loud);
	return loud <= quiet + DELAY_MAX;
}
