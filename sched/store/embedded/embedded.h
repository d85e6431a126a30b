/* The embedded store back end: Raft among the cluster's own nodes. This header has the
 * constructor and the generation checks; the node's other use of the store goes through store.h. The
 * design is in sched/store/README.md.
 *
 * Invariants (test/proof/watch.c checks 1 to 6 after every step):
 *   1. A term has at most one leader (election safety).
 *   2. Two logs with the same term at an index are equal up to that index (log matching).
 *   3. Every leader has the entries that were committed in lower terms (leader completeness).
 *   4. No two nodes apply different batches at one index (state machine safety).
 *   5. An acknowledged batch is never lost.
 *   6. Term, vote, commit index and boot count never regress. The commit index is not persisted;
 *      for the others this also holds across crashes.
 *   7. No vote or acknowledgement is sent before the state it promises is synced.
 *   8. Only the founder, a complete set of bootstrap_expect schedulers, or a majority of
 *      expected_machines creates a store. */
#pragma once

#include "core/machine/disk.h"
#include "core/proto/identity.h"
#include "sched/store/store.h"

#define EXPECTED_MACHINES_MAX 255u
/* Files in the data directory that hold the store id. The first says that a node which could create a
 * store has had a replica, and the second that its automatic role has become worker. */
#define FOUNDED_MARKER_FILE "store-born"
#define WORKER_MARKER_FILE  "store-worker"
/* Ends the name of a replica that was set aside with acknowledged entries which the cluster may lack. */
#define DROPPED_DIR_SUFFIX  "-dropped"
#define DROPPED_DIR_PATTERN "store-aside-*" DROPPED_DIR_SUFFIX

struct credentials;
struct embedded_store;

/* What embedded_open does with a replica that has lost synced data. */
enum damage_policy {
	DAMAGE_REFUSE,
	DAMAGE_REJOIN,      /* wait for a new replica from a leader; refuse if it has no peers */
	DAMAGE_KEEP_PREFIX, /* load the valid prefix; the store must not be run */
};

/* What admins have arranged for a worker. */
enum service_state {
	SERVICE_NORMAL,
	SERVICE_MAINTENANCE, /* it is in a window, or will be rebooted */
	SERVICE_DRAINED,     /* or disabled, or incompatible */
	SERVICE_AWAITED,     /* a stopped director whose role is held for it */
};

/* What the node's other cores know. Each function is optional. */
struct embedded_host {
	bool (*is_unhealthy)(void *context);
	/* The store of the last director that the node's worker has followed, or none. */
	struct id (*followed_store)(void *context);
	enum service_state (*service_state)(void *context, struct id node);
	void *context;
};

struct embedded_config {
	struct id self;
	/* Bit set of roles. Without ROLE_SCHEDULER the node can only be a witness. */
	uint8_t roles;
	bool founder; /* may create a single-voter store, once */
	/* This many empty schedulers create a store together. 0 disables that. */
	uint32_t bootstrap_expect;
	bool automatic_role; /* see role_choice.c */
	bool is_spare; /* with an automatic role: it may hold a scheduler's keys as a worker */
	bool declines_roles; /* with an automatic role: it wants neither to schedule nor to vote */
	/* With an automatic role: a majority of this many creates a store. 0: only join one. */
	uint32_t expected_machines;
	uint8_t machine[16]; /* hash of the machine id */
	char zone[NAME_MAX_LEN + 1];
	bool spread;         /* never put two voters on one machine */
	bool shrink_on_stop; /* see leave_keeps_voter_count */
	enum damage_policy on_damage;
	const struct keyring *keyring; /* borrowed; must outlive the store */
	uint64_t seed;                 /* from the kernel's entropy */
	/* Borrowed like `keyring`; both may change between steps. NULL means shared-key mode. */
	const struct credentials *credentials;
	/* The setting (core/config/witness_list.h); read only by embedded_open. */
	const char *witnesses;
	struct embedded_host host;

	/* For the remaining fields, 0 selects the default in parentheses. */
	uint32_t heartbeat_ms;       /* (50) */
	uint32_t election_min_ms;    /* (300) */
	uint32_t election_max_ms;    /* (600) */
	uint32_t replace_after_ms;   /* a member dead for this long expires (10 min) */
	uint32_t change_interval_ms; /* between voter changes that are not urgent (1 min) */
	uint32_t target_voters;      /* (3) */
	uint32_t confirm_after_ms;   /* time without quorum before confirm-loss works (30 s) */
	uint32_t wal_file_size;      /* bytes (WAL_FILE_MAX) */
	uint64_t snapshot_every;     /* log bytes between snapshots (SNAPSHOT_THRESHOLD_BYTES) */
	uint32_t schema_version;     /* the highest this node supports (SCHEMA_LATEST) */
	uint32_t schema_limit;       /* a scheduler announces no higher version (no limit) */
};

/* Load the snapshot and the WAL from "store/". Returns NULL, with a message in `error`, if they are
 * unreadable, if `on_damage` refuses them, or if `witnesses` is invalid. */
struct embedded_store *embedded_open(const struct embedded_config *cfg,
				     const struct disk_reader *disk, uint64_t now_us,
				     char error[200]);
/* The same object as a `struct store`, or NULL for NULL. store_close frees it. */
struct store *embedded_as_store(struct embedded_store *s);

/* True on the leader if `node` votes, and the other responsive voters are not a quorum. */
bool embedded_quorum_depends_on(const struct embedded_store *s, struct id node);
/* After a leave has timed out: true if a majority of the voters runs, a scheduler stays, and this node
 * can ask to be removed. */
bool embedded_should_retry_leave(const struct embedded_store *s);
/* Without a quorum, on a director whose standbys have all stopped and include `name`: propose that
 * they lose their votes. True once the proposal is on disk, so repeat the call until then. */
bool embedded_remove_stopped(struct embedded_store *s, const char *name, struct outbox *outbox);

/* True if this scheduler has an automatic role and no replica, so that it may still become a worker. */
bool embedded_is_role_undecided(const struct embedded_store *s);
/* True if this scheduler with an automatic role must now restart as a worker. */
bool embedded_has_become_worker(const struct embedded_store *s);
/* True if this worker must now restart as a scheduler, although WORKER_MARKER_FILE still exists. */
bool embedded_is_promoted(const struct embedded_store *s);
/* `text` must be valid. Afterwards, notify the store of every member again. */
void embedded_set_witnesses(struct embedded_store *s, const char *text);
/* While this is false, the node refuses orders to change its role. It is true at first. */
void embedded_allow_role_changes(struct embedded_store *s, bool is_allowed);
/* Since when the leader has been asking this scheduler to become a worker, or 0. */
uint64_t embedded_demotion_ordered_us(const struct embedded_store *s);
/* Call while that order stands, once other schedulers have this node's files. */
void embedded_accept_demotion(struct embedded_store *s);

/* What keeps this agent from founding the cluster, or "". */
const char *embedded_founding_status(const struct embedded_store *s);
/* Whether the node has told this leader that it would obey an order to become a scheduler. */
bool embedded_may_call_up(const struct embedded_store *s, struct id node);
/* False in secure mode, where a certificate has fixed the role. */
bool embedded_has_automatic_role(const struct embedded_store *s);

/* True if the map has everything that a live leader has last reported as committed. */
bool embedded_is_current(const struct embedded_store *s);
/* Why this node does not use its replica; "" if that is not damaged. */
const char *embedded_damage(const struct embedded_store *s);
/* The directory to which this node has moved a replica since it started, or "". */
const char *embedded_set_aside_dir(const struct embedded_store *s);
/* True while this node hears from a second store of its cluster, of which `node` is a member. */
bool embedded_sees_other_store(const struct embedded_store *s, struct id *node);

/* The store and generation of a node, as exchanged in connection handshakes. Fields are zero while
 * unknown. Nodes without a replica also learn of every generation after the first. */
struct embedded_identity {
	struct id store;
	struct epoch epoch;
	uint64_t generation_tag;
};

struct embedded_identity embedded_identity(const struct embedded_store *s);
/* The id by which `witan store retire` names this side of a split. In the first generation it is
 * the store id. */
struct id embedded_generation_id(const struct embedded_store *s);

/* Compare generations with a peer after a handshake, and exchange records if they differ. */
void embedded_sync_generation(struct embedded_store *s, const struct peer *peer,
			      const struct embedded_identity *theirs, struct outbox *outbox);
/* Likewise when a director announces itself to the local worker with a generation number. */
void embedded_observe_director(struct embedded_store *s, const struct peer *from, struct id store,
			       uint64_t generation, struct outbox *outbox);
/* True if an operator has retired `store` in favour of ours. */
bool embedded_is_retired(const struct embedded_store *s, struct id store);
/* True if the peer is in a generation of our store that is neither ours nor an ancestor of ours.
 * Directors and workers must ignore each other across such a split. */
bool embedded_is_diverged(const struct embedded_store *s, const struct embedded_identity *theirs);
