/* A mass start can overload the seeds, or hardware that members share. A node that sees delays then
 * reduces its traffic and declares nobody dead, until the delays have stopped. */
#include "core/base/minmax.h"
#include "gossip/internal.h"

#define DELAY_FACTOR  100u
#define INTERVALS_MAX 40u
/* A leaky bucket counts the members that start. It loses two in each probe interval. */
#define MASS_START_MIN 32u
#define STARTS_MAX     128u

static uint64_t drain_time_us(const struct swim *s, uint32_t starts)
{
	return starts * probe_interval_us(s) / 2;
}

/* More nodes may be waiting for the seeds, but steady churn must not keep a backoff going. */
void backoff_record_start(struct swim *s)
{
	const uint64_t max_us = INTERVALS_MAX * probe_interval_us(s);

	s->starts_drained_us =
		min_u64(max_u64(s->starts_drained_us, s->now_us) + drain_time_us(s, 1),
			s->now_us + drain_time_us(s, STARTS_MAX));
	if (s->now_us < min_u64(s->backoff_until_us, s->last_delay_us + max_us) &&
	    backoff_is_mass_start(s))
		s->backoff_until_us = s->now_us + max_us;
}

bool backoff_is_mass_start(const struct swim *s)
{
	return s->starts_drained_us > s->now_us + drain_time_us(s, MASS_START_MIN);
}

/* Every node that starts calls on them, so they can be slow while all other members are quick. */
bool backoff_expects_busy_schedulers(const struct swim *s)
{
	const uint64_t size = max_u64(swim_size(s), s->peer_view_size);
	/* A new node cannot tell how many have started with it. A scheduler can. */
	const bool is_new = s->now_us < s->first_received_us + drain_time_us(s, STARTS_MAX) &&
			    !(swim_self(s)->info->roles & ROLE_SCHEDULER);
	const bool is_joining = swim_size(s) < LARGE_VIEW_MIN && size > STARTS_MAX;

	return size > (s->last_delay_us != 0 ? LARGE_VIEW_MIN : STARTS_MAX) &&
	       (is_new || is_joining || backoff_is_mass_start(s));
}

void backoff_record_delay(struct swim *s, uint64_t delay_us)
{
	const uint64_t usual_us = s->probe_timeout_ms * UINT64_C(1000);

	if (!has_feature(s, SWIM_DIGEST_SYNC) || delay_us <= usual_us)
		return;
	const uint64_t length_us =
		min_u64(DELAY_FACTOR * (delay_us - usual_us), INTERVALS_MAX * probe_interval_us(s));

	s->backoff_until_us = max_u64(s->backoff_until_us, s->now_us + length_us);
	s->last_delay_us = s->now_us;
}

void backoff_handle_convergence(struct swim *s)
{
	if (s->now_us >= s->backoff_until_us ||
	    (swim_size(s) > STARTS_MAX && backoff_is_mass_start(s)))
		return;
	s->backoff_until_us = 0;
	arm_timer(s, TIMER_SUSPICION, s->now_us);
}

/* The slow probes end early enough to be complete when deaths are allowed again. */
bool swim_is_backing_off(const struct swim *s)
{
	return (swim_size(s) >= LARGE_VIEW_MIN || s->peer_view_size > 0) &&
	       s->now_us + probe_interval_us(s) * HEALTH_SCORE_MAX < s->backoff_until_us;
}
