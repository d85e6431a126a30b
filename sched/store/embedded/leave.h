/* Releases the vote of a node that stops or leaves gracefully. */
#pragma once

#include "sched/store/embedded/embedded.h"
#include "sched/store/raft/raft_message.h"

struct vote_release {
	struct id node;
	bool permanent;    /* the node leaves the cluster rather than stops */
	bool local;        /* requested by a notification rather than by `requester` */
	bool needs_change; /* on the leader: the vote has to be removed */
	bool announced;    /* RAFT_LEAVE was sent */
	struct peer requester;
	struct id voter; /* the requester's voter id */
	uint64_t deadline_us;
	uint64_t next_send_us;
};

struct leave_state {
	struct vote_release releases[STORE_REPLICAS_MAX];
	uint32_t count;
	uint64_t led_term;       /* the last term in which this boot led */
	uint64_t announced_term; /* the highest term in a RAFT_LEAVE */
};

/* True if a stop must not reduce the number of voters, so that any majority can restart the
 * cluster. Two voters tolerate no failure anyway, so one of them may continue alone. */
bool leave_keeps_voter_count(const struct embedded_store *s);
/* Handle NOTIFY_RELEASE_VOTE. NOTIFY_VOTE_RELEASED follows, whatever the outcome. */
void leave_begin(struct embedded_store *s, const struct notification *notification,
		 struct outbox *outbox);
/* Handle RAFT_LEAVE or RAFT_LEAVE_RESPONSE. */
void leave_step(struct embedded_store *s, const struct peer *from, const struct raft_message *msg,
		struct outbox *outbox);
void leave_turn(struct embedded_store *s, struct outbox *outbox);
uint64_t leave_deadline_us(const struct embedded_store *s);
