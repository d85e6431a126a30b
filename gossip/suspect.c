/* Suspicion timeouts, in integer arithmetic. */
#include "gossip/suspect.h"

#include <stdlib.h>

#include "core/base/minmax.h"
#include "core/base/must.h"

/* Interpolates linearly between powers of two. From n = 10 on, the error is below 3%. */
uint32_t log10_milli(uint32_t n)
{
	must(n > 0);

	uint32_t bits = 31u - (uint32_t)__builtin_clz(n);
	uint64_t remainder = n - (UINT64_C(1) << bits);
	/* Position between two powers of two, from 0 to 1023. */
	uint64_t fraction = (remainder << 10) >> bits;

	return (uint32_t)(((uint64_t)bits * 1024 + fraction) * 301030 / 1024 / 1000);
}

struct suspicion_params suspicion_params_for(uint32_t member_count, uint32_t alpha, uint32_t beta,
					     uint32_t probe_interval_ms)
{
	must(member_count > 0);
	must(alpha > 0 && beta > 0);

	uint64_t scale = max_u64(log10_milli(member_count), 1000);
	uint64_t min_ms = alpha * scale * probe_interval_ms / 1000;
	/* The suspect and the first accuser cannot confirm. */
	uint32_t others = member_count > 2 ? member_count - 2 : 0;

	return (struct suspicion_params){
		.min_ms = (uint32_t)min_ms,
		.max_ms = (uint32_t)(min_ms * beta),
		.port_closed_ms = probe_interval_ms / 4,
		.confirmations_needed = (uint8_t)min_u64(others, SUSPECT_CONFIRM_MAX),
	};
}

struct suspicion *suspicion_open(struct suspicion_params params, struct id accuser,
				 uint32_t nack_count, uint64_t now_us)
{
	struct suspicion *s = must_malloc(sizeof(*s));

	must(params.min_ms <= params.max_ms);
	must(params.confirmations_needed <= SUSPECT_CONFIRM_MAX);
	*s = (struct suspicion){
		.started_us = now_us,
		.min_ms = params.min_ms,
		.max_ms = params.max_ms,
		.port_closed_ms = params.port_closed_ms,
		.stalled_ms = params.stalled_ms,
		.confirmations_needed = params.confirmations_needed,
		.confirmations = (uint8_t)min_u64(nack_count, params.confirmations_needed),
		.accuser_count = 1,
		.accusers = {accuser},
	};
	return s;
}

void suspicion_close(struct suspicion *s)
{
	free(s);
}

static bool has_accuser(const struct suspicion *s, struct id accuser)
{
	for (uint32_t i = 0; i < s->accuser_count; i++)
		if (id_equal(s->accusers[i], accuser))
			return true;
	return false;
}

/* Different accusers may have used the same helpers, so the counts are not added. Take the larger
 * of one accuser's nacks and the number of additional accusers. */
bool suspicion_confirm(struct suspicion *s, struct id accuser, uint32_t nack_count)
{
	uint32_t before = s->confirmations;

	must(s->confirmations <= s->confirmations_needed);
	if (s->confirmations == s->confirmations_needed)
		return false;
	if (!has_accuser(s, accuser))
		s->accusers[s->accuser_count++] = accuser;
	uint32_t count = nack_count > s->accuser_count - 1u ? nack_count : s->accuser_count - 1u;
	if (count > before)
		s->confirmations = (uint8_t)min_u64(count, s->confirmations_needed);
	return s->confirmations > before;
}

bool suspicion_is_confirmed(const struct suspicion *s)
{
	return s->confirmations == s->confirmations_needed;
}

bool suspicion_mark_port_closed(struct suspicion *s)
{
	bool changed = !s->port_closed;

	s->port_closed = true;
	return changed;
}

bool suspicion_mark_stalled(struct suspicion *s)
{
	bool changed = !s->stalled;

	s->stalled = true;
	return changed;
}

uint32_t suspicion_timeout_ms(uint32_t min_ms, uint32_t max_ms, uint32_t missing)
{
	/* 1024 * log(C + 1) / log(K + 1), indexed by C. */
	static const uint64_t reduction[SUSPECT_CONFIRM_MAX + 1] = {0, 512, 812, 1024};

	must(min_ms <= max_ms);
	must(missing <= SUSPECT_CONFIRM_MAX);
	return max_ms -
	       (uint32_t)((max_ms - min_ms) * reduction[SUSPECT_CONFIRM_MAX - missing] / 1024);
}

uint64_t suspicion_deadline_us(const struct suspicion *s, uint32_t alive_peers)
{
	const uint32_t possible = (uint32_t)min_u64(s->confirmations_needed, alive_peers);
	const uint32_t missing = possible > s->confirmations ? possible - s->confirmations : 0;
	uint64_t ms = suspicion_timeout_ms(s->min_ms, s->max_ms, missing);

	if (s->refused_here || (s->port_closed && missing == 0))
		ms = s->port_closed_ms;
	else if (s->stalled)
		ms = max_u64(ms, s->stalled_ms);
	return max_u64(s->started_us + ms * 1000, s->not_before_us);
}

uint64_t suspicion_latest_us(const struct suspicion *s)
{
	return s->started_us + s->max_ms * UINT64_C(1000);
}

void suspicion_extend(struct suspicion *s, uint32_t max_ms, uint64_t now_us)
{
	s->not_before_us = now_us + min_u64(s->min_ms, max_ms) * 1000;
}

uint32_t suspicion_accuser_count(const struct suspicion *s)
{
	return s->confirmations + 1u;
}

struct id suspicion_last_accuser(const struct suspicion *s)
{
	return s->accusers[s->accuser_count - 1];
}
