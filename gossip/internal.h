/* What a swim is made of. Private to the files of this folder that act on a whole swim: swim.c composes, send.c puts
 * packets together, claim.c decides what is believed and move.c carries it out, probe.c asks who is there, sync.c compares
 * views, hail.c carries what people say, saving.c keeps what outlives us, look.c shows it to others. */
#ifndef GOSSIP_INTERNAL_H
#define GOSSIP_INTERNAL_H

#include "core/base/limits.h"
#include "gossip/broadcast_queue.h"
#include "gossip/health.h"
#include "gossip/member.h"
#include "gossip/member_log.h"
#include "gossip/message.h"
#include "gossip/pending_member.h"
#include "gossip/persist_codec.h"
#include "gossip/query_responses.h"
#include "gossip/rtt.h"
#include "gossip/suspect.h"
#include "gossip/swim.h"
#include "gossip/user_event_queue.h"
#include "gossip/vivaldi.h"

#define NEVER             UINT64_MAX
#define INCARNATION_BLOCK 1024u /* incarnations taken from the disk at a time */

/* Each is the time of the next call, or NEVER. */
enum swim_timer {
	TIMER_PROBE,          /* probe_tick: begin a probe */
	TIMER_PROBE_TIMEOUT,  /* probe_turn: answers that did not come, for us or for others */
	TIMER_GOSSIP,         /* send_gossip: while there is something to tell */
	TIMER_SUSPICION,      /* transition_expire_suspicions: suspicions that ended */
	TIMER_INFO_REQUEST,   /* update_retry_info_requests: facts that did not come */
	TIMER_SYNC,           /* sync_turn: comparisons wanted, or that took too long */
	TIMER_RECONNECT,      /* sync_reconnect: try the dead again */
	TIMER_REAP,           /* transition_reap: forget the dead */
	TIMER_LEAVE,          /* told often enough, or nobody hears */
	TIMER_USER_EVENT,     /* user_event_gossip: while there is a notice to tell */
	TIMER_QUERY_RESPONSE, /* user_event_send_responses: answers that have not arrived */
	TIMER_COUNT,
};

struct probe {
	uint32_t seq; /* 0: unused */
	struct id target;
	uint64_t started_us;
	uint64_t indirect_us; /* when to ask others; NEVER: done */
	uint64_t deadline_us;
	struct id helpers[INDIRECT_PROBES_MAX];
	uint8_t helper_count;
	uint8_t nack_mask;    /* a bit for each helper */
	uint8_t confirm_mask; /* the same, of those who asked in vain */
	uint64_t
		confirm_after_us; /* who says nack sooner has not asked: it is well, and knows nothing */
	uint32_t failures;        /* how many of the same before it had no answer */
	uint32_t helper_cursor; /* place in the list of all up to which they were asked to help */
	bool is_recheck;        /* not its turn: we insist, or check what we heard */
	bool port_closed;       /* the stream was refused */
};

/* A ping made for somebody else. */
struct probe_relay {
	uint32_t seq;           /* ours; 0: unused */
	uint32_t requester_seq; /* to be repeated in the answer */
	struct id target;
	struct addr requester;
	uint64_t nack_us; /* NEVER: said */
	uint64_t deadline_us;
};

enum sync_reason {
	SYNC_JOIN,         /* a candidate of discovery's */
	SYNC_ANTI_ENTROPY, /* its digest differs from ours */
	SYNC_RECONNECT,    /* it was dead */
};

struct sync_session {
	uint64_t request_id; /* 0: unused */
	enum sync_reason reason;
	struct addr addr;  /* dialled */
	struct id peer_id; /* who answered; none: nobody yet */
	uint64_t started_us;
	uint64_t finished_us; /* compared to the end; 0: not yet */
	bool was_alone;       /* we were, when it began */
};

/* One PUT at a time. */
struct pending_save {
	uint64_t token; /* of the PUT in flight; 0: none */
	bool dirty;     /* more has changed since */
	uint64_t incarnation_limit;
	uint64_t version;
};

/* A leave whose signature is being checked. */
struct pending_leave {
	uint64_t token; /* 0: unused */
	struct member_leave leave;
	uint8_t signature[64];
};

/* What goes back to where the body being handled came from. */
struct swim_reply {
	struct swim_sender sender;
	struct buffer body;
	uint32_t packets_sent;
	struct id info_requests[INFO_REQUEST_IDS_MAX];
	uint32_t info_request_count;
};

struct swim {
	enum view view;
	const struct identity *identity;
	char cluster[CLUSTER_ID_MAX_LEN + 1];
	struct bytes cluster_id; /* of the above */
	uint32_t probe_interval_ms;
	uint32_t probe_timeout_ms;
	uint32_t gossip_interval_ms;
	uint32_t suspicion_mult, suspicion_max_mult;
	uint32_t disabled_features;
	uint32_t body_max;
	uint32_t dead_retention_ms;
	struct node_info_cache *info_cache;
	bool owns_info_cache;

	struct rng rng;
	struct member_table members;
	uint32_t self_slot; /* slot */
	struct pending_members pending;
	struct pending_leave pending_leaves[PENDING_LEAVES_MAX];
	struct broadcast_queue broadcasts;
	struct local_health health;
	struct rtt_estimator rtt;
	struct vivaldi vivaldi;
	uint64_t last_received_us; /* when anybody last said anything to us */
	struct member_log log;

	uint64_t timers[TIMER_COUNT];
	uint32_t last_seq; /* of pings */
	struct probe probes[PROBES_MAX];
	struct probe_relay *relays; /* RELAYS_MAX, made at the first */
	struct sync_session syncs[SYNCS_MAX];
	uint64_t last_request_id; /* of syncs, a running number */
	uint64_t last_token;      /* of VERIFY and PUT, a running number */
	struct peer sync_peer;    /* whom to compare with; an id of none: nobody */
	uint64_t last_sync_us;
	uint64_t matched_digest; /* our digest when last we heard another's, */
	uint32_t digest_matches; /* and how many in a row were the same */

	struct user_event_queue user_events;
	uint64_t
		next_slow_send_us; /* when those have their next turn that were told as often as a rumor */
	struct query_responses responses;

	struct saved_view saved;      /* whom we miss and know by address only */
	uint64_t incarnation_limit;   /* incarnations below are ours to use: the disk says so */
	uint64_t pending_incarnation; /* to be used as soon as it may; 0: none */
	struct pending_save save;
	bool started; /* the first step was taken */
	bool saved_corrupt;
	uint64_t
		conflict_requested_us; /* when we last asked about a later life of ours; 0: never */
	struct {
		struct addr addr;
		uint64_t last_received_us, logged_us; /* 0: never */
	} conflict;                                   /* another node with our identity */

	bool leaving, left;
	struct leave_signature leave_signature;

	/* one step */
	uint64_t now_us;
	struct outbox *outbox;
	struct buffer packet;
	struct swim_reply reply;
	struct node_info info_scratch;
	uint64_t rejected_count; /* bodies and claims that were no good */
};

/* Why a member is doubted. */
struct accusation {
	struct id accuser;
	uint64_t incarnation;
	uint32_t nack_count; /* beside the accuser */
	bool port_closed;    /* its machine says that its port is closed */
};

static inline struct member *swim_self(const struct swim *s)
{
	return member_table_at(&s->members, s->self_slot);
}

static inline bool has_feature(const struct swim *s, enum swim_feature feature)
{
	return !(s->disabled_features & feature);
}

static inline void arm_timer(struct swim *s, enum swim_timer timer, uint64_t deadline_us)
{
	if (deadline_us < s->timers[timer])
		s->timers[timer] = deadline_us;
}

/* --- inspect.c: accessors --- */

/* The address at which `member` gossips in this view. */
struct addr swim_member_addr(const struct swim *s, const struct member *member);

/* --- send.c: packets and answers --- */

/* What we hold of a member, to be told. */
struct member_update swim_make_update(const struct swim *s, uint32_t slot);
/* Everything a member signed, as one message; ERR_FULL: `to` is as it was. */
MUST_USE enum err swim_encode_node_info(const struct cached_node_info *cached, struct buffer *out);
void packet_begin(struct swim *s);
/* Rumors into what is left, then out. */
void packet_send(struct swim *s, struct addr to);
/* To be told to everybody, beginning soon. */
void swim_broadcast(struct swim *s, uint32_t slot, enum broadcast_kind kind);
void send_gossip(struct swim *s);
/* All know what we still had to tell. */
void swim_drop_broadcasts(struct swim *s);

void reply_begin(struct swim *s, const struct swim_sender *sender);
void reply_end(struct swim *s);
void reply_probe(struct swim *s, enum swim_message_type type,
		 const struct swim_probe_message *probe);
void reply_update(struct swim *s, const struct member_update *update);
/* All there is to say of a member: its update and facts, or its signed leave. */
void reply_member(struct swim *s, uint32_t slot, bool with_info);
void reply_digest(struct swim *s, bool wants_reply);
void reply_summary(struct swim *s, uint8_t bits, uint8_t part);
void reply_summary_request(struct swim *s, uint8_t bits, uint8_t part);
/* For the facts of a newcomer, unless they came by the end of the body that is being read; or whatever there is. */
void reply_queue_info_request(struct swim *s, struct id id);
void reply_info_request(struct swim *s, struct id id);
/* The beginning of a frame that nobody asked for. */
void swim_frame_begin(const struct swim *s, struct buffer *body);
void swim_frame_send(struct swim *s, const struct peer *to, uint64_t request_id,
		     struct buffer *body);

/* --- move.c: from state to state --- */

/* Within one life, without telling anybody. */
void transition_set_state(struct swim *s, uint32_t slot, enum member_state state,
			  uint64_t incarnation);
void transition_to_alive(struct swim *s, uint32_t slot, uint64_t incarnation);
void transition_to_suspect(struct swim *s, uint32_t slot, const struct accusation *accusation);
void transition_to_dead(struct swim *s, uint32_t slot, uint64_t incarnation, uint32_t suspected_ms,
			uint32_t accuser_count);
void transition_to_left(struct swim *s, uint32_t slot, const struct member_leave *leave);
/* The facts behind a claim are good (invariant 3). Takes over the hold on `card`. */
void transition_admit(struct swim *s, const struct member_update *update,
		      struct cached_node_info *cached, bool quiet);
/* For one more member. */
bool transition_can_admit(const struct swim *s);
bool transition_is_below_floor(const struct swim *s, const struct member_update *update);
/* A probe of ours failed, and so many whom we had ask have no answer either. */
void transition_probe_failed(struct swim *s, uint32_t slot, uint32_t nack_count, bool port_closed);
/* It came back from the dead, alone, and not long ago: whatever it suffers from, it lives. */
bool transition_is_flapping(const struct swim *s, const struct member *member);
/* So many probes in a row may fail before it is accused anew: it was accused in vain, again and again. */
uint32_t transition_tolerated_failures(const struct swim *s, const struct member *member);
/* Nobody answers us for so long that for us nobody is left. */
void transition_all_to_dead(struct swim *s);
/* How long a member is doubted in a view of this size. */
struct suspicion_params transition_suspicion_params(const struct swim *s);
void transition_expire_suspicions(struct swim *s);
/* We were away: every suspicion has time again. */
void transition_extend_suspicions(struct swim *s);
void transition_reap(struct swim *s);

/* --- claim.c: what is believed --- */

void update_apply(struct swim *s, const struct member_update *update, bool from_sync);
void update_handle_node_info(struct swim *s, struct bytes encoded);
void update_handle_leave(struct swim *s, const struct member_leave *leave);
void update_handle_verified(struct swim *s, uint64_t token, bool valid);
void update_retry_info_requests(struct swim *s);
/* A higher incarnation of our own, as soon as the disk has it reserved. */
void update_raise_incarnation(struct swim *s, uint64_t incarnation);
void update_apply_pending_incarnation(struct swim *s);

/* --- hail.c: what people say --- */

void user_event_gossip(struct swim *s);
void user_event_send_responses(struct swim *s);
void user_event_handle_message(struct swim *s, const struct swim_message *message);

/* --- saving.c: what outlives us --- */

/* Saves now, or as soon as the PUT in flight ends. */
void swim_save(struct swim *s);
void swim_handle_saved(struct swim *s, enum err err);

/* --- later.c: a later life of ours than this one --- */

/* Somebody knows of it; `over`: and that it has ended. */
void conflict_handle_newer_boot(struct swim *s, uint64_t boot, bool has_ended);
/* Who and where it is. */
void conflict_handle_node_info(struct swim *s, struct bytes encoded);

/* --- probe.c: who answers --- */

void probe_tick(struct swim *s);
void probe_turn(struct swim *s);
/* A stream to it broke, or was refused. */
void probe_handle_broken_link(struct swim *s, struct id id);
/* Somebody accuses it: a few of those who hear that ask for themselves. */
void probe_verify_suspect(struct swim *s, uint32_t slot);
/* We were away: nothing that was asked before counts. */
void probe_cancel_all(struct swim *s);
void probe_handle_message(struct swim *s, const struct swim_message *message);

/* --- sync.c: whether views agree --- */

void sync_join(struct swim *s, struct addr addr);
void sync_handle_message(struct swim *s, struct swim_message *message);
void sync_handle_link_lost(struct swim *s, const struct peer *peer);
void sync_turn(struct swim *s);
void sync_reconnect(struct swim *s);
/* Joins whose members are all known are told to discovery. */
void sync_complete_joins(struct swim *s);
uint64_t sync_reconnect_interval_us(struct swim *s);

#endif
