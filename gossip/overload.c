/* Overload state, from the lateness of timers and the reports of peers. */
#include "gossip/overload.h"

#include "core/base/minmax.h"

/* Slowing down hides the shortage. So the slowdown falls in steps, and an overload ends only after
 * some time at full speed. */
#define SLOWDOWN_STEP_US UINT64_C(2000000)
#define FULL_SPEED_US    UINT64_C(30000000)
/* After this long, a seed that stopped in the middle of a join has failed. */
#define JOIN_WAIT_MAX_US UINT64_C(300000000)
#define DELAY_MIN_US     UINT64_C(60000000)

static uint64_t remaining_us(uint64_t until_us, uint64_t now_us)
{
	return max_u64(until_us, now_us) - now_us;
}

static void extend(uint64_t *until_us, uint64_t length_us, uint64_t now_us)
{
	*until_us = max_u64(*until_us, now_us + min_u64(length_us, OVERLOAD_MAX_US));
}

static void record_lateness(struct lateness *lateness, uint64_t late_us, uint64_t now_us)
{
	if (late_us >= lateness->longest_us || now_us >= lateness->expires_us)
		*lateness = (struct lateness){late_us, now_us + OVERLOAD_MAX_US};
}

/* The time that this timer waited does not count as recovery. */
void overload_observe_timer(struct overload *overload, uint64_t due_us, uint64_t now_us)
{
	if (now_us < due_us || now_us - due_us < OVERLOAD_LATE_US)
		return;
	const uint64_t length_us =
		OVERLOAD_MIN_US + 2 * remaining_us(overload->own_until_us, due_us);

	/* A suspended machine was not waiting for the CPU all that time. */
	const uint64_t late_us = min_u64(now_us - due_us, OVERLOAD_MAX_US);

	record_lateness(&overload->own_lateness, late_us, now_us);
	record_lateness(&overload->lateness, late_us, now_us);
	extend(&overload->own_until_us, length_us, now_us);
	extend(&overload->until_us, length_us, now_us);
}

/* One peer that is always short of CPU time must not keep the others from reporting failures. */
void overload_observe_peer(struct overload *overload, struct id peer, bool is_seed,
			   struct overload_report report, uint64_t now_us)
{
	const bool is_second =
		!id_is_none(overload->reporter) && !id_equal(overload->reporter, peer);

	overload->reporter = report.remaining_ms > 0 ? peer : id_none;
	if (report.remaining_ms == 0)
		return;
	record_lateness(&overload->lateness, report.lateness_ms * UINT64_C(1000), now_us);
	if (is_seed || is_second)
		extend(&overload->until_us, report.remaining_ms * UINT64_C(1000), now_us);
}

void overload_observe_join(struct overload *overload, uint64_t heard_us, uint64_t now_us)
{
	const uint64_t waited_us = now_us - heard_us;

	if (waited_us < JOIN_WAIT_MAX_US)
		extend(&overload->until_us, max_u64(waited_us, OVERLOAD_MIN_US), now_us);
}

struct overload_report overload_own_report(const struct overload *overload, uint64_t now_us)
{
	const uint64_t left_us = remaining_us(overload->own_until_us, now_us);

	if (left_us <= OVERLOAD_MIN_US)
		return (struct overload_report){0};
	return (struct overload_report){
		.remaining_ms = (uint32_t)(left_us / 1000),
		.lateness_ms = (uint32_t)(overload->own_lateness.longest_us / 1000)};
}

bool overload_is_active(const struct overload *overload, uint64_t now_us)
{
	return now_us < overload->until_us;
}

uint64_t overload_delay_max_us(uint32_t cluster_size)
{
	return max_u64(cluster_size * OVERLOAD_DELAY_PER_MEMBER_US, DELAY_MIN_US);
}

uint32_t overload_slowdown(const struct overload *overload, uint64_t delay_us, uint64_t now_us)
{
	const uint64_t slowed_us = remaining_us(overload->until_us, now_us + FULL_SPEED_US);

	return 1 + (uint32_t)(min_u64(slowed_us, delay_us) / SLOWDOWN_STEP_US);
}
