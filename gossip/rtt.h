/* Round-trip time estimator for direct probes, as in TCP (RFC 6298).
 *
 * It only determines when indirect probes start. A timeout that is too short costs a few packets
 * but no suspicion, because the helpers still get their full time. */
#pragma once

#include <stdint.h>

struct rtt_estimator {
	uint32_t smoothed_us;
	uint32_t deviation_us;
};

void rtt_add_sample(struct rtt_estimator *rtt, uint64_t elapsed_us);
/* Direct probe timeout: smoothed RTT + 4 * deviation, clamped to [max_ms / 5, max_ms]. Returns
 * max_ms before the first sample. The lower bound gives a busy peer time to reply. */
uint32_t rtt_timeout_ms(const struct rtt_estimator *rtt, uint32_t max_ms);
