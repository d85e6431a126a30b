/* Notifications: messages between the cores of one node. Discovery, gossip and the scheduling cores
 * never call each other. One emits an EFFECT_NOTIFY, and the node delivers it to the others as an
 * EVENT_NOTIFICATION. */
#pragma once

#include <stdint.h>

#include "core/base/addr.h"
#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/id.h"
#include "core/proto/node_info.h"
#include "core/proto/user_event.h"
#include "core/proto/view.h"

enum notification_kind {
	NOTIFY_CANDIDATE,      /* discovery -> gossip: an address to try to join */
	NOTIFY_JOINED,         /* gossip -> discovery: the join to this address succeeded */
	NOTIFY_MEMBER,         /* gossip -> all: a member's state changed in a view */
	NOTIFY_USER_EVENT,     /* gossip -> node: a user event, delivered once */
	NOTIFY_QUERY_RESPONSE, /* gossip -> node: a response to a local query; may repeat */
	NOTIFY_LEADER,         /* store -> all: the leader or its status changed */
	NOTIFY_COMMIT,         /* director -> store: encrypt and replicate this batch */
	NOTIFY_COMMITTED,      /* store -> director: the outcome of NOTIFY_COMMIT */
	NOTIFY_APPLIED,        /* store -> director: a batch was applied, in log order */
	NOTIFY_RESTORED,       /* store -> director: a snapshot replaced the map; reload it */
	NOTIFY_FENCE,          /* director -> store: confirm that this node still leads */
	NOTIFY_FENCED,         /* store -> director: the outcome of NOTIFY_FENCE */
	/* director or node -> store: transfer leadership to leader.node_id, or to any up-to-date
	 * replica if that is id_none */
	NOTIFY_TRANSFER_LEADER,
	NOTIFY_GENERATION, /* store -> director: how the current generation was started */
	NOTIFY_FAULT,      /* store -> all: disk full, corrupt or lost; stop directing */
	/* node or director -> store: a node is stopping or being removed; release its vote if
	 * needed */
	NOTIFY_RELEASE_VOTE,
	/* store -> node and director: the outcome, within VOTE_RELEASE_TIMEOUT_MS */
	NOTIFY_VOTE_RELEASED,
	NOTIFY_STANDBYS, /* leader's store -> director: the standbys changed */
	NOTIFY_STOP,     /* node -> director: shutting down; hold or transfer the role */
	NOTIFY_STOPPED,  /* director -> node: that is done; continue the shutdown */
	/* gossip -> node: peers know a higher boot number of this node, which no longer runs;
	 * restart with a number above it */
	NOTIFY_STALE_BOOT,
	/* director -> node: drop the store's messages for a few seconds, for a failover drill */
	NOTIFY_MUTE,
};

/* The outcome of NOTIFY_RELEASE_VOTE. */
enum vote_release_result {
	VOTE_RELEASE_NOT_NEEDED, /* not a voter, or the others form a quorum without it */
	VOTE_RELEASE_DONE,       /* a Raft configuration without its vote is committed */
	VOTE_RELEASE_FAILED,     /* timed out: there is no leader or no replacement */
};

enum member_state {
	MEMBER_ALIVE,
	MEMBER_SUSPECT,
	MEMBER_DEAD,
	MEMBER_LEFT,
};

/* A scheduler in the Raft configuration, as the leader sees it. */
struct standby {
	struct id node;
	bool is_voter;
	bool reachable; /* responded recently */
	bool caught_up; /* has all committed entries, except those in flight */
};

struct notification {
	enum notification_kind kind;
	union {
		struct {
			enum view view;
			/* connect to exactly this; it may be any TCP port of the node */
			struct addr addr;
			struct id id; /* NOTIFY_JOINED only: the node that responded */
		} candidate;
		struct {
			enum view view;
			enum member_state state;
			const struct node_info *info; /* borrowed */
		} member;
		struct user_event user_event;
		struct query_response query_response;
		struct {
			struct epoch epoch;
			struct id node_id; /* id_none if no leader is known */
			bool is_self;
			bool serving; /* all earlier batches are applied on this node */
			/* a rival generation with the same parent was found, so nothing may be
			 * assigned */
			bool split_brain;
			/* part of every fence; id_none until a store exists */
			struct id store;
			/* if is_self: the highest version that all voters and schedulers support,
			 * or 0 until all have announced theirs (sched/shared/state/schema_version.h) */
			uint32_t schema_version;
			/* last contact with the previous leader, if it was lost; else 0 */
			uint64_t previous_contact_us;
		} leader;
		struct {
			uint64_t token;     /* COMMIT, COMMITTED, FENCE, FENCED */
			struct epoch epoch; /* COMMIT: the required epoch; APPLIED: the batch's */
			uint64_t position;  /* COMMITTED, APPLIED */
			/* COMMITTED: OK, ERR_FENCED, ERR_OUTCOME_UNKNOWN, ERR_TOO_BIG, ERR_FULL or
			 * ERR_NO_DIRECTOR. FENCED: OK if this node still leads. */
			enum err err;
			struct bytes batch; /* COMMIT, APPLIED: unencrypted */
		} batch;
		struct {
			struct id id;
			uint32_t uid;   /* the operator who started the generation */
			struct id node; /* the node on which the command ran */
			uint64_t wall_us;
			bool is_retirement; /* by retiring another, not by confirming a loss */
			bool is_restore;    /* from a backup */
			struct id retired;  /* the retired generation or store */
			struct bytes text;
		} generation;
		struct {
			enum err err;
			struct bytes reason;
		} fault;
		struct {
			struct id node; /* id_none for this node */
			/* RELEASE_VOTE. A leaving node is removed from the Raft configuration and
			 * replaced at once. A node that only stops keeps its vote, unless its
			 * absence would break the quorum; then it returns as a learner. Every
			 * graceful shutdown sends this before it gossips its departure, so the
			 * store can tell the two apart. */
			bool leaving;
			enum vote_release_result result; /* VOTE_RELEASED */
		} vote_release;
		struct {
			const struct standby *list; /* borrowed */
			uint32_t count;
			bool has_quorum; /* the reachable voters form one without the leader */
		} standbys;
		struct {
			uint64_t boot;
		} stale_boot;
		struct {
			bool hand_over;  /* transfer the director role instead of holding it */
			uint32_t hold_s; /* how long to hold it otherwise; 0 for no limit */
		} stop;
	};
};
