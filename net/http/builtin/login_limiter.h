/* Rate limits for password logins, using the generic cell rate algorithm.
 *
 * There are three limits: per user and address, per user, and per address. The first is the
 * strictest, so guessing from one address does not lock the user out elsewhere. The last is loose,
 * because clients share an address behind NAT, or a load balancer that is not in public_proxies.
 *
 * Keys are hashed into a fixed table with a secret key. Nothing is evicted, so a flood of other
 * names cannot reset a limit; a collision only makes one stricter. */
#pragma once

#include <stdint.h>

/* The hashing thread's speed keeps the cells in use to a few hundred. */
#define LOGIN_LIMITER_CELLS 8192u
#define LOGIN_LIMIT_COUNT   3u

/* Initialize with zeros and a random key. */
struct login_limiter {
	uint8_t key[16];
	uint64_t drained_us[LOGIN_LIMIT_COUNT]
			   [LOGIN_LIMITER_CELLS]; /* when the full burst is available again */
};

/* Count an attempt before it is checked, and return 0. If it exceeds a limit, count nothing and
 * return the seconds to wait. */
uint32_t login_limiter_charge(struct login_limiter *limiter, const char *user, const char *client,
			      uint64_t now_us);
/* Undo the charge for an attempt that was not a wrong guess. */
void login_limiter_refund(struct login_limiter *limiter, const char *user, const char *client);
