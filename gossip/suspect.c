#include "gossip/suspect.h"

#include <stdlib.h>

#include "core/base/must.h"

/* Two numbers of the table per decade would do: between powers of two the logarithm is taken as a line, which errs by
 * less than 3 %. */
uint32_t log10_milli(uint32_t n)
{
	must(n > 0);

	uint32_t bits = 31u - (uint32_t)__builtin_clz(n);
	uint64_t above = n - (UINT64_C(1) << bits);
	uint64_t part = (above << 10) >> bits; /* 0..1023: how far to the next power of two */

	return (uint32_t)(((uint64_t)bits * 1024 + part) * 301030 / 1024 / 1000);
}

struct doubt doubt_of(uint32_t members, uint32_t alpha, uint32_t beta, uint32_t probe_every_ms)
{
	must(members > 0);
	must(alpha > 0 && beta > 0);

	uint64_t scale = log10_milli(members);
	if (scale < 1000)
		scale = 1000;
	uint64_t min_ms = alpha * scale * probe_every_ms / 1000;
	/* Beside the accused and the first accuser so many are left to confirm. */
	uint32_t others = members > 2 ? members - 2 : 0;

	return (struct doubt){
		.min_ms = (uint32_t)min_ms,
		.max_ms = (uint32_t)(min_ms * beta),
		.closed_ms = probe_every_ms / 2,
		.wanted = (uint8_t)(others < SUSPECT_CONFIRM_MAX ? others : SUSPECT_CONFIRM_MAX),
	};
}

struct suspicion *suspicion_open(struct doubt d, struct id accuser, uint32_t witnesses,
				 uint64_t now_us)
{
	struct suspicion *s = malloc(sizeof(*s));

	must(s != NULL);
	must(d.min_ms <= d.max_ms);
	must(d.wanted <= SUSPECT_CONFIRM_MAX);
	*s = (struct suspicion){
		.began_us = now_us,
		.min_ms = d.min_ms,
		.max_ms = d.max_ms,
		.closed_ms = d.closed_ms,
		.wanted = d.wanted,
		.confirmed = (uint8_t)(witnesses < d.wanted ? witnesses : d.wanted),
		.accusers = 1,
		.accuser = {accuser},
	};
	return s;
}

void suspicion_close(struct suspicion *s)
{
	free(s);
}

static bool is_known(const struct suspicion *s, struct id accuser)
{
	for (uint32_t i = 0; i < s->accusers; i++)
		if (id_same(s->accuser[i], accuser))
			return true;
	return false;
}

/* Witnesses of different accusers may be the same ones: only the most that one accuser names count. */
bool suspicion_confirm(struct suspicion *s, struct id accuser, uint32_t witnesses)
{
	uint32_t before = s->confirmed;

	must(s->confirmed <= s->wanted);
	if (s->confirmed == s->wanted)
		return false;
	if (!is_known(s, accuser))
		s->accuser[s->accusers++] = accuser;
	uint32_t most = witnesses > s->accusers - 1u ? witnesses : s->accusers - 1u;
	if (most > before)
		s->confirmed = (uint8_t)(most < s->wanted ? most : s->wanted);
	return s->confirmed > before;
}

bool suspicion_is_confirmed(const struct suspicion *s)
{
	return s->confirmed == s->wanted;
}

bool suspicion_closed(struct suspicion *s)
{
	bool news = !s->closed;

	s->closed = true;
	return news;
}

uint64_t suspicion_deadline_us(const struct suspicion *s)
{
	/* 1024 * log(C + 1) / log(K + 1), by K and C. Nobody left to confirm: one accuser is all there can be. */
	static const uint16_t shrunk[SUSPECT_CONFIRM_MAX + 1][SUSPECT_CONFIRM_MAX + 1] = {
		{1024}, {0, 1024}, {0, 646, 1024}, {0, 512, 812, 1024}};

	must(s->wanted <= SUSPECT_CONFIRM_MAX);
	must(s->confirmed <= s->wanted);

	uint64_t range = s->max_ms - s->min_ms;
	uint64_t ms = s->max_ms - range * shrunk[s->wanted][s->confirmed] / 1024;
	must(ms >= s->min_ms && ms <= s->max_ms);
	if (s->closed && suspicion_is_confirmed(s))
		ms = s->closed_ms;
	uint64_t deadline_us = s->began_us + ms * 1000;
	return deadline_us > s->not_before_us ? deadline_us : s->not_before_us;
}

void suspicion_extend(struct suspicion *s, uint64_t now_us)
{
	s->not_before_us = now_us + (uint64_t)s->min_ms * 1000;
}

uint32_t suspicion_accusers(const struct suspicion *s)
{
	return s->confirmed + 1u;
}

struct id suspicion_last(const struct suspicion *s)
{
	return s->accuser[s->accusers - 1];
}
