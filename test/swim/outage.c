/* Many members become unreachable at once. No member may be declared dead by one that could always
 * reach it, and the views must agree again. */
#include "test/swim/outage.h"

#include <stdio.h>
#include <stdlib.h>

#include "core/base/limits.h"

#define LIMIT_US (120 * SECOND)

static bool run(const struct swim_config *config, uint64_t seed, uint32_t members, uint32_t lost,
		uint64_t partition_us)
{
	struct world *w = world_open(members, config, seed);
	uint32_t false_deaths = 0;

	for (uint32_t i = 0; i < members; i++)
		world_start(w, i);
	world_acquaint(w, members);
	world_run(w, w->now_us + 3 * SECOND);
	for (uint32_t i = 0; i < lost && partition_us == 0; i++)
		world_kill(w, i, true);
	w->partition = lost;
	world_run(w, w->now_us + partition_us);
	w->partition = 0;
	w->messages = w->bytes = 0;

	const uint64_t started_us = w->now_us;

	while (!world_agrees(w) && w->now_us < started_us + LIMIT_US)
		world_run(w, w->now_us + SECOND / 10);
	for (uint32_t i = 0; i < w->deaths; i++)
		false_deaths += (w->death[i].at < lost) == (w->death[i].who < lost);

	const bool good = world_agrees(w) && false_deaths == 0;
	const double running = partition_us > 0 ? members : members - lost;

	printf("%-8s %u of %u, partition %.1f s: agree after %.1f s, %u false deaths, "
	       "%.0f messages and %.0f KB per member\n",
	       good ? "ok" : "FAILED", lost, members, (double)partition_us / 1e6,
	       (double)(w->now_us - started_us) / 1e6, false_deaths, (double)w->messages / running,
	       (double)w->bytes / 1e3 / running);
	world_close(w);
	return good;
}

int outage(const struct identity *(*make_identities)(uint32_t count), uint64_t seed, char **words)
{
	const uint32_t members = (uint32_t)strtoul(words[0], NULL, 10);
	const uint32_t lost = (uint32_t)strtoul(words[1], NULL, 10);

	if (members > MEMBERS_MAX || lost >= members) {
		fprintf(stderr, "LOST must be below MEMBERS, which is at most %u\n", MEMBERS_MAX);
		return 64;
	}
	const struct swim_config config = {.view = VIEW_ALL, .identity = make_identities(members)};
	bool good = words[2] != NULL || run(&config, seed, members, lost, 0);

	for (char **seconds = words + 2; *seconds != NULL; seconds++)
		good &= run(&config, seed, members, lost, (uint64_t)(strtod(*seconds, NULL) * 1e6));
	return !good;
}
