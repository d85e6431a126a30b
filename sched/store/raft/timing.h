/* Measures network, disk and scheduling delays, derives Raft's timeouts from them, and detects a
 * stalled disk. These affect only liveness; no safety property depends on time.
 *
 * A member's delay is its round-trip time plus its WAL sync time. Leaders and candidates compute
 * the delay within which a quorum responds, and send it with their requests. The minimum election
 * timeout is twice that delay or the configured value, whichever is more. Only the latest samples
 * count, so the timeouts shrink as soon as the delay ends. */
#pragma once

#include "core/machine/outbox.h"
#include "sched/store/raft/raft_message.h"

struct raft;
struct raft_progress;

/* Measurements of one other member. */
struct raft_peer_timing {
	uint64_t heard_us;        /* its last message of any term; 0 if none */
	uint64_t clock_offset_us; /* its last request's timestamp minus our clock, modulo 2^64 */
	uint64_t delay_us;
	uint64_t sampled_us; /* when delay_us was measured; 0 if never */
	/* Its disk is stalled or, as reported by the leader, it does not respond. */
	bool unhealthy;
};

struct raft_timing {
	uint64_t quorum_delay_us; /* measured here, or received from a leader or candidate */
	/* The sender of the last request and its clock offset. A new replica has no configuration
	 * yet, but must echo timestamps too. */
	struct id requester;
	uint64_t requester_offset_us;
	uint64_t turn_us;      /* the last turn */
	uint64_t due_us;       /* when the next turn is due; 0 if unknown */
	uint64_t lag_delay_us; /* allowance for late turns */
	uint64_t lag_expires_us;
	uint64_t write_wait_us; /* age of the WAL write in progress */
	uint64_t sync_us;       /* duration of the previous one */
	uint64_t sync_expires_us;
	bool stall_logged;
};

/* The current election timeouts. Use these instead of the configured ones. */
uint64_t raft_election_min_us(const struct raft *r);
uint64_t raft_election_max_us(const struct raft *r);
/* How far the minimum election timeout exceeds the configured one. 0 on a healthy LAN. */
uint64_t raft_timing_extension_us(const struct raft *r);
/* True while a WAL write has been in progress for 10 s or more. */
bool raft_disk_is_stalled(const struct raft *r);

/* Fill in the timing fields of an outgoing message. `peer` is NULL for a non-member. */
void raft_timing_stamp(const struct raft *r, const struct raft_progress *peer,
		       struct raft_message *msg);
/* Take the measurements from an incoming message. `peer` is NULL for a non-member. */
void raft_timing_handle_message(struct raft *r, struct raft_progress *peer,
				const struct raft_message *msg);
/* Allow at least the delay that a candidate reports. Call when granting its vote or pre-vote. */
void raft_timing_follow_candidate(struct raft *r, const struct raft_message *msg);
/* Call when a WAL write completes, before `writing` is cleared. */
void raft_timing_handle_sync(struct raft *r);
/* Measure how late this turn is. Call before running the timers. */
void raft_timing_sample_lag(struct raft *r);
/* Age the WAL write in progress, and log when a stall begins or ends. */
void raft_timing_watch_disk(struct raft *r, struct outbox *outbox);
/* When raft_timing_watch_disk is next due. */
uint64_t raft_timing_deadline_us(const struct raft *r);
