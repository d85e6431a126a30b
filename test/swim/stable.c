#include "test/swim/stable.h"

#include <stdio.h>
#include <stdlib.h>

#include "core/base/must.h"

#define QUIET_US  (15 * SECOND)
#define TURN_US   (20 * SECOND)
#define TURNS     10u
#define CRASHED   10u
#define CRASH_US  (30 * SECOND)
#define BIRTH_US  (10 * SECOND)
#define SIZES_MAX 8u
/* A member that is deaf for five periods gets 3, 3, 9 and then 27 s to answer. */
#define FLAPS_REPORTED_MAX 3u
#define EVERY              100u /* every so-manieth node is faulty */
#define COST_MAX           10.0 /* messages a second of each; where all are well it is 2 */
#define LOOK_US            (SECOND / 10)

static uint32_t sizes_logged(const struct world *w)
{
	uint32_t sizes = 0;

	for (uint32_t i = 0; i <= w->count; i++)
		sizes += w->size_logged[i];
	return sizes;
}

/* No healthy node is called dead by anybody, and no faulty one once damping applies; and they cost the others little. */
static bool faulty(const struct stable *t, const struct swim_config *config, uint64_t seed)
{
	struct world *w = world_grown(t->nodes, config, seed, QUIET_US);
	uint32_t *times = calloc((size_t)w->count * (w->count / EVERY), sizeof(*times));
	uint32_t healthy = 0, removed = 0, again = 0;

	must(times != NULL);
	must(world_agrees(w));
	w->deaths = 0;
	w->messages = 0;
	for (uint32_t turn = 0; turn < TURNS; turn++) {
		bool on = !t->now_and_then || turn % 2 == 0;

		for (uint32_t i = 0; i < w->count; i += EVERY) {
			w->node[i].deaf = on ? t->deaf : 0;
			w->node[i].dumb = on ? t->dumb : 0;
		}
		world_run(w, w->now_us + TURN_US);
	}
	for (uint32_t i = 0; i < w->deaths; i++) {
		const struct death *d = &w->death[i];

		if (d->who % EVERY != 0) {
			healthy++;
			continue;
		}
		uint32_t *n = &times[d->at * (w->count / EVERY) + d->who / EVERY];
		removed += *n == 0;
		again += ++*n > (t->now_and_then ? FLAPS_REPORTED_MAX : 1);
	}
	printf("figure stable.%s.healthy_removed %u\n", t->name, healthy);
	printf("figure stable.%s.faulty_removed %.1f %%\n", t->name,
	       100.0 * removed / (w->count / EVERY) / w->count);
	printf("figure stable.%s.faulty_removed_again %u\n", t->name, again);
	double cost = (double)w->messages / w->count / (double)(TURNS * TURN_US / SECOND);
	printf("figure stable.%s.messages %.2f /s\n", t->name, cost);
	world_close(w);
	free(times);
	return healthy == 0 && again == 0 && cost <= COST_MAX;
}

/* Several at one time, with their machines. */
static bool crash(const struct stable *t, const struct swim_config *config, uint64_t seed)
{
	struct world *w = world_grown(t->nodes, config, seed, QUIET_US);

	must(world_agrees(w));
	for (uint32_t i = 0; i <= w->count; i++)
		w->size_logged[i] = false;
	uint64_t began_us = w->now_us;
	for (uint32_t i = 0; i < CRASHED; i++)
		world_kill(w, 50 + i * (w->count / CRASHED), true);
	while (!world_agrees(w) && w->now_us < began_us + CRASH_US)
		world_run(w, w->now_us + LOOK_US);
	bool agreed = world_agrees(w);
	double took = (double)(w->now_us - began_us) / 1e6;
	world_run(w, w->now_us + QUIET_US);
	printf("figure stable.%s.agree %.1f s\n", t->name, took);
	printf("figure stable.%s.sizes %u\n", t->name, sizes_logged(w));
	bool good = agreed && sizes_logged(w) <= SIZES_MAX;
	world_close(w);
	return good;
}

/* All start at once, and know the first three. */
static bool birth(const struct stable *t, const struct swim_config *config, uint64_t seed)
{
	struct world *w = world_open(t->nodes, config, seed);
	uint64_t began_us = w->now_us;

	for (uint32_t i = 0; i < w->count; i++)
		world_start(w, i);
	for (uint32_t i = 1; i < w->count; i++)
		world_join(w, i, (uint32_t)rng_below(&w->rng, i < 3 ? i : 3));
	while (!world_agrees(w) && w->now_us < began_us + 3 * BIRTH_US)
		world_run(w, w->now_us + LOOK_US);
	double took = (double)(w->now_us - began_us) / 1e6;
	bool soon = w->now_us <= began_us + BIRTH_US && world_agrees(w);
	world_run(w, w->now_us + QUIET_US);
	printf("figure stable.%s.agree %.1f s\n", t->name, took);
	printf("figure stable.%s.sizes %u\n", t->name, sizes_logged(w));
	printf("figure stable.%s.bytes %.2f MiB\n", t->name,
	       (double)w->bytes / w->count / (1 << 20));
	bool good = soon && sizes_logged(w) <= SIZES_MAX;
	world_close(w);
	return good;
}

const struct stable stables[] = {
	{"deaf", 1000, faulty, 1000, 0, true},      {"loss-in", 1000, faulty, 800, 0, false},
	{"loss-out", 1000, faulty, 0, 800, false},  {"crash", 1000, crash, 0, 0, false},
	{"birth-1000", 1000, birth, 0, 0, false},   {"birth-1500", 1500, birth, 0, 0, false},
	{"birth-2000", 2000, birth, 0, 0, false},   {"churn-2000", 2000, churn, 0, 0, false},
	{"churn-19000", 19000, churn, 0, 0, false}, {"events", 1000, events, 200, 0, false},
	{"flood", 200, flood, 0, 0, false},         {"near", 300, near, 0, 0, false},
	{"stall", 1000, stall, 0, 0, false},
};
const uint32_t stable_count = sizeof(stables) / sizeof(stables[0]);
