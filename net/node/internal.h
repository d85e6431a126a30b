/* What a node is made of. Private to the files that are the node: node.c carries words between the parts, node_open.c
 * makes them, life.c says when they begin and end, here.c answers for them. */
#ifndef NET_NODE_INTERNAL_H
#define NET_NODE_INTERNAL_H

#include "core/proto/node_info.h"
#include "core/proto/rpc.h"
#include "net/metrics.h"
#include "net/node/event_history.h"
#include "net/node/node.h"
#include "net/node/user_events.h"
#include "net/rpc/router.h"
#include "net/rpc/udp_check.h"
#include "net/transport/reject_log.h"
#include "net/transport/seal.h"
#include "sched/director/model/role_monitor.h"

/* Whose step it is; and, in the highest byte of a token in flight, whose answer. */
enum owner {
	OWNER_NODE,
	OWNER_SCHEDULERS,
	OWNER_ALL,
	OWNER_DISCOVERY,
	OWNER_STORE,
	OWNER_DIRECTOR,
	OWNER_WORKER,
	OWNER_API,
	OWNER_HERALD,
	OWNERS,
};

/*              life_step (first event)     disk says the boot is synced
 *   LIFE_NEW ---------------> LIFE_BOOTING ---------------> LIFE_UP
 *        SIGNAL_STOP, CALL_STOP, CALL_LEAVE                    |
 *                  +-------------------------------------------+
 *                  v
 *            LIFE_RESTING (our worker: its jobs end, by CALL_STOP and CALL_LEAVE; or they are known to go on without us)
 *                  |
 *                  v            TELL_STOPPED, or 5 s               TELL_GIVEN_UP, or 6 s
 *            LIFE_HANDING (the role) ---------> LIFE_GIVING_UP (the vote) ---------> LIFE_LEAVING
 *                                                          both leaves handed out, or 2 s |
 *                                                                    LIFE_OVER <----------+
 *
 * Before LIFE_UP nothing is sent and nothing heard: a boot number that could come twice would let old packets in. While
 * role and vote are on their way everything else goes on. */
enum life_state {
	LIFE_NEW,
	LIFE_BOOTING,
	LIFE_UP,
	LIFE_RESTING,
	LIFE_HANDING,
	LIFE_GIVING_UP,
	LIFE_LEAVING,
	LIFE_OVER,
};

/* How a node ends. */
struct ending {
	bool hand_over; /* its role is not kept for it */
	bool leaves;    /* for good: the vote goes, too */
	bool drains; /* not before its jobs have ended; else they go on, and its next agent finds them */
	uint64_t deadline_us; /* drains: then what still runs is ended; UINT64_MAX: no deadline */
};

struct life {
	enum life_state state;
	uint64_t deadline_us;
	uint64_t began_us;
	bool unwanted; /* told to stop before it was up */
	/* Where there is no room beside it the boot number is written over the last one, if it is as long: half of the new one
	 * and half of the old are no less than the old. */
	size_t boot_len;
	bool may_write_over, in_place;
	uint64_t end_us; /* RESTING and later: of that state, no later than this */
	struct ending ending;
	bool joined;
	bool again;        /* the life before ended to begin again */
	uint64_t again_us; /* from when on this one may, too; UINT64_MAX: it does */
	/* Who leads, as the store last said. */
	struct epoch epoch;
	struct id leader;
	struct id asked;        /* who directed when somebody was last known to */
	struct id lost;         /* who led last, while nobody is known to lead */
	uint64_t leaderless_us; /* since when */
	bool directing;         /* we lead, and serve */
	uint32_t dedicated;     /* living members that are workers and nothing else */
	uint64_t prefer_us; /* when to ask for the role again; UINT64_MAX: we would not have it */
	struct role_watch role; /* schedulers only */
	enum role_state noted;  /* its state that the chronicle has */
	uint64_t signed_us;     /* when our facts were signed anew; 0: never in this life */
	uint64_t sign_us;       /* when they are to be; UINT64_MAX: they are as configured */
	uint64_t mute_until_us; /* what stores say is dropped until then, in and out */
};

struct queued {
	enum owner only; /* OWNERS: whom it concerns */
	struct event event;
};

struct node {
	/* given */
	const struct config *config;
	const struct identity *identity;
	const struct keyring *keyring;

	/* what we are */
	struct facts facts;
	struct life life;

	/* cores */
	struct swim *view[VIEWS]; /* SCHEDULERS: NULL on a worker */
	struct discovery *discovery;
	struct store *store;
	struct director *director; /* schedulers only */
	struct worker *worker;     /* NULL when this node never runs jobs */

	/* the wire's edge */
	struct seal seal;
	struct links *links;
	struct strangers strangers;
	struct api *api;
	struct knocks knocks;
	struct cards *cards; /* facts, shared by the views */
	bool own_cards;
	struct chronicle chronicle;
	struct herald herald;
	struct metrics *metrics; /* the host's, or our own below */
	struct metrics own_metrics;

	/* one step */
	struct outbox *tray; /* what the cores leave */
	size_t carried;      /* effects in the tray already carried out */
	struct outbox *out;  /* the doors'; lent for the step */
	uint64_t now_us;
	uint64_t wall_us;
	struct queued *queue; /* words between cores, in the order they were said */
	size_t queued, queue_room;
	struct effect *post; /* frames for the link table, which must not be entered twice */
	size_t posted, post_room;
};

/* Carries out what was left in the tray since the last call, in the name of `owner`. */
void node_carry(struct node *n, enum owner owner);
struct event node_event(const struct node *n, enum event_kind kind);
/* Tells store, director and worker of ourselves: no view ever does. */
void node_introduce(struct node *n);
/* What the link table hands on. */
void node_delivered(void *self, const struct event *e);

/* As configured, or as many as cores. */
uint32_t node_slots(const struct config *c);

/* reload.c */
/* The configuration has changed: whom it concerns is told. */
void reload(struct node *n, struct outbox *outbox);
/* Facts that are to be signed anew, once their time has come. */
void reload_turn(struct node *n, struct outbox *outbox);

/* life.c */
void life_step(struct node *n, const struct event *e, struct outbox *outbox);
/* A rehearsed loss is under way: our store is as good as not there. */
bool life_is_mute(const struct node *n);
/* The node ends in order. Said again while it drains, it counts anew. */
void life_end(struct node *n, const struct ending *how, struct outbox *outbox);
/* After the store's turn: what state the directorship is in. */
void life_turn(struct node *n, struct outbox *outbox);
uint64_t life_deadline_us(const struct node *n);

/* here.c: where a call is answered, and the answers this node can give alone */
enum api_where here_route(struct node *n, const struct event *e, const struct call *call,
			  struct outbox *outbox);
/* At the end of a turn: whoever was asked as the director may be it no longer. */
void here_turn(struct node *n);
/* Who directs, as far as this node knows; none: nobody known. */
struct id here_director(const struct node *n, struct epoch *epoch);
void here_answer(struct node *n, const struct event *e, const struct call *call,
		 struct outbox *outbox);

/* herald.c: what people have all nodes hear */
void herald_step(struct node *n, const struct event *e, struct outbox *outbox);
/* A CALL_NOTICE. */
void herald_call(struct node *n, const struct event *e, const struct call *call,
		 struct outbox *outbox);

#endif
