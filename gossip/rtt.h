/* How long an answer usually takes, learnt from those that came: a mean, and how far from it they are (as TCP does it, RFC 6298).
 *
 * Whoever is not heard for much longer is asked by others, too. That it was only slow costs a few packets; accused it is not before
 * those others have had their time. */
#ifndef GOSSIP_RTT_H
#define GOSSIP_RTT_H

#include <stdint.h>

struct rtt_estimator {
	uint32_t smoothed_us;
	uint32_t deviation_us;
};

void rtt_add_sample(struct rtt_estimator *rtt, uint64_t elapsed_us);
/* Never above `most_ms`, which it is as long as nobody has answered, and never below a fifth of that: a machine that is busy
 * is no dead one. */
uint32_t rtt_timeout_ms(const struct rtt_estimator *rtt, uint32_t max_ms);

#endif
