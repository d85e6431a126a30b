/* InstallSnapshot: sends the latest snapshot to followers, and installs one from the leader. */
#pragma once

#include "sched/store/embedded/embedded.h"
#include "sched/store/embedded/snapshot.h"
#include "sched/store/raft/raft_message.h"

/* An unanswered chunk is sent again after this long. */
#define SNAPSHOT_RETRY_US 1000000u

/* The leader's transfer to one follower. */
struct snapshot_send {
	struct id voter; /* none if the slot is unused */
	uint64_t index;
	uint64_t offset;
	uint64_t read_token; /* 0 unless a read is in progress */
	uint64_t last_read_us;
	uint64_t installed_index; /* the last snapshot that the follower installed */
};

/* A follower's incoming transfer. */
struct snapshot_receive {
	struct snapshot_reader reader;
	bool active;
	bool syncing; /* fully received; installed when `sync_token` completes */
	uint64_t index;
	uint64_t offset;
	uint64_t sync_token;
	struct peer from;
	struct id from_voter;
};

/* On the leader, start the transfers that are needed and retry those that have stalled. */
void snapshot_transfer_turn(struct embedded_store *s, struct outbox *outbox);
uint64_t snapshot_transfer_deadline_us(const struct embedded_store *s);
/* Handle RAFT_INSTALL_SNAPSHOT or its response. */
void snapshot_transfer_step(struct embedded_store *s, const struct peer *from,
			    const struct raft_message *msg, struct outbox *outbox);
/* Send the chunk that an EVENT_READ delivers. */
void snapshot_transfer_handle_read(struct embedded_store *s, const struct event *event,
				   struct outbox *outbox);
/* Handle a successful sync. Ignores the tokens of other modules. */
void snapshot_transfer_handle_sync(struct embedded_store *s, uint64_t token, struct outbox *outbox);
/* Free the incoming transfer, if any, and leave its file in place. */
void snapshot_transfer_end_receive(struct embedded_store *s);
/* Free the incoming transfer, if any, and delete its file. */
void snapshot_transfer_abort_receive(struct embedded_store *s, struct outbox *outbox);
