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

#define NEVER   UINT64_MAX
#define RESERVE 1024u /* incarnations taken from the disk at a time */

/* Each is the time of the next call, or NEVER. */
enum timer {
	TIMER_PROBE,    /* probe_tick: begin a probe */
	TIMER_ANSWER,   /* probe_turn: answers that did not come, for us or for others */
	TIMER_GOSSIP,   /* send_gossip: while there is something to tell */
	TIMER_DOUBT,    /* move_turn: suspicions that ended */
	TIMER_ASK,      /* claim_ask: facts that did not come */
	TIMER_SYNC,     /* sync_turn: comparisons wanted, or that took too long */
	TIMER_HEAL,     /* sync_heal: try the dead again */
	TIMER_REAP,     /* move_reap: forget the dead */
	TIMER_LEAVE,    /* told often enough, or nobody hears */
	TIMER_NOTICE,   /* hail_tell: while there is a notice to tell */
	TIMER_RESPONSE, /* hail_respond: answers that have not arrived */
	TIMERS,
};

struct probe {
	uint32_t seq; /* 0: unused */
	struct id target;
	uint64_t began_us;
	uint64_t indirect_us; /* when to ask others; NEVER: done */
	uint64_t end_us;
	struct id helper[HELPERS_MAX];
	uint8_t helpers;
	uint8_t nacked;   /* a bit for each helper */
	uint8_t witness;  /* the same, of those who asked in vain */
	uint64_t nack_us; /* who says nack sooner has not asked: it is well, and knows nothing */
	uint32_t silent;  /* how many of the same before it had no answer */
	uint32_t asked;   /* place in the list of all up to which they were asked to help */
	bool again;       /* not its turn: we insist, or check what we heard */
	bool closed;      /* the stream was refused */
};

/* A ping made for somebody else. */
struct relay {
	uint32_t seq;       /* ours; 0: unused */
	uint32_t their_seq; /* to be repeated in the answer */
	struct id target;
	struct addr asker;
	uint64_t nack_us; /* NEVER: said */
	uint64_t end_us;
};

enum sync_why {
	SYNC_JOIN, /* a candidate of discovery's */
	SYNC_PULL, /* its digest differs from ours */
	SYNC_HEAL, /* it was dead */
};

struct sync {
	uint64_t request; /* 0: unused */
	enum sync_why why;
	struct addr addr; /* dialled */
	struct id id;     /* who answered; none: nobody yet */
	uint64_t began_us;
	uint64_t done_us; /* compared to the end; 0: not yet */
	bool alone;       /* we were, when it began */
};

/* One PUT at a time. */
struct saving {
	uint64_t token; /* of the PUT in flight; 0: none */
	bool again;     /* more has changed since */
	uint64_t reserved;
	uint64_t version;
};

/* A leave whose signature is being checked. */
struct parting {
	uint64_t token; /* 0: unused */
	struct leave leave;
	uint8_t signature[64];
};

/* What goes back to where the body being handled came from. */
struct reply {
	struct source to;
	struct buffer body;
	uint32_t sent;
	struct id ask[ASK_MAX];
	uint32_t asks;
};

struct swim {
	enum view view;
	const struct identity *identity;
	char cluster[CLUSTER_ID_MAX_LEN + 1];
	struct bytes cluster_id; /* of the above */
	uint32_t probe_every_ms;
	uint32_t probe_timeout_ms;
	uint32_t gossip_every_ms;
	uint32_t alpha, beta;
	uint32_t without;
	uint32_t body_max;
	uint32_t dead_keep_ms;
	struct cards *cards;
	bool own_cards;

	struct rng rng;
	struct members members;
	uint32_t self; /* slot */
	struct newcomers newcomers;
	struct parting parting[PARTINGS_MAX];
	struct rumors rumors;
	struct health health;
	struct trip trip;
	struct stand stand;
	uint64_t heard_us; /* when anybody last said anything to us */
	struct view_log log;

	uint64_t timer[TIMERS];
	uint32_t seq; /* of pings */
	struct probe probe[PROBES_MAX];
	struct relay *relay; /* RELAYS_MAX, made at the first */
	struct sync sync[SYNCS_MAX];
	uint64_t requests; /* of syncs, a running number */
	uint64_t tokens;   /* of VERIFY and PUT, a running number */
	struct peer wish;  /* whom to compare with; an id of none: nobody */
	uint64_t synced_us;
	uint64_t equal_to; /* our digest when last we heard another's, */
	uint32_t equal;    /* and how many in a row were the same */

	struct notices notices;
	uint64_t
		leisure_us; /* when those have their next turn that were told as often as a rumor */
	struct responses responses;

	struct past past;  /* whom we miss and know by address only */
	uint64_t reserved; /* incarnations below are ours to use: the disk says so */
	uint64_t wanted;   /* to be used as soon as it may; 0: none */
	struct saving saving;
	bool started; /* the first step was taken */
	bool saved_damaged;
	uint64_t later_us; /* when we last asked about a later life of ours; 0: never */
	struct {
		struct addr addr;
		uint64_t heard_us, said_us; /* 0: never */
	} copy;                             /* another node with our identity */

	bool leaving, left;
	struct farewell farewell;

	/* one step */
	uint64_t now_us;
	struct outbox *out;
	struct buffer packet;
	struct reply reply;
	struct facts lent;
	uint64_t refused; /* bodies and claims that were no good */
};

/* Why a member is doubted. */
struct charge {
	struct id accuser;
	uint64_t incarnation;
	uint32_t witnesses; /* beside the accuser */
	bool closed;        /* its machine says that its port is closed */
};

static inline struct member *swim_self(const struct swim *s)
{
	return members_at(&s->members, s->self);
}

static inline bool uses(const struct swim *s, enum swim_idea idea)
{
	return !(s->without & idea);
}

static inline void timer_at(struct swim *s, enum timer t, uint64_t us)
{
	if (us < s->timer[t])
		s->timer[t] = us;
}

/* --- send.c: packets and answers --- */

/* What we hold of a member, to be told. */
struct update update_of(const struct swim *s, uint32_t slot);
/* Everything a member signed, as one message; ERR_FULL: `to` is as it was. */
MUST_USE enum err put_facts(const struct card *card, struct buffer *to);
void packet_begin(struct swim *s);
/* Rumors into what is left, then out. */
void packet_send(struct swim *s, struct addr to);
struct addr member_addr(const struct swim *s, const struct member *m);
/* To be told to everybody, beginning soon. */
void spread(struct swim *s, uint32_t slot, enum rumor_kind kind);
void send_gossip(struct swim *s);
/* All know what we still had to tell. */
void forget_news(struct swim *s);

void reply_begin(struct swim *s, const struct source *to);
void reply_end(struct swim *s);
void reply_probing(struct swim *s, enum message_type type, const struct probing *p);
void reply_update(struct swim *s, const struct update *u);
/* All there is to say of a member: its update and facts, or its signed leave. */
void reply_member(struct swim *s, uint32_t slot, bool facts);
void reply_digest(struct swim *s, bool ask);
void reply_summary(struct swim *s, uint8_t bits, uint8_t part);
void reply_next(struct swim *s, uint8_t bits, uint8_t part);
/* For the facts of a newcomer, unless they came by the end of the body that is being read; or whatever there is. */
void reply_ask(struct swim *s, struct id who);
void reply_ask_now(struct swim *s, struct id who);
/* The beginning of a frame that nobody asked for. */
void frame_begin(const struct swim *s, struct buffer *body);
void frame_post(struct swim *s, const struct peer *to, uint64_t request, struct buffer *body);

/* --- move.c: from state to state --- */

/* Within one life, without telling anybody. */
void move_to(struct swim *s, uint32_t slot, enum member_state state, uint64_t incarnation);
void move_alive(struct swim *s, uint32_t slot, uint64_t incarnation);
void move_doubt(struct swim *s, uint32_t slot, const struct charge *c);
void move_bury(struct swim *s, uint32_t slot, uint64_t incarnation, uint32_t after_ms,
	       uint32_t accusers);
void move_left(struct swim *s, uint32_t slot, const struct leave *l);
/* The facts behind a claim are good (invariant 3). Takes over the hold on `card`. */
void move_admit(struct swim *s, const struct update *u, struct card *card, bool quietly);
/* For one more member. */
bool move_has_room(const struct swim *s);
bool move_is_below_floor(const struct swim *s, const struct update *u);
/* A probe of ours failed, and so many whom we had ask have no answer either. */
void move_accuse(struct swim *s, uint32_t slot, uint32_t witnesses, bool closed);
/* It came back from the dead, alone, and not long ago: whatever it suffers from, it lives. */
bool move_is_unsteady(const struct swim *s, const struct member *m);
/* So many probes in a row may fail before it is accused anew: it was accused in vain, again and again. */
uint32_t move_patience(const struct swim *s, const struct member *m);
/* Nobody answers us for so long that for us nobody is left. */
void move_alone(struct swim *s);
/* How long a member is doubted in a view of this size. */
struct doubt doubt_now(const struct swim *s);
void move_turn(struct swim *s);
/* We were away: every suspicion has time again. */
void move_paused(struct swim *s);
void move_reap(struct swim *s);

/* --- claim.c: what is believed --- */

void claim_update(struct swim *s, const struct update *u, bool synced);
void claim_facts(struct swim *s, struct bytes packed);
void claim_leave(struct swim *s, const struct leave *l);
void claim_verified(struct swim *s, uint64_t token, bool good);
void claim_ask(struct swim *s);
/* A higher incarnation of our own, as soon as the disk has it reserved. */
void claim_raise(struct swim *s, uint64_t incarnation);
void claim_raised(struct swim *s);

/* --- hail.c: what people say --- */

void hail_tell(struct swim *s);
void hail_respond(struct swim *s);
void hail_hear(struct swim *s, const struct message *m);

/* --- saving.c: what outlives us --- */

/* Saves now, or as soon as the PUT in flight ends. */
void swim_save(struct swim *s);
void swim_saved(struct swim *s, enum err err);

/* --- later.c: a later life of ours than this one --- */

/* Somebody knows of it; `over`: and that it has ended. */
void later_heard(struct swim *s, uint64_t boot, bool over);
/* Who and where it is. */
void later_facts(struct swim *s, struct bytes packed);

/* --- probe.c: who answers --- */

void probe_tick(struct swim *s);
void probe_turn(struct swim *s);
/* A stream to it broke, or was refused. */
void probe_broken(struct swim *s, struct id who);
/* Somebody accuses it: a few of those who hear that ask for themselves. */
void probe_check(struct swim *s, uint32_t slot);
/* We were away: nothing that was asked before counts. */
void probe_forget(struct swim *s);
void probe_hear(struct swim *s, const struct message *m);

/* --- sync.c: whether views agree --- */

void sync_candidate(struct swim *s, struct addr addr);
void sync_hear(struct swim *s, struct message *m);
void sync_link_lost(struct swim *s, const struct peer *peer);
void sync_turn(struct swim *s);
void sync_heal(struct swim *s);
/* Joins whose members are all known are told to discovery. */
void sync_settle(struct swim *s);
uint64_t sync_heal_every_us(struct swim *s);

#endif
