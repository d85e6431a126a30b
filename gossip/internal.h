/* State and internal interfaces of the SWIM state machine. Private to gossip/.
 *
 * swim.c dispatches events and timers to the files declared below. Invariant numbers refer to
 * swim.h. */
#pragma once

#include "core/base/limits.h"
#include "core/base/minmax.h"
#include "gossip/admission.h"
#include "gossip/broadcast_queue.h"
#include "gossip/health.h"
#include "gossip/member.h"
#include "gossip/member_log.h"
#include "gossip/message.h"
#include "gossip/overload.h"
#include "gossip/pending_member.h"
#include "gossip/persist_codec.h"
#include "gossip/query_responses.h"
#include "gossip/rtt.h"
#include "gossip/suspect.h"
#include "gossip/swim.h"
#include "gossip/user_event_queue.h"
#include "gossip/vivaldi.h"

#define NEVER             UINT64_MAX
#define INCARNATION_BLOCK 1024u /* incarnations reserved per disk write */
/* See user_event_expire(). A step exceeds the refutations in an event's lifetime. */
#define EVENT_EXPIRY_STEP  UINT64_C(32)
#define EVENT_EXPIRY_STEPS 2u
/* In a smaller view, one or two rounds of gossip reach everyone, and a node can afford to send a
 * packet to every member at once. */
#define LARGE_VIEW_MIN    16u
#define HEARD_HELPERS_MAX 2u
#define RESPONDERS_MAX    8u
#define SWEEP_CREDIT      10u /* for each failed probe */

/* Indexes into swim.timers. See timer_handlers in swim.c. */
enum swim_timer {
	TIMER_PROBE,          /* start the next round-robin probe */
	TIMER_PROBE_TIMEOUT,  /* a probe or relay has reached a deadline */
	TIMER_SWEEP,          /* armed during a sweep */
	TIMER_GOSSIP,         /* armed while broadcasts are queued */
	TIMER_OVERLOAD,       /* this node's overload ends */
	TIMER_SUSPICION,      /* the earliest suspicion expires */
	TIMER_INFO_REQUEST,   /* repeat unanswered node info requests */
	TIMER_SYNC,           /* start anti-entropy, or time out a sync */
	TIMER_BULK_SYNC,      /* armed while there are too many changes for gossip */
	TIMER_RECONNECT,      /* try to reach dead members and saved peers */
	TIMER_REAP,           /* remove expired tombstones */
	TIMER_LEAVE,          /* stop waiting for our leave to be gossiped */
	TIMER_USER_EVENT,     /* armed while user events are queued */
	TIMER_QUERY_RESPONSE, /* send or retransmit query responses */
	TIMER_EVENT_EXPIRY,   /* armed while peers accept our signed events */
	TIMER_COUNT,
};

/* A probe started by this node. Its helpers are the members that were sent a ping-req. */
struct probe {
	uint32_t seq; /* 0: unused */
	struct id target;
	uint64_t started_us;
	uint64_t indirect_us; /* when to send ping-reqs; NEVER once sent */
	uint64_t check_us;    /* when to check the stream ping's link; NEVER if that is not due */
	uint64_t deadline_us;
	struct id helpers[INDIRECT_PROBES_MAX];
	uint8_t helper_count;
	uint8_t nack_mask;    /* bit i: helpers[i] sent a nack */
	uint8_t confirm_mask; /* bit i: that nack confirms the failure */
	/* A nack before this time means that the helper could not send the ping. It proves our own
	 * connectivity, but is no evidence about the target. */
	uint64_t confirm_after_us;
	uint32_t failures;      /* consecutive failed probes of the target before this one */
	uint32_t helper_cursor; /* position of the next helper in members.live */
	bool is_recheck;        /* follows a failed probe or another member's accusation */
	bool is_sweep;
	bool port_closed; /* the fallback connection was refused */
	bool stalled;     /* the target's host has acknowledged the stream ping */
	/* Extra helpers: the members that this node heard just before and after a refusal. */
	struct id heard_helpers[HEARD_HELPERS_MAX];
	uint8_t heard_helper_count;
	bool awaits_sender; /* no member has been heard since the refusal */
};

/* A ping sent on behalf of another member's ping-req. */
struct probe_relay {
	uint32_t seq;           /* of our ping; 0: unused */
	uint32_t requester_seq; /* echoed in the ack or nack */
	struct id target;
	struct addr requester;
	uint64_t nack_us; /* when to send the nack; NEVER once sent */
	uint64_t deadline_us;
};

enum sync_reason {
	SYNC_JOIN,         /* with a candidate from discovery */
	SYNC_ANTI_ENTROPY, /* with a member whose digest differs */
	SYNC_BULK,         /* see send.c */
	SYNC_RECONNECT,    /* with a dead member or a saved peer */
};

/* A push-pull sync initiated by this node. */
struct sync_session {
	uint64_t request_id; /* 0: unused */
	enum sync_reason reason;
	struct addr addr;  /* the address that was dialled */
	struct id peer_id; /* id_none until the peer replies */
	uint64_t started_us;
	uint64_t finished_us; /* 0 while in progress */
	bool was_alone;       /* we had no live peers at the start */
};

/* The write in flight for this view's file. There is at most one. */
struct pending_save {
	uint64_t token; /* 0: no write in flight */
	bool dirty;     /* save again when it completes */
	uint64_t incarnation_limit;
	uint64_t version;
};

/* A leave whose signature is being verified. */
struct pending_leave {
	uint64_t token; /* 0: unused */
	struct member_leave leave;
	uint8_t signature[64];
};

/* The reply under construction for the datagram or frame being handled. */
struct swim_reply {
	struct swim_sender sender;
	struct buffer body;
	uint32_t packets_sent;
	struct id info_requests[INFO_REQUEST_IDS_MAX];
	uint32_t info_request_count;
};

/* See tunnel.c. */
struct tunnel {
	bool udp_blocked;
	uint32_t stream_acks;  /* probes answered only over a stream since the last UDP ack */
	uint64_t first_ack_us; /* the first of them */
	uint64_t next_warning_us;
	bool warned;
	bool is_replying; /* to a tunnelled datagram */
	struct blocked_peer {
		struct addr addr;
		uint64_t expires_us;
	} * peers; /* allocated on first use */
};

/* See nat.c. */
struct nat {
	struct nat_mapping {
		struct id id;
		uint64_t boot;
		struct addr source;
		uint64_t expires_us;
	} * mappings; /* indexed by slot; allocated on first use */
	uint32_t capacity;
};

/* See sweep.c. */
struct sweep {
	uint32_t credit;                /* probes left */
	uint32_t cursor;                /* position of the next target in members.live */
	uint32_t first_seq, ping_count; /* the pings of the last tick */
	bool was_refused;               /* a connection, which shows that the network works */
	struct responder {
		struct id id;
		uint64_t expires_us;
	} responders[RESPONDERS_MAX];
};

struct swim {
	enum view view;
	const struct identity *identity;
	const struct trust *trust; /* may be NULL */
	char cluster[CLUSTER_ID_MAX_LEN + 1];
	struct bytes cluster_id; /* points into `cluster` */
	uint32_t probe_interval_ms;
	uint32_t probe_timeout_ms;
	uint32_t gossip_interval_ms;
	uint32_t suspicion_mult, suspicion_max_mult;
	uint32_t tolerated_pause_ms;
	uint32_t disabled_features;
	uint32_t body_max;
	uint32_t dead_retention_ms;
	struct node_info_cache *info_cache;
	bool owns_info_cache;

	struct rng rng;
	struct member_table members;
	uint32_t self_slot;
	struct pending_members pending;
	struct pending_leave pending_leaves[PENDING_LEAVES_MAX];
	struct broadcast_queue broadcasts;
	struct local_health health;
	struct overload overload;
	struct rtt_estimator rtt;
	struct vivaldi vivaldi;
	uint64_t last_received_us; /* last valid packet from any peer */
	uint64_t last_acked_us;    /* last time that a silent member's host acknowledged TCP */
	bool hears_nobody;         /* see silence.c */
	struct member_log log;
	struct tunnel tunnel;
	struct nat nat;
	struct director_hint director;
	uint64_t director_received_us;

	uint64_t timers[TIMER_COUNT];
	uint32_t last_seq;            /* last ping sequence number */
	uint64_t last_probe_period;   /* see next_target() in probe.c */
	uint32_t failed_seq;          /* of the last failed first probe; 0 after a late ack */
	uint64_t deaths_postponed_us; /* see transition_postpone_deaths() */
	struct id last_sender;        /* of the packet at last_received_us */
	struct id proven_helper;      /* the last one that reached a target; it is asked again */
	bool has_answered_probe;      /* any probe, since this node started */
	uint64_t firewall_until_us;   /* until then, a refused connection counts as silence */
	struct sweep sweep;
	struct probe probes[PROBES_MAX];
	struct probe_relay *relays; /* RELAYS_MAX entries, allocated on first use */
	struct sync_session syncs[SYNCS_MAX];
	struct addr answered_addr; /* of the last sync that was answered */
	struct admission admission;
	bool is_referred;         /* by a busy seed, and still without the member list */
	uint64_t last_request_id; /* numbers sync sessions */
	uint64_t last_token;      /* numbers VERIFY and PUT effects */
	struct peer sync_peer;    /* next anti-entropy partner; id_none if none is scheduled */
	uint64_t last_sync_us;
	uint32_t bulk_syncs_left;   /* see send.c */
	uint32_t peer_view_size;    /* from the last digest if far above ours, else 0 */
	uint64_t joins_gossiped_us; /* when gossip would have spread the joins so far */
	uint64_t matched_digest;    /* our digest at the last comparison */
	uint32_t digest_matches;    /* consecutive peer digests equal to it */
	bool has_converged;         /* at any time since this node started */

	struct user_event_queue user_events;
	/* Next slow-phase transmit of user events. */
	uint64_t next_slow_send_us;
	uint32_t expiry_steps_left;
	struct query_responses responses;

	struct saved_view saved;      /* holds the missing peers known only by address */
	uint64_t incarnation_limit;   /* incarnations below this are reserved on disk */
	uint64_t pending_incarnation; /* to be adopted once it is reserved; 0: none */
	struct pending_save save;
	bool started; /* swim_step has been called */
	bool saved_corrupt, has_logged_full_table;
	/* Last request for the node info of a newer boot; 0: never. */
	uint64_t conflict_requested_us;
	struct {
		struct addr addr;
		uint64_t last_received_us, logged_us; /* 0: never */
	} conflict;                                   /* another node that runs with our identity */

	bool leaving, left;

	/* For authenticate.c. */
	uint64_t first_received_us; /* first valid packet of this boot; 0: none yet */
	uint64_t proven_boot;       /* the highest boot reported to us with our own signature */

	/* Context and scratch space of the current step. */
	uint64_t now_us;
	uint64_t wall_us; /* only for the choice of probe targets */
	struct outbox *outbox;
	struct buffer packet;
	struct swim_reply reply;
	struct node_info info_scratch;
};

/* The evidence for suspecting a member. */
struct accusation {
	struct id accuser;
	uint64_t incarnation;
	uint32_t nack_count; /* helpers that could not reach it either */
	bool port_closed;    /* its host refused a connection */
	bool stalled;        /* its host acknowledges TCP */
};

static inline struct member *swim_self(const struct swim *s)
{
	return member_table_at(&s->members, s->self_slot);
}

static inline bool has_feature(const struct swim *s, enum swim_feature feature)
{
	return !(s->disabled_features & feature);
}

static inline uint64_t probe_interval_us(const struct swim *s)
{
	return s->probe_interval_ms * UINT64_C(1000);
}

/* A node that is still joining has only a part of its cluster in its view. */
static inline uint32_t cluster_size(const struct swim *s)
{
	return (uint32_t)max_u64(swim_size(s), s->peer_view_size);
}

/* For how long an overload may hold back an accusation, and then the end of the suspicion. The first
 * nodes of a mass start get a short member list, so a joining node cannot count the late members. A
 * delay below the shortest suspicion needs no precautions. */
static inline uint64_t overload_delay_us(const struct swim *s)
{
	const uint64_t max_us = overload_delay_max_us(cluster_size(s));

	if (!s->has_converged || s->peer_view_size > 0)
		return max_us;
	const uint32_t late = s->members.late_count;
	const uint32_t unheard = s->members.live.count - s->members.on_time_count - late;
	const uint64_t lateness_us = s->overload.lateness.longest_us;
	const uint64_t delay_us =
		late * lateness_us + unheard * max_u64(lateness_us, OVERLOAD_DELAY_PER_MEMBER_US);

	return delay_us < 2 * probe_interval_us(s) ? 0 : min_u64(delay_us, max_us);
}

static inline bool is_overloaded(const struct swim *s)
{
	return overload_is_active(&s->overload, s->now_us) && overload_delay_us(s) > 0;
}

static inline uint32_t slowdown(const struct swim *s)
{
	return overload_slowdown(&s->overload, overload_delay_us(s), s->now_us);
}

/* Make `timer` fire no later than `deadline_us`. */
static inline void arm_timer(struct swim *s, enum swim_timer timer, uint64_t deadline_us)
{
	if (deadline_us < s->timers[timer])
		s->timers[timer] = deadline_us;
}

/* --- silence.c --- */

/* Call after a timer has fired. A silent node's probes time out several times a second. */
void silence_check(struct swim *s);
/* Call when a valid packet arrives, before `last_received_us` changes. */
void silence_end(struct swim *s);

/* --- authenticate.c: secure mode; the other modes accept everything but a revoked member --- */

/* True if the certificate in verified node info grants its roles. */
bool authenticate_member(const struct swim *s, struct cached_node_info *cached);
/* True if the current sender may be believed that `boot` has superseded this node's. */
bool authenticate_boot_report(const struct swim *s, uint64_t boot);
/* If this node's key signed the leave or node info, reports of that boot are believed from now. */
void authenticate_own_leave(struct swim *s, const struct member_leave *leave);
bool authenticate_own_info(struct swim *s, const struct node_info *info);
/* True if a scheduler has recently signed the event as its origin. */
bool authenticate_user_event(const struct swim *s, const struct user_event *event);
bool authenticate_response(const struct swim *s, const struct query_response *response);

/* --- inspect.c: accessors --- */

/* The address at which `member` gossips in this view. */
struct addr swim_member_addr(const struct swim *s, const struct member *member);

/* --- tunnel.c: datagrams over streams --- */

/* Send a datagram, and also over a stream if UDP is blocked here or at `to`. */
void tunnel_send(struct swim *s, struct addr to, struct bytes body);
/* Returns true, and updates `from`, if the frame in `event` carries a datagram. */
bool tunnel_receive(struct swim *s, const struct event *event, struct swim_sender *from);
/* Account for an ack from the current sender. `ends_probe`: it is the first for its probe. */
void tunnel_observe_ack(struct swim *s, const struct swim_probe_message *ack, bool ends_probe);

/* --- nat.c: members behind NAT --- */

/* Call for each datagram that came over UDP. */
void nat_record_source(struct swim *s, struct id id, uint64_t boot, struct addr source);
/* Where the member's datagrams have recently come from, or NULL if that is its own address. */
const struct addr *nat_find_source(const struct swim *s, uint32_t slot);

/* --- send.c: packets and replies --- */

/* Describe the current status of the member in `slot`. */
struct member_update swim_make_update(const struct swim *s, uint32_t slot);
/* Append a NODE_INFO message. On ERR_FULL, `out` is unchanged. */
MUST_USE enum err swim_encode_node_info(const struct cached_node_info *cached, struct buffer *out);
/* Append the member's update, or its signed leave. */
MUST_USE enum err swim_encode_state(const struct swim *s, uint32_t slot, struct buffer *out);
void packet_begin(struct swim *s);
/* Piggyback broadcasts on s->packet and send it, unless it is empty. */
void packet_send(struct swim *s, uint32_t slot);
/* Likewise, to the source of an earlier datagram. */
void packet_send_back(struct swim *s, struct addr to);
/* Send s->packet as it is. */
void packet_send_plain(struct swim *s, uint32_t slot);
/* Queue a broadcast and make sure that the gossip timer is running. */
void swim_broadcast(struct swim *s, uint32_t slot, enum broadcast_kind kind);
/* A `quiet` join only counts towards the rate of joins. */
void swim_broadcast_join(struct swim *s, uint32_t slot, bool quiet);
/* Pick up to `max` random live members, or a sweep's responders. Returns how many. */
uint32_t swim_pick_peers(struct swim *s, uint32_t *out, uint32_t max);
void send_gossip(struct swim *s);
/* Drop all queued broadcasts except those about suspects. Call when views have converged. */
void swim_drop_broadcasts(struct swim *s);

/* The reply_* functions append messages between reply_begin and reply_end. The reply returns on the
 * transport that the sender used. */
void reply_begin(struct swim *s, const struct swim_sender *sender);
void reply_end(struct swim *s);
void reply_probe(struct swim *s, enum swim_message_type type,
		 const struct swim_probe_message *probe);
void reply_update(struct swim *s, const struct member_update *update);
/* Append the member's update or signed leave and, if it is live, optionally its node info. Node
 * info that exceeds a datagram goes over a stream. */
void reply_member(struct swim *s, uint32_t slot, bool with_info);
void reply_digest(struct swim *s, bool wants_reply);
void reply_summary(struct swim *s, uint8_t bits, uint8_t part);
void reply_summary_request(struct swim *s, uint8_t bits, uint8_t part);
/* Request node info. The queued form is for pending members: it is skipped if the info arrives
 * later in the same packet. */
void reply_queue_info_request(struct swim *s, struct id id);
void reply_info_request(struct swim *s, struct id id);
/* Initialize `body` as a frame for this view. swim_frame_send frees it. */
void swim_frame_begin(const struct swim *s, struct buffer *body);
void swim_frame_send(struct swim *s, const struct peer *to, uint64_t request_id,
		     struct buffer *body);

/* --- transition.c: member state changes --- */

/* Change the state within the current boot, without broadcast, log or notification. */
void transition_set_state(struct swim *s, uint32_t slot, enum member_state state,
			  uint64_t incarnation);
void transition_to_alive(struct swim *s, uint32_t slot, uint64_t incarnation);
void transition_to_suspect(struct swim *s, uint32_t slot, const struct accusation *accusation);
/* Give a suspect the timeout of a stalled process, and tell the others. False if it has that. */
bool transition_mark_stalled(struct swim *s, uint32_t slot);
void transition_to_dead(struct swim *s, uint32_t slot, uint64_t incarnation, uint32_t suspected_ms,
			uint32_t accuser_count);
void transition_to_left(struct swim *s, uint32_t slot, const struct member_leave *leave);
/* Apply an update whose node info is verified (invariant 3): a new member, a restart or a new
 * revision. Takes over the reference to `cached`. If `quiet`, a new member is not broadcast. */
void transition_admit(struct swim *s, const struct member_update *update,
		      struct cached_node_info *cached, bool quiet);
/* Remove a member or tombstone that fails authenticate_member(). */
void transition_expel(struct swim *s, uint32_t slot);
/* True if the table has a free slot or a tombstone to evict. */
bool transition_can_admit(const struct swim *s);
bool transition_is_below_floor(const struct swim *s, const struct member_update *update);
/* Consecutive failed probes to tolerate before suspecting the member: more for each recent
 * refutation. */
uint32_t transition_tolerated_failures(const struct swim *s, const struct member *member);
/* Mark all other members dead because this node is isolated. */
void transition_all_to_dead(struct swim *s);
/* When this node counts as isolated, unless it receives something first. */
uint64_t transition_isolation_deadline_us(const struct swim *s);
/* Suspicion timeouts for the current view size. */
struct suspicion_params transition_suspicion_params(const struct swim *s);
void transition_expire_suspicions(struct swim *s);
/* After a local pause, give suspicions at least their minimum timeout again. */
void transition_extend_suspicions(struct swim *s, uint64_t paused_at_us);
/* Call on a sign that silent members may only be slow, or reachable again. Ends the sweep, and lets
 * no suspicion expire early for a further `delay_us`. */
void transition_postpone_deaths(struct swim *s, uint64_t delay_us);
void transition_reap(struct swim *s);

/* --- update.c: incoming updates --- */

/* `from_sync`: the update came over a stream and may be much older than gossip. */
void update_apply(struct swim *s, const struct member_update *update, bool from_sync);
/* Tell the sender if only its floor is known, and that has a newer boot than `boot`. */
void update_check_sender_floor(struct swim *s, uint64_t boot);
void update_handle_node_info(struct swim *s, struct bytes encoded);
void update_handle_leave(struct swim *s, const struct member_leave *leave);
void update_handle_verified(struct swim *s, uint64_t token, bool valid);
void update_retry_info_requests(struct swim *s);
/* Raise our incarnation and broadcast it, as soon as it is reserved on disk (invariant 5). */
void update_raise_incarnation(struct swim *s, uint64_t incarnation);
void update_apply_pending_incarnation(struct swim *s);

/* --- user_event_send.c: user events and queries --- */

void user_event_gossip(struct swim *s);
void user_event_expire(struct swim *s);
void user_event_send_responses(struct swim *s);
void user_event_handle_message(struct swim *s, const struct swim_message *message);

/* --- persist.c: saved state --- */

/* Save now, or as soon as the write in flight completes. */
void swim_save(struct swim *s);
void swim_handle_saved(struct swim *s, enum err err);

/* --- identity_conflict.c: restored or cloned data directory --- */

/* A peer reported a boot of this node that supersedes the running one. */
void conflict_handle_newer_boot(struct swim *s, uint64_t boot, bool has_ended);
/* If `encoded` describes a newer boot of this node, use its address to distinguish a restore from a
 * clone. */
void conflict_handle_node_info(struct swim *s, struct bytes encoded);

/* --- probe.c: failure detector --- */

void probe_tick(struct swim *s);
void probe_turn(struct swim *s);
/* Call when a stream to `id` breaks or is refused. */
void probe_handle_broken_link(struct swim *s, struct id id, bool refused);
/* Call when a gossip stream to `id` ends, for whatever reason. */
void probe_handle_link_lost(struct swim *s, struct id id);
/* Call for EVENT_LINK_ACKED. */
void probe_handle_link_acked(struct swim *s, struct id id);
/* Probe a member that another node suspects, with a probability such that about three members of
 * the view do. */
void probe_verify_suspect(struct swim *s, uint32_t slot);
/* Discard outstanding probes after a local pause. */
void probe_cancel_all(struct swim *s);
/* Send a ping that has no timeout and carries no broadcasts. */
void probe_ping(struct swim *s, uint32_t slot);
void probe_sweep_tick(struct swim *s);
void probe_record_sender(struct swim *s, struct id id);
void probe_handle_ping(struct swim *s, const struct swim_probe_message *ping);
void probe_handle_ack(struct swim *s, const struct swim_probe_message *ack);
void probe_handle_nack(struct swim *s, const struct swim_probe_message *nack);
void probe_handle_ping_req(struct swim *s, const struct swim_probe_message *request);

/* --- sweep.c: correlated failures --- */

/* Start or prolong a sweep, because a probe has failed. */
void sweep_extend(struct swim *s);
/* The next member whose failure has fewer `confirmations`, or SLOT_NONE. */
uint32_t sweep_next_target(struct swim *s, uint32_t confirmations);
void sweep_record_sender(struct swim *s, struct id id);
/* Pick members that a sweep has heard within the last probe interval. Returns how many. */
uint32_t sweep_pick_responders(struct swim *s, uint32_t except, uint32_t *out, uint32_t max);

/* --- sync.c: push-pull sync --- */

/* Join through a candidate address. Success is reported as NOTIFY_JOINED, at once if a live peer
 * already has that address. */
void sync_join(struct swim *s, struct addr addr);
void sync_handle_message(struct swim *s, struct swim_message *message);
/* Send this node's leave to the peers that its syncs have introduced it to. */
void sync_send_leave(struct swim *s);
void sync_handle_link_lost(struct swim *s, const struct peer *peer);
void sync_turn(struct swim *s);
void sync_bulk_turn(struct swim *s);
void sync_reconnect(struct swim *s);
/* Report finished joins to discovery. */
void sync_complete_joins(struct swim *s);
uint64_t sync_reconnect_interval_us(struct swim *s);

/* director_hint.c */
/* Appends nothing unless `to`, which may be NULL, is a member-only node, and there is room. */
void director_hint_append(const struct swim *s, const struct member *to, struct buffer *out);
void director_hint_receive(struct swim *s, const struct director_hint *hint);
