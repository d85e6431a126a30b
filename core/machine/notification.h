/* The dozen words between siblings. discovery, gossip and sched never see each other: one puts a word into the outbox
 * (effect TELL), the node hands it to the other as an event. */
#ifndef CORE_MACHINE_NOTIFICATION_H
#define CORE_MACHINE_NOTIFICATION_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/addr.h"
#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/id.h"
#include "core/proto/node_info.h"
#include "core/proto/user_event.h"
#include "core/proto/view.h"

enum notification_kind {
	NOTIFY_CANDIDATE, /* discovery -> gossip: an address worth a join */
	NOTIFY_JOINED, /* gossip -> discovery: a join with this address succeeded, with this node */
	NOTIFY_MEMBER, /* gossip -> everyone: a member's state changed in a view */
	NOTIFY_USER_EVENT, /* gossip -> node: a person has all nodes hear this; each comes once */
	NOTIFY_QUERY_RESPONSE, /* gossip -> node: a node's answer to a query of ours; may come again */
	NOTIFY_LEADER,         /* store -> everyone: who leads, and whether it serves */
	NOTIFY_COMMIT,         /* director -> store: a plain batch to seal and append */
	NOTIFY_COMMITTED,      /* store -> director: what became of it */
	NOTIFY_APPLIED,  /* store -> director: a plain batch is applied to the map, in order */
	NOTIFY_RESTORED, /* store -> director: the map was replaced by a snapshot; read it anew */
	NOTIFY_FENCE,    /* director -> store: do I still lead? */
	NOTIFY_FENCED,   /* store -> director: the answer */
	NOTIFY_TRANSFER_LEADER, /* director or node -> store: hand leadership to `lead.who` (none: whoever is up to date) */
	NOTIFY_GENERATION, /* store -> director: how the generation began that it directs in */
	NOTIFY_FAULT,      /* store -> everyone: disk full, corrupt or lost: stop directing */
	NOTIFY_RELEASE_VOTE, /* node or director -> store: a node ends in order, or is to go: what becomes of its vote? */
	NOTIFY_VOTE_RELEASED, /* store -> node and director: the answer, at most VOTE_RELEASE_TIMEOUT_MS later */
	NOTIFY_STANDBYS, /* the leader's store -> director: who could take over, at every change */
	NOTIFY_STOP, /* node -> director: this node is to end: keep the role for it, or hand it over */
	NOTIFY_STOPPED, /* director -> node: the role is where it shall be; go on */
	NOTIFY_STALE_BOOT, /* gossip -> node: a later life of ours was known, and is over: begin again above it */
	NOTIFY_MUTE, /* director -> node: for some seconds the store neither hears nor says anything (a rehearsal) */
};

/* What became of a vote that was to be given up. */
enum vote_release_result {
	VOTE_RELEASE_NOT_NEEDED, /* there was none, or it is kept: the others are a quorum without it */
	VOTE_RELEASE_DONE,       /* the set without it is committed */
	VOTE_RELEASE_FAILED, /* it could not be given up in time: nobody leads, or nobody could vote in its place */
};

enum member_state {
	MEMBER_ALIVE,
	MEMBER_SUSPECT,
	MEMBER_DEAD,
	MEMBER_LEFT,
};

/* A scheduler of the store's set, as its leader sees it. */
struct standby {
	struct id node;
	bool is_voter;
	bool reachable; /* lately */
	bool caught_up; /* has all that is committed, but for what is on its way */
};

struct notification {
	enum notification_kind kind;
	union {
		struct {
			enum view view;
			struct addr
				addr; /* dial exactly this; its port may be any stream port of the node */
			struct id id; /* JOINED only */
		} candidate;
		struct {
			enum view view;
			enum member_state state;
			const struct node_info *info; /* for the call */
		} member;
		struct user_event user_event;
		struct query_response query_response;
		struct {
			struct epoch epoch;
			struct id node_id; /* none: nobody known */
			bool is_self;
			bool serving; /* every earlier batch is applied here */
			bool split_brain; /* another generation of the same parent was met: nothing is assigned */
			struct id
				store; /* which store: part of every fence; none while there is no store */
			uint32_t
				schema_version; /* self: that all voters and schedulers know (sched/state/schema_version.h); 0: not all said */
			uint64_t
				previous_contact_us; /* when the leader before was last heard; 0: it was not lost */
		} leader;
		struct {
			uint64_t token;     /* COMMIT, COMMITTED, FENCE, FENCED */
			struct epoch epoch; /* COMMIT: under which; APPLIED: its own */
			uint64_t position;  /* COMMITTED, APPLIED */
			enum err
				err; /* COMMITTED: OK FENCED UNKNOWN TOO_BIG FULL NO_DIRECTOR; FENCED: OK or not */
			struct bytes batch; /* COMMIT, APPLIED: plain */
		} batch;
		struct {
			uint32_t uid;       /* who wanted it, */
			struct id node;     /* where, */
			uint64_t wall_us;   /* and when */
			bool is_retirement; /* another one was retired; else a loss was confirmed */
			struct id retired;  /* that one, or its whole store */
			struct bytes text;
		} generation;
		struct {
			enum err err;
			struct bytes reason;
		} fault;
		struct {
			struct id node; /* whose vote; none: our own */
			/* GIVE_UP: it goes for good: its seat goes too, and another takes it at once. Else it only stops:
			 * it keeps its vote, unless its absence would end the quorum, and returns as a learner then.
			 * Said at every orderly end, and before the views hear that it left: so one that stopped is told
			 * from one that left. */
			bool leaving;
			enum vote_release_result result; /* GIVEN_UP */
		} vote_release;
		struct {
			const struct standby *list; /* for the call */
			uint32_t count;
			bool has_quorum; /* without the leader, those heard are still a quorum */
		} standbys;
		struct {
			uint64_t boot;
		} stale_boot;
		struct {
			bool hand_over; /* do not keep the role for this node */
		} stop;
	};
};

#endif
