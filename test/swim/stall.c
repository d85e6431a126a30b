/* Processes stall while their kernels acknowledge TCP: first several for a while, then one indefinitely.
 * In a large view, most members have the evidence only from gossip. */
#include <stdio.h>

#include "core/base/must.h"
#include "test/swim/stable.h"

#define QUIET_US       (15 * SECOND)
#define STALL_US       (8 * SECOND)
#define LOOK_US        (SECOND / 10)
#define STALLED_STRIDE 100u

bool stall(const struct stable *t, const struct swim_config *config, uint64_t seed)
{
	struct world *w = world_grown(t->nodes, config, seed, QUIET_US);
	uint32_t reports = 0;

	must(world_agrees(w));
	for (uint32_t i = 0; i < w->count; i += STALLED_STRIDE) {
		w->node[i].kernel_acks = true;
		world_block(w, i);
	}
	world_run(w, w->now_us + STALL_US);
	for (uint32_t i = 0; i < w->count; i += STALLED_STRIDE)
		world_release(w, i, UINT64_MAX);
	world_run(w, w->now_us + QUIET_US);
	const uint32_t false_reports = w->deaths;
	const uint64_t began_us = w->now_us;

	w->node[1].kernel_acks = true;
	world_block(w, 1);
	while (reports < w->count - 1 && w->now_us < began_us + 2 * STALL_US) {
		world_run(w, w->now_us + LOOK_US);
		reports = 0;
		for (uint32_t i = false_reports; i < w->deaths; i++)
			reports += w->death[i].who == 1;
	}
	printf("figure stable.%s.false_reports %u\n", t->name, false_reports);
	printf("figure stable.%s.agree %.1f s\n", t->name, (double)(w->now_us - began_us) / 1e6);
	const bool good = false_reports == 0 && reports == w->count - 1;

	world_close(w);
	return good;
}
