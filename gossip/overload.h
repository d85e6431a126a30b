/* Tells whether silence may be due to a shortage of CPU time.
 *
 * A node whose timer runs late is overloaded. It may not have read its peers' answers, and peers on
 * the same hardware may not have sent them. So it holds back accusations and deaths, each for a
 * limited time. The longer an overload lasts, the more the node slows its probes and syncs, and the
 * longer its timers must be on time before it ends.
 *
 * A kernel can run a nearly idle process on time while busy ones starve. So a node also shares the
 * overload of its peers, when two in a row report theirs, or its seed does or has yet to send the
 * member list. It does not report that in turn.
 *
 * At worst, the late members share a CPU and wait for each other. So an overload excuses a silence
 * of the longest recent lateness for each late peer. One that has not been heard may be far later
 * than any that has, and counts for at least a second. See overload_delay_us() in internal.h. */
#pragma once

#include <stdint.h>

#include "core/base/id.h"
#include "gossip/message.h"

#define OVERLOAD_LATE_US UINT64_C(100000)
/* An overload ends this long after a single late timer, and at most this long after the last. */
#define OVERLOAD_MIN_US UINT64_C(2000000)
#define OVERLOAD_MAX_US UINT64_C(45000000)
/* A process waits longer for the CPU the more others share it, which may be all members. */
#define OVERLOAD_DELAY_PER_MEMBER_US UINT64_C(1000000)

/* The longest recent delay of a timer. After `expires_us`, a shorter one replaces it. */
struct lateness {
	uint64_t longest_us;
	uint64_t expires_us;
};

struct overload {
	uint64_t until_us;        /* its own or a shared one; 0: never overloaded */
	uint64_t own_until_us;    /* from its own timers */
	struct id reporter;       /* the last peer that it heard, if that reported an overload */
	struct lateness lateness; /* here or at any peer */
	struct lateness own_lateness;
	bool is_logged;
};

/* Account for a timer that was due at `due_us`. */
void overload_observe_timer(struct overload *overload, uint64_t due_us, uint64_t now_us);
/* Account for a packet from a peer. `report` is zero if it reports no overload. */
void overload_observe_peer(struct overload *overload, struct id peer, bool is_seed,
			   struct overload_report report, uint64_t now_us);
/* Call while this node lacks most of its peer's member list, and has heard nothing since `heard_us`. */
void overload_observe_join(struct overload *overload, uint64_t heard_us, uint64_t now_us);
/* What to report to peers: this node's own overload, or zero after a single late timer. */
struct overload_report overload_own_report(const struct overload *overload, uint64_t now_us);
bool overload_is_active(const struct overload *overload, uint64_t now_us);
/* The longest silence that an overload excuses. */
uint64_t overload_delay_max_us(uint32_t cluster_size);
/* The factor for intervals and timeouts, from 1 to 8. It is 1 until five timers have been late, and
 * grows no faster than `delay_us`, the silence that the overload excuses. */
uint32_t overload_slowdown(const struct overload *overload, uint64_t delay_us, uint64_t now_us);
