#include "gossip/rtt.h"

#include "core/base/must.h"

#define TRIP_MAX_US 10000000u

void trip_took(struct trip *t, uint64_t us)
{
	uint32_t took_us = us < TRIP_MAX_US ? (uint32_t)us : TRIP_MAX_US;

	if (t->mean_us == 0) {
		*t = (struct trip){took_us + 1, took_us / 2};
		return;
	}
	uint32_t apart_us = took_us > t->mean_us ? took_us - t->mean_us : t->mean_us - took_us;
	t->apart_us = (uint32_t)((3 * (uint64_t)t->apart_us + apart_us) / 4);
	t->mean_us = (uint32_t)((7 * (uint64_t)t->mean_us + took_us) / 8) + 1;
}

uint32_t trip_patience_ms(const struct trip *t, uint32_t most_ms)
{
	uint64_t ms = ((uint64_t)t->mean_us + 4 * (uint64_t)t->apart_us) / 1000;
	uint32_t least_ms = most_ms / 5;

	must(most_ms > 0);
	if (t->mean_us == 0 || ms > most_ms)
		return most_ms;
	return ms > least_ms ? (uint32_t)ms : least_ms;
}
