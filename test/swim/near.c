/* Round trips that nobody measured, told by where the two stand (gossip/vivaldi.h), beside what they are: three towns, two minutes. */
#include <stdio.h>
#include <stdlib.h>

#include "core/base/must.h"
#include "gossip/internal.h"
#include "test/swim/stable.h"

#define TOWNS    3u
#define LIFE_US  (120 * SECOND)
#define WORST    0.10
#define HOUSE_US 400u /* the longest way from a machine to its town's net */

/* One way, between towns: 15 ms, 40 ms, 45 ms; within one: half a millisecond. */
static const uint32_t road_us[TOWNS][TOWNS] = {
	{500, 15000, 40000},
	{15000, 500, 45000},
	{40000, 45000, 500},
};

static uint64_t house_us(uint32_t i)
{
	return i * 7919u % HOUSE_US;
}

static uint64_t way_us(const struct world *w, uint32_t from, uint32_t to)
{
	(void)w;
	return house_us(from) + road_us[from % TOWNS][to % TOWNS] + house_us(to);
}

static int by_size(const void *a, const void *b)
{
	const double *x = a, *y = b;

	return (*x > *y) - (*x < *y);
}

/* Of all pairs; `told`: how many are off by no more than they say. */
static uint32_t compare(const struct world *w, double *off, uint32_t *told)
{
	uint32_t pairs = 0;

	*told = 0;
	for (uint32_t i = 0; i < w->count; i++) {
		for (uint32_t k = 0; k < i; k++) {
			const struct vivaldi_coordinate *a = &w->node[i].swim->vivaldi.coordinate;
			const struct vivaldi_coordinate *b = &w->node[k].swim->vivaldi.coordinate;
			double is = 2.0 * (double)(way_us(w, i, k) + WORLD_DELAY_US);
			double wrong = (double)vivaldi_rtt_us(a, b) - is;

			off[pairs] = (wrong < 0 ? -wrong : wrong) / is;
			*told += off[pairs] * is <= vivaldi_error_us(a, b);
			pairs++;
		}
	}
	return pairs;
}

bool near(const struct stable *t, const struct swim_config *config, uint64_t seed)
{
	struct world *w = world_open(t->nodes, config, seed);
	double *off = calloc((size_t)t->nodes * t->nodes / 2, sizeof(*off));
	uint32_t told;

	must(off != NULL);
	w->way_us = way_us;
	for (uint32_t i = 0; i < t->nodes; i++)
		world_start(w, i);
	world_acquaint(w, t->nodes);
	world_run(w, w->now_us + LIFE_US);
	uint32_t pairs = compare(w, off, &told);
	qsort(off, pairs, sizeof(*off), by_size);
	printf("figure stable.%s.median %.1f %%\n", t->name, 100 * off[pairs / 2]);
	printf("figure stable.%s.most %.1f %%\n", t->name, 100 * off[pairs / 10 * 9]);
	printf("figure stable.%s.as_told %.0f %%\n", t->name, 100.0 * told / pairs);
	bool good = off[pairs / 2] <= WORST;
	free(off);
	world_close(w);
	return good;
}
