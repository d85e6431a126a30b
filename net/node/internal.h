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
enum component {
	COMPONENT_LIFECYCLE,
	COMPONENT_SWIM_SCHEDULERS,
	COMPONENT_SWIM_ALL,
	COMPONENT_DISCOVERY,
	COMPONENT_STORE,
	COMPONENT_DIRECTOR,
	COMPONENT_WORKER,
	COMPONENT_RPC,
	COMPONENT_USER_EVENTS,
	COMPONENT_COUNT,
};

/*              lifecycle_step (first event)     disk says the boot is synced
 *   LIFECYCLE_NEW ---------------> LIFECYCLE_BOOTING ---------------> LIFECYCLE_RUNNING
 *        SIGNAL_STOP, RPC_STOP, RPC_LEAVE                    |
 *                  +-------------------------------------------+
 *                  v
 *            LIFECYCLE_STOPPING_WORKER (our worker: its jobs end, by RPC_STOP and RPC_LEAVE; or they are known to go on without us)
 *                  |
 *                  v            NOTIFY_STOPPED, or 5 s               NOTIFY_VOTE_RELEASED, or 6 s
 *            LIFECYCLE_HANDING_OVER (the role) ---------> LIFECYCLE_RELEASING_VOTE (the vote) ---------> LIFECYCLE_LEAVING
 *                                                          both leaves handed out, or 2 s |
 *                                                                    LIFECYCLE_STOPPED <----------+
 *
 * Before LIFECYCLE_RUNNING nothing is sent and nothing heard: a boot number that could come twice would let old packets in. While
 * role and vote are on their way everything else goes on. */
enum lifecycle_state {
	LIFECYCLE_NEW,
	LIFECYCLE_BOOTING,
	LIFECYCLE_RUNNING,
	LIFECYCLE_STOPPING_WORKER,
	LIFECYCLE_HANDING_OVER,
	LIFECYCLE_RELEASING_VOTE,
	LIFECYCLE_LEAVING,
	LIFECYCLE_STOPPED,
};

/* How a node ends. */
struct shutdown_options {
	bool hand_over; /* its role is not kept for it */
	bool leave;     /* for good: the vote goes, too */
	bool drain; /* not before its jobs have ended; else they go on, and its next agent finds them */
	uint64_t deadline_us; /* drains: then what still runs is ended; UINT64_MAX: no deadline */
};

struct lifecycle {
	enum lifecycle_state state;
	uint64_t wake_us;
	uint64_t started_us;
	bool stop_requested; /* told to stop before it was up */
	/* Where there is no room beside it the boot number is written over the last one, if it is as long: half of the new one
	 * and half of the old are no less than the old. */
	size_t boot_file_len;
	bool can_overwrite_boot, overwrite_boot;
	uint64_t phase_deadline_us; /* RESTING and later: of that state, no later than this */
	struct shutdown_options shutdown;
	bool joined;
	bool self_restarted;         /* the life before ended to begin again */
	uint64_t restart_allowed_us; /* from when on this one may, too; UINT64_MAX: it does */
	/* Who leads, as the store last said. */
	struct epoch epoch;
	struct id leader;
	struct id last_director;      /* who directed when somebody was last known to */
	struct id lost_leader;        /* who led last, while nobody is known to lead */
	uint64_t leaderless_since_us; /* since when */
	bool is_director;             /* we lead, and serve */
	uint32_t dedicated_workers;   /* living members that are workers and nothing else */
	uint64_t
		next_role_request_us; /* when to ask for the role again; UINT64_MAX: we would not have it */
	struct role_monitor role;            /* schedulers only */
	enum role_state recorded_role_state; /* its state that the chronicle has */
	uint64_t info_signed_us;       /* when our facts were signed anew; 0: never in this life */
	uint64_t next_info_update_us;  /* when they are to be; UINT64_MAX: they are as configured */
	uint64_t store_muted_until_us; /* what stores say is dropped until then, in and out */
};

struct queued_event {
	enum component target; /* OWNERS: whom it concerns */
	struct event event;
};

struct node {
	/* given */
	const struct config *config;
	const struct identity *identity;
	const struct keyring *keyring;
	uint32_t (*cpu_count)(void);

	/* what we are */
	struct node_info info;
	struct lifecycle lifecycle;

	/* cores */
	struct swim *views[VIEW_COUNT]; /* SCHEDULERS: NULL on a worker */
	struct discovery *discovery;
	struct embedded_store *embedded;
	struct director *director; /* schedulers only */
	struct worker *worker;     /* NULL when this node never runs jobs */

	/* the wire's edge */
	struct seal seal;
	struct links *links;
	struct reject_log reject_log;
	struct router *router;
	struct udp_checks udp_checks;
	struct node_info_cache *info_cache; /* facts, shared by the views */
	bool owns_info_cache;
	struct event_history history;
	struct user_events user_events;
	struct metrics *metrics; /* the host's, or our own below */
	struct metrics own_metrics;

	/* one step */
	struct outbox *effects;    /* what the cores leave */
	size_t effects_dispatched; /* effects in the tray already carried out */
	struct outbox *outbox;     /* the doors'; lent for the step */
	uint64_t now_us;
	uint64_t wall_us;
	struct queued_event *events; /* words between cores, in the order they were said */
	size_t event_count, event_capacity;
	struct effect
		*link_effects; /* frames for the link table, which must not be entered twice */
	size_t link_effect_count, link_effect_capacity;
};

/* Carries out what was left in the tray since the last call, in the name of `owner`. */
void node_dispatch_effects(struct node *n, enum component component);
struct event node_make_event(const struct node *n, enum event_kind kind);
/* Tells store, director and worker of ourselves: no view ever does. */
void node_notify_self_member(struct node *n);
/* What the link table hands on. */
void node_deliver(void *context, const struct event *event);

/* As configured, or as many as cores. */
uint32_t node_slots(const struct node *n);

/* reload.c */
/* The configuration has changed: whom it concerns is told. */
void reload_apply(struct node *n, struct outbox *outbox);
/* Facts that are to be signed anew, once their time has come. */
void reload_turn(struct node *n, struct outbox *outbox);

/* life.c */
void lifecycle_step(struct node *n, const struct event *event, struct outbox *outbox);
/* A rehearsed loss is under way: our store is as good as not there. */
bool lifecycle_store_is_muted(const struct node *n);
/* The node ends in order. Said again while it drains, it counts anew. */
void lifecycle_shutdown(struct node *n, const struct shutdown_options *options,
			struct outbox *outbox);
/* After the store's turn: what state the directorship is in. */
void lifecycle_turn(struct node *n, struct outbox *outbox);
uint64_t lifecycle_deadline_us(const struct node *n);

/* here.c: where a call is answered, and the answers this node can give alone */
enum router_target local_rpc_route(struct node *n, const struct event *event,
				   const struct rpc_request *request, struct outbox *outbox);
/* At the end of a turn: whoever was asked as the director may be it no longer. */
void local_rpc_turn(struct node *n);
/* Who directs, as far as this node knows; none: nobody known. */
struct id node_current_director(const struct node *n, struct epoch *epoch);
void local_rpc_handle(struct node *n, const struct event *event, const struct rpc_request *request,
		      struct outbox *outbox);

/* herald.c: what people have all nodes hear */
void user_events_step(struct node *n, const struct event *event, struct outbox *outbox);
/* A RPC_USER_EVENT. */
void user_events_handle_request(struct node *n, const struct event *event,
				const struct rpc_request *request, struct outbox *outbox);

#endif
