/* Local health multiplier (Lifeguard, "LHA-Probe").
 *
 * A score of 0 is healthy. Evidence that this node is the slow one raises the score, and each
 * successful probe lowers it by one. The probe interval and timeouts are multiplied by score + 1.
 *
 * A timer that fires very late means that the process was paused. Acks may then be waiting in the
 * socket, so probes that span the pause must not lead to suspicions. */
#pragma once

#include <stdint.h>

#define HEALTH_SCORE_MAX 8u /* S in the paper */

struct local_health {
	uint8_t score;
};

void health_improve(struct local_health *health);
void health_degrade(struct local_health *health, uint32_t delta);
/* Return `ms` * (score + 1), in microseconds. */
uint64_t health_scale_us(const struct local_health *health, uint32_t ms);
/* True if `now_us` is at least `tolerance_ms` past the deadline. The score then rises by one for
 * each multiple of the tolerance. */
bool health_detect_pause(struct local_health *health, uint64_t deadline_us, uint64_t now_us,
			 uint32_t tolerance_ms);
