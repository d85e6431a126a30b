/* Decaying use and the rank that follows from it. */
#include "sched/director/model/fair_share.h"

#include <sys/param.h>

#define ADVANCE_MAX_S 60.0
/* After so many half-lives nothing is left of any use. */
#define HALF_LIVES_MAX 48.0
#define LN_2           0.6931471805599453

/* Two to the power of x, for x >= 0. The agent is not linked with libm. */
static double power_of_two(double x)
{
	const unsigned whole = (unsigned)x;
	const double exponent = (x - whole) * LN_2;
	double sum = 1, term = 1;

	for (int i = 1; term > 1e-17; i++) {
		term *= exponent / i;
		sum += term;
	}
	return sum * (double)(UINT64_C(1) << whole);
}

double fair_share_decay(const struct fair_share *share, uint64_t elapsed_us)
{
	const double half_lives = (double)elapsed_us / 1e6 / share->half_life_s;

	return power_of_two(MIN(half_lives, HALF_LIVES_MAX));
}

void fair_share_advance(struct fair_share *share, uint64_t now_us)
{
	if (!fair_share_is_on(share) || now_us <= share->now_us)
		return;
	const double growth = share->scale * (fair_share_decay(share, now_us - share->now_us) - 1);

	share->now_us = now_us;
	share->scale += growth;
	share->clock += growth * share->half_life_s / LN_2;
}

static double scaled_use(const struct fair_share *share, const struct share_account *account)
{
	return account->use + account->rate * (share->clock - account->clock);
}

void fair_share_charge(const struct fair_share *share, struct share_account *account,
		       const struct resource_total *running)
{
	account->use = scaled_use(share, account);
	account->is_dirty = account->is_dirty || account->rate > 0;
	account->clock = share->clock;
	account->rate = resource_total_dominant_share(running, &share->capacity);
}

double fair_share_rank(const struct fair_share *share, double use_s,
		       const struct resource_total *running, uint64_t weight)
{
	const double advance_s = MIN(ADVANCE_MAX_S, share->half_life_s / 8);
	const double rate = resource_total_dominant_share(running, &share->capacity);

	return (use_s + rate * advance_s) / (double)weight;
}

double fair_share_use_s(const struct fair_share *share, const struct share_account *account)
{
	return fair_share_is_on(share) ? scaled_use(share, account) / share->scale : 0;
}
