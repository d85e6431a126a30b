/* Reports leadership changes to the node (NOTIFY_LEADER) and to the log. */
#pragma once

#include "sched/store/embedded/embedded.h"

struct leadership_tracker {
	struct notification last; /* the last NOTIFY_LEADER; zero until `notified` */
	bool notified;
	struct id logged_director;
	struct epoch logged_epoch;
	/* Last contact with the previous director, or the boot time. 0 while there is a
	 * director. */
	uint64_t lost_us;
	const char *loss_reason;
	uint64_t log_loss_us; /* when to log the loss; UINT64_MAX if there is none to log */
	bool loss_logged;
};

/* Why leadership last changed, as a static string. */
const char *embedded_leader_change_reason(const struct embedded_store *s);
/* Send NOTIFY_LEADER if anything in it has changed. */
void leadership_notify(struct embedded_store *s, struct outbox *outbox);
/* Log a lost leader once `log_loss_us` has passed. */
void leadership_log_loss(struct embedded_store *s, struct outbox *outbox);
/* Report that there is no leader, because the local replica is gone. */
void leadership_reset(struct embedded_store *s, struct outbox *outbox);
/* A learner has no election timer, so Raft never makes it forget a silent leader. */
bool embedded_is_leaderless_learner(const struct embedded_store *s);
