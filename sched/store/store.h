/* The interface to the cluster's durable state: a fenced log of small batches, applied in order to
 * a key-value map. The store also elects the director, so that leadership, fencing and durability
 * come from one mechanism. Back ends implement backend.h; embedded/ is the built-in one, and
 * external/ uses etcd or DynamoDB.
 *
 * Reads go to the local map. Everything else uses notifications (core/machine/notification.h),
 * which arrive through store_step and leave through the outbox:
 *
 *     in                 out
 *     COMMIT             COMMITTED       append a batch under an epoch
 *     FENCE              FENCED          confirm that this node still leads
 *     RELEASE_VOTE       VOTE_RELEASED   prepare for a node to stop or leave
 *     TRANSFER_LEADER                    best effort; a LEADER follows if it succeeds
 *     MEMBER                             a gossip membership change
 *                        LEADER          the director, its epoch or its status changed
 *                        APPLIED         a batch was applied to the map
 *                        RESTORED        the map was replaced; discard derived state
 *                        STANDBYS        on the director: the possible successors changed
 *                        FAULT           the store cannot write; stop directing
 *
 * Every back end guarantees:
 *
 *   - An epoch has at most one director, and later directors have higher epochs.
 *   - Once a batch of an epoch is applied, no batch of an earlier epoch is.
 *   - LEADER reports `serving` only after all batches of earlier epochs are applied locally.
 *   - All schedulers apply the same batches, atomically and in the same order. Positions increase
 *     but may have gaps. RESTORED stands in for any batches that a scheduler skips.
 *   - Each COMMIT gets one COMMITTED with its token. OK means that the batch is durable, and
 *     directly follows the batch's APPLIED. After ERR_OUTCOME_UNKNOWN the batch may or may not be
 *     applied. After any other error it never is. Accepted batches keep their submission order.
 *   - Each FENCE gets one FENCED with its token. OK means that this node still led at some point
 *     after the request, which makes a read of the map linearizable.
 *   - VOTE_RELEASED follows once per node, within VOTE_RELEASE_TIMEOUT_MS.
 *
 * Only disaster recovery by an operator may drop acknowledged batches or leave two directors. A
 * back end that offers it reports it with GENERATION, and with `split_brain` in LEADER. */
#pragma once

#include "core/base/limits.h"
#include "core/machine/event.h"
#include "core/machine/outbox.h"
#include "sched/shared/state/kv.h"

struct store;

/* Free the store without writing anything more. Accepts NULL. */
void store_close(struct store *store);

/* Handle one event. Events of other kinds than the back end uses are ignored. */
void store_step(struct store *store, const struct event *event, struct outbox *outbox);
/* Run timers and flush the work that the preceding steps queued (group commit). Call after each
 * batch of steps, and at the deadline. */
void store_turn(struct store *store, uint64_t now_us, uint64_t wall_us, struct outbox *outbox);
/* Monotonic time at which store_turn is next due; UINT64_MAX if no timer is set. */
uint64_t store_deadline_us(const struct store *store);

/* The applied state. The pointer is valid until store_close. Keys and values read from it are valid
 * until the next step or turn. */
const struct kv *store_map(const struct store *store);

enum store_state {
	STORE_EMPTY,       /* this node has not joined a store yet */
	STORE_COUPLED,     /* there is a director and an up-to-date standby */
	STORE_UNCOUPLED,   /* there is a director, but no standby is up to date */
	STORE_NO_DIRECTOR, /* an election or a handover is in progress */
	STORE_NO_QUORUM,   /* leaderless for a while, and no majority is reachable */
	STORE_FAULT,       /* storage is full, stalled or has failed */
};

/* Log positions and counters for the metrics. A back end leaves those it lacks at 0. */
struct store_stats {
	uint64_t applied;
	uint64_t committed;
	uint64_t last_index; /* highest position, committed or not */
	uint64_t elections;  /* started by this node */
	uint64_t rejected;   /* messages from a foreign or stale sender */
	uint64_t syncs;      /* log syncs */
};

struct store_status {
	enum store_state state;
	/* Why leadership last changed, for display. Valid until the next step or turn. */
	const char *reason;
	uint64_t election_timeout_us; /* the current maximum, which grows with measured delays */
	struct store_stats stats;
};

/* This node's view of the store. Cheap enough to call on every turn. */
struct store_status store_status(const struct store *store);

/* A node that takes part in the store. */
struct store_member {
	struct id node;
	struct id replica; /* identifies its copy of the data */
	const char *name;  /* "" if unknown */
	const char *role;  /* for display */
	bool is_scheduler; /* not a witness */
	bool votes;
	bool healthy;      /* reachable and able to write */
	bool has_position; /* `position` and `lag` are known */
	bool has_contact;  /* `contact_age_ms` is known */
	uint64_t position; /* how far its copy reaches */
	uint64_t lag;      /* committed positions that it lacks */
	uint64_t contact_age_ms;
	uint32_t schema_version; /* the highest it supports; 0 if unknown */
};

struct store_quorum {
	uint32_t voters;
	uint32_t healthy;   /* voters that are reachable and able to write */
	uint32_t tolerance; /* voters that can fail without stopping commits */
	bool lost;
	bool split_brain;
};

#define STORE_TOLERANCE_MAX 128u
#define STORE_NAMES_MAX     400u

/* The voters that a node without a quorum waits for. */
struct store_missing {
	char needed[STORE_NAMES_MAX]; /* for display, such as "1 of b, c" */
	/* The arguments for confirm-loss. Empty while that would be refused, because one of these
	 * voters still runs, or because of `ahead`. */
	char lost[STORE_NAMES_MAX];
	/* A running node whose entries confirm-loss on this one may drop, or "". */
	char ahead[NAME_MAX_LEN + 1];
};

struct store_description {
	struct id id; /* none if no store is known */
	struct epoch epoch;
	struct id director;        /* none if unknown */
	const char *director_name; /* "" if unknown */
	struct store_quorum quorum;
	struct store_missing missing; /* empty except in STORE_NO_QUORUM */
	/* A sentence that says which failures the store survives now. */
	char fault_tolerance[STORE_TOLERANCE_MAX];
	/* This node votes, and no other reachable scheduler has a copy of the state. */
	bool is_last_replica;
	uint32_t member_count;
	struct store_member members[STORE_REPLICAS_MAX];
};

/* Details for operator commands. Borrowed strings are valid until the next step or turn. */
void store_describe(const struct store *store, uint64_t now_us, struct store_description *out);
