/* Tells the director which schedulers could take over from it (NOTIFY_STANDBYS). */
#pragma once

#include "sched/store/backend.h"
#include "sched/store/embedded/embedded.h"
#include "sched/store/raft/raft.h"

struct standby_tracker {
	struct standby_report report;
	uint64_t sampled_us;
	uint64_t commit_samples[2]; /* the commit index at `sampled_us`, and one sample earlier */
};

void standby_turn(struct embedded_store *s, struct outbox *outbox);
/* True if the follower has everything that was committed at the older sample. Leader only. */
bool standby_is_caught_up(const struct embedded_store *s, const struct raft_progress *follower);
