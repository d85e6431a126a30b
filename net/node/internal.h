/* State shared by the files that implement the node. */
#pragma once

#include "core/proto/node_info.h"
#include "net/metrics.h"
#include "net/node/credential_manager.h"
#include "net/node/director_relay.h"
#include "net/node/director_release.h"
#include "net/node/enrolment.h"
#include "net/node/event_history.h"
#include "net/node/https_directory.h"
#include "net/node/leave_check.h"
#include "net/node/live_labels.h"
#include "net/node/log_names.h"
#include "net/node/member_search.h"
#include "net/node/member_wait.h"
#include "net/node/node.h"
#include "net/node/node_policy.h"
#include "net/node/planned_stop.h"
#include "net/node/problems.h"
#include "net/node/session_relay.h"
#include "net/node/user_events.h"
#include "net/rpc/router.h"
#include "net/rpc/udp_check.h"
#include "net/transport/reject_log.h"
#include "net/transport/seal.h"
#include "sched/director/model/role_monitor.h"

#define LOCAL_ONLY_ERROR                                                                           \
	"this request is accepted only on the local socket; run the command on that node"

/* A part of the node that handles events and emits effects. The value also tags the top byte of I/O
 * tokens, so that a completion returns to the component that requested it. */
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
	COMPONENT_CREDENTIALS,
	COMPONENT_TRANSFER,
	COMPONENT_LABELS,
	COMPONENT_POLICY,
	COMPONENT_COUNT,
};

static inline enum component swim_component(enum view view)
{
	return view == VIEW_ALL ? COMPONENT_SWIM_ALL : COMPONENT_SWIM_SCHEDULERS;
}

/* The order matters: states are compared with < and >.
 *
 *   NEW
 *    | first event
 *   BOOTING          write the boot number
 *    | synced
 *   RUNNING
 *    | SIGNAL_STOP, RPC_STOP or RPC_LEAVE
 *   STOPPING_WORKER  drain the local jobs, or arrange for them to outlive this agent
 *    | drained, restart granted, or timed out; back to RUNNING if a leave would lose results
 *   HANDING_OVER     hold or transfer the director role
 *    | NOTIFY_STOPPED, or 5 s
 *   RELEASING_VOTE   give up the Raft vote if necessary
 *    | NOTIFY_VOTE_RELEASED, or 6 s; a leave tries again while a majority runs
 *   EXTENDING_LEASES have the director prepare running jobs, if this stop loses the quorum
 *    | FRAME_STOP_READY, or 5 s; with an external store, it comes before RELEASING_VOTE
 *   LEAVING          gossip the leave message in both views
 *    | sent, or 2 s
 *   STOPPED
 *
 * Before RUNNING the node neither sends nor receives, because a boot number that could be reused
 * would allow old packets to be replayed. All components keep working during shutdown. */
enum lifecycle_state {
	LIFECYCLE_NEW,
	LIFECYCLE_BOOTING,
	LIFECYCLE_RUNNING,
	LIFECYCLE_STOPPING_WORKER,
	LIFECYCLE_HANDING_OVER,
	LIFECYCLE_RELEASING_VOTE,
	LIFECYCLE_EXTENDING_LEASES,
	LIFECYCLE_LEAVING,
	LIFECYCLE_STOPPED,
};

struct shutdown_options {
	bool hand_over;    /* transfer the director role instead of holding it for our return */
	bool leave;        /* leave permanently, giving up the vote as well */
	bool force;        /* leave even with the only copy of a result */
	bool has_notice;   /* a deadline above 0: the machine may end soon after it */
	bool drain;        /* wait for jobs; otherwise they keep running for the next agent */
	bool moves_always; /* without a drain, still end the jobs with `always`, and report that */
	bool awaits_director; /* the last reports wait for as long as a planned outage may last */
	bool keeps_process;   /* the node restarts within this process, in its other role */
	uint64_t deadline_us; /* when a drain stops the remaining jobs; UINT64_MAX for never */
	/* Until when a drain waits for hooks. The others run again at the next start. */
	uint64_t hooks_deadline_us;
};

struct lifecycle {
	enum lifecycle_state state;
	uint64_t wake_us;
	uint64_t started_us;
	bool stop_requested; /* a stop signal arrived before RUNNING */
	/* If the disk is too full for an atomic replace, the boot file is overwritten in place. The
	 * new number must have the same length, so that a partial write leaves a value no lower
	 * than the old one. */
	size_t boot_file_len;
	bool can_overwrite_boot, overwrite_boot;
	uint64_t next_stop_request_us;
	uint64_t phase_deadline_us; /* timeout of the current shutdown state */
	uint64_t accept_jobs_us;    /* when the pause after a refused leave ends, or 0 */
	struct shutdown_options shutdown;
	bool stopped_by_command; /* not by a signal, so this is no restart */
	bool exit_ends_jobs;     /* the keeper is in a container that ends with the agent */
	bool has_logged_vote_wait;
	bool joined;
	bool is_role_undecided;      /* see embedded_is_role_undecided() */
	bool has_failed_promotion;   /* see struct agent_role */
	bool is_finishing;           /* likewise */
	bool self_restarted;         /* the previous boot ended with EXIT_RESTART */
	uint64_t restart_allowed_us; /* earliest self-restart; UINT64_MAX while one is pending */
	/* Leadership, as last reported by the store. */
	struct epoch epoch;
	struct id leader;
	struct id last_director;     /* the most recent director known to this node */
	struct id reported_director; /* the most recent one in the event history */
	struct id lost_leader;       /* the previous leader, while there is none */
	uint64_t leaderless_since_us;
	bool is_director; /* this node is the leader and is serving */
	uint64_t director_since_us;
	uint32_t dedicated_workers; /* live workers that are not schedulers */
	/* When this preferred scheduler next requests the role; UINT64_MAX if it will not. */
	uint64_t next_role_request_us;
	struct role_monitor role;            /* schedulers only */
	enum role_state recorded_role_state; /* last state added to the event history */
	uint64_t info_signed_us;      /* last update of our node info; 0 if none in this boot */
	uint64_t next_info_update_us; /* UINT64_MAX if the node info matches the config */
	/* Failover drill: store frames are dropped in both directions until then. */
	uint64_t store_muted_until_us;
};

struct queued_event {
	enum component target; /* COMPONENT_COUNT to route by event kind */
	struct event event;
};

struct node {
	/* Borrowed from the caller. */
	const struct config *config;
	const struct identity *identity;
	struct credentials *credentials;
	bool owns_credentials;
	const struct keyring *keyring; /* in `credentials` */
	const struct trust *trust;     /* likewise */
	uint32_t uid;                  /* the user that this node runs as */
	bool is_agent;                 /* under `witan agent` */
	bool is_dev;                   /* under `witan dev` */
	uint32_t (*cpu_count)(void);
	machine_size_fn *machine_size;
	bool has_keeper_capacity;         /* the capacity was detected again once the keeper ran */
	const struct https_status *https; /* may be NULL */
	const struct host_status *host;   /* likewise */

	/* This node's own state. */
	struct node_info info;
	struct live_labels labels;
	struct node_policy policy; /* read `policy.current`, and not those settings of `config` */
	bool trust_changed;        /* see reload_trust() */
	struct lifecycle lifecycle;
	char status_line[256];       /* as last reported to the supervisor */
	uint64_t status_line_due_us; /* earliest time to refresh it */

	/* Cores. */
	struct swim *views[VIEW_COUNT]; /* VIEW_SCHEDULERS is NULL on a worker */
	struct discovery *discovery;
	struct store *store;
	struct embedded_store *embedded; /* the same object, or NULL with another back end */
	struct external_store *external; /* likewise */
	struct director *director;       /* schedulers only */
	struct worker *worker;           /* NULL when this node never runs jobs */
	struct transfer *transfer;
	uint64_t files_caught_up_us; /* see node_files_check_own(); 0: not yet */

	/* Transport and node-level services. */
	struct credential_manager credential_manager;
	struct seal seal;
	struct enrolment enrolment;
	struct links *links;
	struct reject_log reject_log;
	struct log_names log_names;
	struct router *router;
	struct director_relay director_relay;
	struct planned_stop planned_stop;
	struct director_release director_release;
	struct leave_check leave_check;
	struct member_search member_search;
	struct https_directory https_directory;
	struct node_problems problems;
	struct udp_checks udp_checks;
	struct node_info_cache *info_cache; /* shared by both views */
	bool owns_info_cache;
	struct event_history history;
	struct member_waiters member_waiters;
	struct session_relay session_relay;
	struct user_events user_events;
	struct metrics *metrics; /* the caller's, or `own_metrics` */
	struct metrics own_metrics;

	/* Valid during one step. */
	struct outbox *effects;    /* effects emitted by the components */
	size_t effects_dispatched; /* how many of them have been dispatched */
	struct outbox *outbox;     /* the caller's outbox, for raw effects */
	uint64_t now_us;
	uint64_t wall_us;
	/* The director or the store got an event after its last turn, and may have work. */
	bool director_turn_due, store_turn_due;
	struct queued_event *events; /* FIFO of events between components */
	size_t event_count, event_capacity;
	/* Sends and closes, deferred so that the link manager is not re-entered. */
	struct effect *link_effects;
	size_t link_effect_count, link_effect_capacity;
};

static inline bool node_is_member_only(const struct node *n)
{
	return n->info.roles == ROLE_MEMBER;
}

/* A node that may still become a worker has the view, but stays out of it. */
static inline bool node_is_in_scheduler_view(const struct node *n)
{
	return n->views[VIEW_SCHEDULERS] && !n->lifecycle.is_role_undecided;
}

/* The link manager's `deliver` callback, in node.c. */
void node_deliver(void *context, const struct event *event);
