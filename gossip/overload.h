/* Tells whether this node is short of CPU time.
 *
 * A node whose timer runs late is overloaded. It may not have read its peers' answers, and peers on
 * the same hardware may not have sent them. So it accuses nobody and declares nobody dead. The
 * longer that lasts, the more it slows its probes and syncs, and the longer its timers must be on
 * time before it ends. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#define OVERLOAD_LATE_US UINT64_C(100000)
/* An overload ends this long after a single late timer, and at most this long after the last. */
#define OVERLOAD_MIN_US UINT64_C(2000000)
#define OVERLOAD_MAX_US UINT64_C(30000000)

struct overload {
	uint64_t until_us; /* 0: never overloaded */
	bool is_logged;
};

/* Account for a timer that was due at `due_us`. Returns true if it was late. */
bool overload_observe_timer(struct overload *overload, uint64_t due_us, uint64_t now_us);
bool overload_is_active(const struct overload *overload, uint64_t now_us);
/* The factor for intervals and timeouts, from 1 to 8. A single late timer leaves it at 1. */
uint32_t overload_slowdown(const struct overload *overload, uint64_t now_us);
