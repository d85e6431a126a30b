/* The state of the embedded store, and the low-level helpers that its modules share. Private to
 * this folder and its tests. */
#pragma once

#include "core/config/witness_list.h"
#include "sched/shared/state/batch.h"
#include "sched/shared/state/schema_version.h"
#include "sched/store/backend.h"
#include "sched/store/embedded/bootstrap.h"
#include "sched/store/embedded/clone_detection.h"
#include "sched/store/embedded/commits.h"
#include "sched/store/embedded/compaction.h"
#include "sched/store/embedded/damage.h"
#include "sched/store/embedded/generation_sync.h"
#include "sched/store/embedded/hello.h"
#include "sched/store/embedded/join.h"
#include "sched/store/embedded/leadership.h"
#include "sched/store/embedded/leave.h"
#include "sched/store/embedded/majority.h"
#include "sched/store/embedded/membership.h"
#include "sched/store/embedded/quarantine.h"
#include "sched/store/embedded/quorum_recovery.h"
#include "sched/store/embedded/role_choice.h"
#include "sched/store/embedded/role_orders.h"
#include "sched/store/embedded/snapshot_transfer.h"
#include "sched/store/embedded/standby.h"
#include "sched/store/embedded/status.h"
#include "sched/store/embedded/survey.h"
#include "sched/store/embedded/wal_readback.h"
#include "sched/store/raft/known_nodes.h"
#include "sched/store/raft/raft.h"

struct embedded_store {
	struct store base; /* must be first */
	struct embedded_config cfg;
	struct rng rng;
	uint64_t now_us;
	uint64_t wall_us;
	uint64_t opened_us;

	struct known_nodes known_nodes;
	struct witness_list witnesses;
	uint64_t next_term_jump_us; /* see sender_rights.c */
	struct wal wal;
	struct raft raft;
	/* The boot count is durable. Until then this node takes no part in Raft. */
	bool boot_synced;
	bool ready_logged;
	bool turn_due; /* Raft advanced after the modules that wait for it had their turn */
	uint64_t quorum_lost_us; /* embedded_quorum_lost_us as of the last turn */

	/* The state machine and the director's pending requests (commits.h). */
	struct kv *kv; /* stays empty on a witness */
	uint64_t applied;
	uint64_t applied_term;
	bool restored_pending; /* NOTIFY_RESTORED is due */
	uint64_t key_retry_us; /* the next batch needs a store key that we lack; otherwise 0 */
	struct commit_queue commits;
	struct commit_queue fences;
	size_t pending_growth; /* sum over `commits` */

	/* Disk operations. A token is 0 while its operation is not in progress. */
	uint64_t disk_op_count;
	uint64_t wal_token;
	uint64_t readback_token;
	bool disk_full; /* the WAL write is repeated at `wal_retry_us` */
	uint64_t wal_retry_us;
	enum err fault; /* once set, the store ignores all events */

	struct bootstrap_state bootstrap;
	struct majority_state majority;
	struct role_choice role_choice;
	struct role_orders role_orders;
	struct hello_sender hello;
	struct join_state join;
	struct membership_state membership;
	struct leave_state leave;
	struct leadership_tracker leadership;
	struct standby_tracker standbys;
	struct compaction_state compaction;
	struct snapshot_send outgoing[STORE_REPLICAS_MAX];
	struct snapshot_receive incoming;
	struct generation_sync generations;
	struct quorum_recovery recovery;
	struct survey survey;
	struct quarantine_state quarantine;
	struct damage_state damage;
	struct clone_detector clones;

	uint64_t rejected; /* see struct store_stats */
	uint64_t malformed;
	struct buffer scratch;   /* for encrypting */
	struct buffer plaintext; /* for decrypting */
};

bool embedded_is_scheduler(const struct embedded_store *s);
/* The highest schema version to which this node lets the state rise. */
uint32_t embedded_announced_schema(const struct embedded_store *s);
/* True if there is no WAL. */
bool embedded_is_empty(const struct embedded_store *s);
/* True if there is a WAL without entries, from a bootstrap proposal or a leader's invitation. */
bool embedded_is_blank(const struct embedded_store *s);
/* True if the WAL is blank and holds a bootstrap proposal. */
bool embedded_has_proposal(const struct embedded_store *s);
/* True while a damaged replica waits to be replaced. */
bool embedded_is_damaged(const struct embedded_store *s);
/* True if this node must take no part in creating a store; see bootstrap.c. */
bool embedded_has_had_replica(const struct embedded_store *s);
/* Record that this node has had a replica of `store`, so that it never creates another. */
void embedded_write_founded_marker(struct embedded_store *s, struct id store,
				   struct outbox *outbox);
/* The N of majority.c, or 0 if this node takes no part in such a founding. */
uint32_t embedded_expected_machines(const struct embedded_store *s);
/* True if this node is the director and has applied all entries of earlier terms. */
bool embedded_is_serving(const struct embedded_store *s);
/* The current term as an epoch; zero without a WAL. */
struct epoch embedded_epoch(const struct embedded_store *s);
/* The WAL's generation or, without a WAL, the latest one known (number 0 if none). */
const struct generation *embedded_generation(const struct embedded_store *s);
/* True while this node knows of a rival generation, or hears from a second store. */
bool embedded_sees_split_brain(const struct embedded_store *s);
/* True if any gossip view has `node` as alive or suspect. */
bool embedded_sees_alive(const struct embedded_store *s, struct id node);
/* True if `set` has a healthy scheduler on another node than `except`. Leader only. */
bool embedded_has_successor(const struct embedded_store *s, const struct voters *set,
			    struct id except, bool voters_only);
/* When contact with a quorum was lost. 0 if there is a recent leader, or no replica here. */
uint64_t embedded_quorum_lost_us(const struct embedded_store *s);
/* The release in progress for `node`, or NULL. */
const struct vote_release *embedded_find_release(const struct embedded_store *s, struct id node);

/* A unique nonzero token, so that a stale completion never matches a newer operation. */
uint64_t embedded_new_disk_token(struct embedded_store *s);
/* Fill in the sender's header fields and send `msg`. Unlike raft_send it works without a WAL, and
 * keeps a store id that the caller has set. */
void embedded_send(struct embedded_store *s, const struct peer *to, struct raft_message *msg,
		   struct outbox *outbox);
void embedded_notify_fault(enum err err, const char *reason, struct outbox *outbox);
/* Handle a fatal error: log it, send NOTIFY_FAULT and ask the process to exit. */
void embedded_fail(struct embedded_store *s, enum err err, const char *reason,
		   struct outbox *outbox);
