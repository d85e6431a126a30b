/* Tells the director which schedulers could take over from it (NOTIFY_STANDBYS). */
#ifndef SCHED_STORE_EMBEDDED_STANDBY_H
#define SCHED_STORE_EMBEDDED_STANDBY_H

#include "sched/store/embedded/embedded.h"
#include "sched/store/raft/raft.h"

struct standby_tracker {
	/* The contents of the last notification, if `notified`. */
	struct standby list[STORE_REPLICAS_MAX];
	uint32_t count;
	bool has_quorum;
	bool notified;
	uint64_t sampled_us;
	uint64_t commit_samples[2]; /* the commit index at `sampled_us`, and one sample earlier */
};

void standby_turn(struct embedded_store *s, struct outbox *outbox);
/* True if the follower has everything that was committed at the older sample. Leader only. */
bool standby_is_caught_up(const struct embedded_store *s, const struct raft_progress *follower);

#endif
