/* Who answers: direct ping, then through others and by stream, then doubt (SWIM 3.1; Lifeguard "LHA-Probe").
 *
 *     0              patience                  and 0.5 s
 *     |--- ping -------->|--- ping-req to three ------>|
 *     |                  |--- ping by stream --------->| no ack at all: our own health is worse by one, and by one
 *     |                                                | for every helper that did not even say nack; doubt, if
 *     |                                                | one of them said it
 *
 * An ack counts when it names the probe's number and target and comes from the target itself or from one that was asked
 * to help. How long we wait before we ask others is learnt (trip.h), and all times are stretched by our health. */
#include "core/base/must.h"
#include "gossip/internal.h"

#include <stdlib.h>

#define CHECKERS     3u  /* of those who hear an accusation so many ask for themselves */
#define NACK_PERCENT 80u /* of the asker's patience (Lifeguard) */

static void watch(struct swim *s, const struct probe *p)
{
	timer_at(s, TIMER_ANSWER, p->indirect_us < p->end_us ? p->indirect_us : p->end_us);
}

/* What was answered wakes nobody. */
static void watch_all(struct swim *s)
{
	s->timer[TIMER_ANSWER] = NEVER;
	for (uint32_t i = 0; i < PROBES_MAX; i++)
		if (s->probe[i].seq != 0)
			watch(s, &s->probe[i]);
	for (uint32_t i = 0; s->relay != NULL && i < RELAYS_MAX; i++) {
		const struct relay *r = &s->relay[i];

		if (r->seq != 0)
			timer_at(s, TIMER_ANSWER, r->nack_us < r->end_us ? r->nack_us : r->end_us);
	}
}

static uint32_t seq_new(struct swim *s)
{
	if (++s->seq == 0)
		s->seq = 1;
	return s->seq;
}

static struct probe *probe_of(struct swim *s, struct id target)
{
	for (uint32_t i = 0; i < PROBES_MAX; i++)
		if (s->probe[i].seq != 0 && id_same(s->probe[i].target, target))
			return &s->probe[i];
	return NULL;
}

static struct probe *probe_free(struct swim *s)
{
	for (uint32_t i = 0; i < PROBES_MAX; i++)
		if (s->probe[i].seq == 0)
			return &s->probe[i];
	return NULL;
}

static uint64_t stretch_us(const struct swim *s, uint32_t ms)
{
	return uses(s, SWIM_HEALTH) ? health_stretch_us(&s->health, ms) : ms * UINT64_C(1000);
}

/* Whom we doubt already we ask once a period, and not more often. */
static uint32_t patience_ms(const struct swim *s, bool again)
{
	return uses(s, SWIM_TRIP) && !again ? trip_patience_ms(&s->trip, s->probe_timeout_ms)
					    : s->probe_timeout_ms;
}

static uint32_t under_way(const struct swim *s)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < PROBES_MAX; i++)
		count += s->probe[i].seq != 0;
	return count;
}

/* --- asking --- */

/* A suspect hears first of all that it is suspected, so that it can refute (Lifeguard, "Buddy System"): then its refutation
 * stands before its ack, and whoever asks for another can hand on both. */
static void send_ping(struct swim *s, uint32_t slot, uint32_t seq)
{
	const struct member *m = members_at(&s->members, slot);
	struct probing ping = {.seq = seq, .target = m->card->id};
	struct digest d = {s->members.sum, s->log.version, swim_size(s), true};
	struct update u = update_of(s, slot);

	enum err err = OK;

	packet_begin(s);
	if (m->state != MEMBER_ALIVE && uses(s, SWIM_BUDDY))
		err = message_put_update(&s->packet, &u);
	must(err == OK);
	err = message_put_probing(&s->packet, MESSAGE_PING, &ping);
	must(err == OK);
	err = message_put_digest(&s->packet, &d);
	must(err == OK);
	packet_send(s, member_addr(s, m));
}

/* NULL: it is being asked, or too many are. */
static struct probe *begin(struct swim *s, uint32_t slot, bool again)
{
	const struct member *m = members_at(&s->members, slot);
	struct probe *p = probe_free(s);
	uint32_t rest_ms = s->probe_every_ms - s->probe_timeout_ms;

	if (p == NULL || probe_of(s, m->card->id) != NULL)
		return NULL;
	*p = (struct probe){
		.seq = seq_new(s),
		.target = m->card->id,
		.again = again,
		.began_us = s->now_us,
		.indirect_us = s->now_us + stretch_us(s, patience_ms(s, again)),
	};
	p->end_us = p->indirect_us + stretch_us(s, rest_ms);
	send_ping(s, slot, p->seq);
	watch(s, p);
	return p;
}

void probe_tick(struct swim *s)
{
	uint32_t slot = members_next(&s->members, &s->rng);

	s->timer[TIMER_PROBE] = NEVER;
	if (slot == SLOT_NONE)
		return;
	begin(s, slot, false);
	s->timer[TIMER_PROBE] = s->now_us + stretch_us(s, s->probe_every_ms);
}

void probe_check(struct swim *s, uint32_t slot)
{
	if (uses(s, SWIM_CHECK) && rng_below(&s->rng, swim_size(s)) < CHECKERS &&
	    under_way(s) < PROBES_MAX / 2)
		begin(s, slot, true);
}

void probe_forget(struct swim *s)
{
	for (uint32_t i = 0; i < PROBES_MAX; i++)
		s->probe[i].seq = 0;
}

static void ask_by_stream(struct swim *s, uint32_t slot, uint32_t seq)
{
	const struct member *m = members_at(&s->members, slot);
	struct peer to = {.id = m->card->id, .addr = member_addr(s, m)};
	struct probing ping = {.seq = seq, .target = m->card->id};
	struct update u = update_of(s, slot);
	struct buffer body;

	frame_begin(s, &body);
	enum err err = message_put_probing(&body, MESSAGE_PING, &ping);
	must(err == OK);
	if (m->state != MEMBER_ALIVE && uses(s, SWIM_BUDDY))
		err = message_put_update(&body, &u);
	must(err == OK);
	frame_post(s, &to, 0, &body);
}

/* Doubted by as many as are wanted: no more witnesses are needed, only one who reaches it. */
static bool is_settled(const struct member *m)
{
	return m->state == MEMBER_SUSPECT && suspicion_is_confirmed(m->suspicion);
}

/* The next three around the list of all, from anywhere on: who asks again asks others, so that one who reaches both is found. */
static uint32_t pick_helpers(struct swim *s, struct probe *p, uint32_t target,
			     uint32_t helper[HELPERS_MAX])
{
	const struct slots *all = &s->members.living;
	uint32_t most = is_settled(members_at(&s->members, target)) ? 1 : HELPERS_MAX;
	uint32_t count = 0;

	if (p->silent == 0)
		p->asked = (uint32_t)rng_below(&s->rng, all->count);
	for (uint32_t i = 0; i < all->count && count < most; i++) {
		uint32_t slot = all->at[p->asked++ % all->count];

		if (slot != target)
			helper[count++] = slot;
	}
	return count;
}

static void ask_others(struct swim *s, struct probe *p, uint32_t slot)
{
	uint32_t helper[HELPERS_MAX];
	uint32_t count = pick_helpers(s, p, slot, helper);
	struct update u = update_of(s, slot);
	bool doubted = members_at(&s->members, slot)->state != MEMBER_ALIVE;
	struct probing ask = {
		.seq = p->seq,
		.target = p->target,
		.timeout_ms = (uint32_t)((p->end_us - s->now_us) / 1000),
	};

	p->nack_us = s->now_us + ask.timeout_ms * UINT64_C(10) * NACK_PERCENT;
	for (uint32_t i = 0; i < count; i++) {
		const struct member *m = members_at(&s->members, helper[i]);

		p->helper[p->helpers++] = m->card->id;
		packet_begin(s);
		enum err err = OK;
		if (doubted && uses(s, SWIM_BUDDY))
			err = message_put_update(&s->packet, &u);
		must(err == OK);
		err = message_put_probing(&s->packet, MESSAGE_PING_REQ, &ask);
		must(err == OK);
		packet_send(s, member_addr(s, m));
	}
}

/* A broken stream calls for a probe beside the period, and for one in haste. Another that breaks while there is no answer is
 * the one that we dialled: a machine is there, and nobody on it. */
void probe_broken(struct swim *s, struct id who)
{
	uint32_t slot = members_find(&s->members, who);
	struct probe *p = probe_of(s, who);
	uint64_t haste_us = (uint64_t)s->probe_timeout_ms * 1000;

	if (slot == SLOT_NONE || slot == s->self || !member_is_here(members_at(&s->members, slot)))
		return;
	if (p != NULL) {
		p->closed = true;
		return;
	}
	p = begin(s, slot, false);
	if (p == NULL)
		return;
	p->indirect_us = s->now_us + haste_us / 5;
	p->end_us = s->now_us + haste_us;
	watch(s, p);
}

/* --- no answer --- */

/* Whoever is answered by nobody, neither by whom it asks nor by those whom it asks to help, is itself the one that does not
 * hear, and accuses nobody. When nothing at all was heard for as long as the longest suspicion, it is alone. */
static bool is_heard(struct swim *s, const struct probe *p)
{
	if (!uses(s, SWIM_WITNESS) || p->helpers == 0 || p->nacked != 0)
		return true;
	if (s->now_us - s->heard_us >= doubt_now(s).max_ms * UINT64_C(1000))
		move_alone(s);
	return false;
}

/* Whom we accused we go on asking, period after period, so that it hears of it and can refute in time; that it still does
 * not answer is no news of our own health. Half of the probes are kept for everybody else. Who refuted accusation after
 * accusation has a bad line, and each more would be told by all to all: it is asked as many times more before the next. */
static void failed(struct swim *s, struct probe *p, uint32_t slot)
{
	uint32_t nacks = (uint32_t)__builtin_popcount(p->nacked);
	const struct member *m = members_at(&s->members, slot);
	uint32_t silent = p->silent + 1, asked = p->asked;

	must(nacks <= p->helpers);
	if (!p->again)
		health_worse(&s->health, 1 + p->helpers - nacks);
	p->seq = 0;
	if (is_heard(s, p) && (p->closed || silent > move_patience(s, m)))
		move_accuse(s, slot, (uint32_t)__builtin_popcount(p->witness), p->closed);
	if (member_is_here(m) && uses(s, SWIM_INSIST) && under_way(s) < PROBES_MAX / 2) {
		p = begin(s, slot, true);
		must(p != NULL);
		p->silent = silent;
		p->asked = asked;
	}
}

static void turn_one(struct swim *s, struct probe *p)
{
	uint32_t slot = members_find(&s->members, p->target);

	if (slot == SLOT_NONE || !member_is_here(members_at(&s->members, slot))) {
		p->seq = 0;
	} else if (s->now_us >= p->end_us) {
		failed(s, p, slot);
	} else if (s->now_us >= p->indirect_us) {
		p->indirect_us = NEVER;
		ask_others(s, p, slot);
		ask_by_stream(s, slot, p->seq);
	}
}

static void turn_relay(struct swim *s, struct relay *r)
{
	struct probing nack = {.seq = r->their_seq, .target = r->target};

	if (s->now_us >= r->end_us) {
		r->seq = 0;
		return;
	}
	if (s->now_us >= r->nack_us) {
		r->nack_us = NEVER;
		packet_begin(s);
		enum err err = message_put_probing(&s->packet, MESSAGE_NACK, &nack);
		must(err == OK);
		packet_send(s, r->asker);
	}
}

void probe_turn(struct swim *s)
{
	for (uint32_t i = 0; i < PROBES_MAX; i++)
		if (s->probe[i].seq != 0)
			turn_one(s, &s->probe[i]);
	for (uint32_t i = 0; s->relay != NULL && i < RELAYS_MAX; i++)
		if (s->relay[i].seq != 0)
			turn_relay(s, &s->relay[i]);
	watch_all(s);
}

/* --- answers, and being asked --- */

/* For another identity at our address we do not answer: it is gone. */
static void hear_ping(struct swim *s, const struct probing *ping)
{
	struct probing ack = {ping->seq, ping->target, .placed = true, .point = s->stand.point};

	if (id_same(ping->target, s->identity->id))
		reply_probing(s, MESSAGE_ACK, &ack);
}

static void relay_answer(struct swim *s, struct relay *r)
{
	struct probing ack = {.seq = r->their_seq, .target = r->target};

	packet_begin(s);
	enum err err = message_put_probing(&s->packet, MESSAGE_ACK, &ack);
	must(err == OK);
	packet_send(s, r->asker);
	r->seq = 0;
}

static int helper_of(const struct probe *p, struct id who)
{
	for (uint32_t i = 0; i < p->helpers; i++)
		if (id_same(p->helper[i], who))
			return (int)i;
	return -1;
}

/* An answer to the first ping, and to no other, says how far it is. */
static void took(struct swim *s, const struct probe *p, const struct probing *ack)
{
	uint64_t trip_us = s->now_us - p->began_us;

	trip_took(&s->trip, trip_us);
	if (ack->placed && p->indirect_us != NEVER && !s->reply.to.stream)
		stand_learn(&s->stand, &ack->point, trip_us);
}

static void hear_ack(struct swim *s, const struct probing *ack)
{
	struct id from = s->reply.to.id;

	for (uint32_t i = 0; i < PROBES_MAX; i++) {
		struct probe *p = &s->probe[i];

		if (p->seq == 0 || p->seq != ack->seq || !id_same(p->target, ack->target))
			continue;
		if (!id_same(from, p->target) && helper_of(p, from) < 0)
			continue;
		p->seq = 0;
		health_better(&s->health);
		if (id_same(from, p->target))
			took(s, p, ack);
	}
	for (uint32_t i = 0; s->relay != NULL && i < RELAYS_MAX; i++) {
		struct relay *r = &s->relay[i];

		if (r->seq != 0 && r->seq == ack->seq && id_same(r->target, ack->target) &&
		    id_same(from, r->target))
			relay_answer(s, r);
	}
	watch_all(s);
}

static void hear_nack(struct swim *s, const struct probing *nack)
{
	struct probe *p = probe_of(s, nack->target);

	if (p == NULL || p->seq != nack->seq)
		return;
	int helper = helper_of(p, s->reply.to.id);
	if (helper < 0)
		return;
	p->nacked |= (uint8_t)(1u << helper);
	if (s->now_us >= p->nack_us)
		p->witness |= (uint8_t)(1u << helper);
	if (uses(s, SWIM_TRIP) && !p->again && __builtin_popcount(p->witness) == p->helpers) {
		p->end_us = s->now_us; /* nobody is left to wait for */
		watch(s, p);
	}
}

static struct relay *relay_free(struct swim *s)
{
	if (s->relay == NULL) {
		s->relay = calloc(RELAYS_MAX, sizeof(*s->relay));
		must(s->relay != NULL);
	}
	for (uint32_t i = 0; i < RELAYS_MAX; i++)
		if (s->relay[i].seq == 0)
			return &s->relay[i];
	return NULL;
}

/* Only members may send us to others, and only to where we ourselves know the target to be: else one packet to us would
 * make us send one to anywhere. Whoever can not help says so at once, and is at least seen to be well. */
static void hear_ping_req(struct swim *s, const struct probing *ask)
{
	uint32_t slot = members_find(&s->members, ask->target);
	uint32_t asker = members_find(&s->members, s->reply.to.id);
	struct relay *r = relay_free(s);

	if (asker == SLOT_NONE || s->reply.to.stream)
		return;
	if (slot == SLOT_NONE || slot == s->self || r == NULL) {
		reply_probing(s, MESSAGE_NACK, ask);
		return;
	}
	uint64_t patience_us = (uint64_t)ask->timeout_ms * 1000;
	*r = (struct relay){
		.seq = seq_new(s),
		.their_seq = ask->seq,
		.target = ask->target,
		.asker = s->reply.to.addr,
		.nack_us = s->now_us + patience_us * NACK_PERCENT / 100,
		.end_us = s->now_us + patience_us + 1,
	};
	send_ping(s, slot, r->seq);
	timer_at(s, TIMER_ANSWER, r->nack_us);
}

void probe_hear(struct swim *s, const struct message *m)
{
	switch (m->type) {
	case MESSAGE_PING:
		hear_ping(s, &m->probing);
		break;
	case MESSAGE_ACK:
		hear_ack(s, &m->probing);
		break;
	case MESSAGE_NACK:
		hear_nack(s, &m->probing);
		break;
	case MESSAGE_PING_REQ:
		hear_ping_req(s, &m->probing);
		break;
	case MESSAGE_UNKNOWN:
	case MESSAGE_UPDATE:
	case MESSAGE_FACTS:
	case MESSAGE_ASK:
	case MESSAGE_LEAVE:
	case MESSAGE_DIGEST:
	case MESSAGE_SUMMARY:
	case MESSAGE_NEXT:
	case MESSAGE_NOTICE:
	case MESSAGE_RESPONSE:
	case MESSAGE_RECEIPT:
		never("not a probing message");
	}
}
