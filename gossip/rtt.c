/* RTT smoothing with the gains of RFC 6298. A smoothed_us of 0 means that there is no sample
 * yet. */
#include "gossip/rtt.h"

#include "core/base/must.h"

#define SAMPLE_MAX_US 10000000u

void rtt_add_sample(struct rtt_estimator *rtt, uint64_t elapsed_us)
{
	uint32_t sample_us = elapsed_us < SAMPLE_MAX_US ? (uint32_t)elapsed_us : SAMPLE_MAX_US;

	if (rtt->smoothed_us == 0) {
		*rtt = (struct rtt_estimator){sample_us + 1, sample_us / 2};
		return;
	}
	uint32_t deviation_us = sample_us > rtt->smoothed_us ? sample_us - rtt->smoothed_us
							     : rtt->smoothed_us - sample_us;
	rtt->deviation_us = (uint32_t)((3 * (uint64_t)rtt->deviation_us + deviation_us) / 4);
	rtt->smoothed_us = (uint32_t)((7 * (uint64_t)rtt->smoothed_us + sample_us) / 8) + 1;
}

uint32_t rtt_timeout_ms(const struct rtt_estimator *rtt, uint32_t max_ms)
{
	uint64_t ms = ((uint64_t)rtt->smoothed_us + 4 * (uint64_t)rtt->deviation_us) / 1000;
	uint32_t min_ms = max_ms / 5;

	must(max_ms > 0);
	if (rtt->smoothed_us == 0 || ms > max_ms)
		return max_ms;
	return ms > min_ms ? (uint32_t)ms : min_ms;
}
