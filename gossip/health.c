/* Lifeguard's local health score: a saturating counter. */
#include "gossip/health.h"

#include "core/base/must.h"

void health_improve(struct local_health *health)
{
	must(health->score <= HEALTH_SCORE_MAX);

	if (health->score > 0)
		health->score--;
}

void health_degrade(struct local_health *health, uint32_t delta)
{
	must(health->score <= HEALTH_SCORE_MAX);

	health->score = delta > HEALTH_SCORE_MAX - health->score ? HEALTH_SCORE_MAX
								 : (uint8_t)(health->score + delta);
}

uint64_t health_scale_us(const struct local_health *health, uint32_t ms)
{
	return (uint64_t)ms * 1000 * (health->score + 1u);
}

bool health_detect_pause(struct local_health *health, uint64_t deadline_us, uint64_t now_us,
			 uint32_t tolerance_ms)
{
	must(tolerance_ms > 0);

	uint64_t tolerance_us = (uint64_t)tolerance_ms * 1000;
	if (now_us < deadline_us || now_us - deadline_us < tolerance_us)
		return false;
	uint64_t periods = (now_us - deadline_us) / tolerance_us;
	health_degrade(health, periods > HEALTH_SCORE_MAX ? HEALTH_SCORE_MAX : (uint32_t)periods);
	return true;
}
