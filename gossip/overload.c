/* Overload state, from the lateness of timers. */
#include "gossip/overload.h"

#include "core/base/minmax.h"

/* At the default probe interval, this many probes still fit into the rest of an overload. Their
 * timers show whether it goes on. */
#define PROBES_BEFORE_END 4u
#define SECOND_US         UINT64_C(1000000)

static uint64_t remaining_us(const struct overload *overload, uint64_t now_us)
{
	return max_u64(overload->until_us, now_us) - now_us;
}

/* The time that this timer waited does not count as recovery. */
bool overload_observe_timer(struct overload *overload, uint64_t due_us, uint64_t now_us)
{
	if (now_us < due_us || now_us - due_us < OVERLOAD_LATE_US)
		return false;
	const uint64_t length_us = OVERLOAD_MIN_US + 2 * remaining_us(overload, due_us);

	overload->until_us = now_us + min_u64(length_us, OVERLOAD_MAX_US);
	return true;
}

bool overload_is_active(const struct overload *overload, uint64_t now_us)
{
	return now_us < overload->until_us;
}

uint32_t overload_slowdown(const struct overload *overload, uint64_t now_us)
{
	return 1 + (uint32_t)(remaining_us(overload, now_us) / (PROBES_BEFORE_END * SECOND_US));
}
