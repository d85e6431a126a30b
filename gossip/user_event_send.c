/* Notices: events that everybody hears, and queries whose answers go straight to who asked.
 *
 * They have datagrams of their own, one for each whom a tick tells: so however many there are, the news of members have all
 * the room they ever had. */
#include "core/base/must.h"
#include "gossip/internal.h"

#define LEISURE 5u /* ticks between two tellings at leisure */

static void tell_notice(struct swim *s, const struct notice *n)
{
	struct tell t = {.kind = TELL_NOTICE, .notice = *n};

	outbox_tell(s->out, &t);
}

static void tell_response(struct swim *s, const struct response *r)
{
	struct tell t = {.kind = TELL_RESPONSE, .response = *r};

	outbox_tell(s->out, &t);
}

/* --- notices --- */

/* Those that most have heard by now have a turn each second, with one member: it finds who hears little. */
void hail_tell(struct swim *s)
{
	uint64_t every_us = (uint64_t)s->gossip_every_ms * 1000;
	uint32_t quick = rumor_limit(swim_size(s)), to[FANOUT];
	uint32_t count = slots_pick(&s->members.living, &s->rng, SLOT_NONE, to, FANOUT);
	bool leisure = s->now_us >= s->leisure_us;

	for (uint32_t i = 0; i < count; i++) {
		packet_begin(s);
		notices_fill(&s->notices, leisure && i == 0 ? 2 * quick : quick, &s->packet,
			     s->now_us);
		if (s->packet.len > 0)
			outbox_datagram(s->out, s->view,
					member_addr(s, members_at(&s->members, to[i])),
					buffer_bytes(&s->packet));
	}
	if (leisure)
		s->leisure_us = s->now_us + LEISURE * every_us;
	notices_rest(&s->notices, 2 * quick, s->now_us);
	uint32_t least = notices_least(&s->notices);
	s->timer[TIMER_NOTICE] = least == UINT32_MAX ? NEVER
				 : least < quick     ? s->now_us + every_us
						     : s->leisure_us;
}

/* At once when only we die; some time later when the machine does. */
static void keep_events(struct swim *s)
{
	struct buffer saved;

	buffer_init(&saved, NOTICES_MAX * 64);
	enum err err = notices_save(&s->notices, &saved);
	must(err == OK);
	outbox_put_lazy(s->out, HEARD_FILE, buffer_bytes(&saved), 0);
	buffer_fini(&saved);
}

static void hear_notice(struct swim *s, const struct notice *n)
{
	if (!notices_hear(&s->notices, n, s->now_us))
		return;
	timer_at(s, TIMER_NOTICE, s->now_us); /* a person waits: three are told at once */
	if (!notice_is_query(n))
		keep_events(s);
	tell_notice(s, n);
}

enum err swim_hail(struct swim *s, struct notice *notice, uint64_t now_us, struct outbox *outbox)
{
	s->now_us = now_us;
	s->out = outbox;
	notice->origin = s->identity->id;
	notice->boot = swim_self(s)->boot;
	enum err err = notices_begin(&s->notices, notice, now_us);
	if (err != OK)
		return err;
	timer_at(s, TIMER_NOTICE, now_us);
	if (!notice_is_query(notice))
		keep_events(s);
	tell_notice(s, notice);
	return OK;
}

/* --- answers --- */

static void send_to(struct swim *s, const struct member *m)
{
	outbox_datagram(s->out, s->view, member_addr(s, m), buffer_bytes(&s->packet));
}

/* To the member itself, or to another that will hand it on. */
static void send_response(struct swim *s, const struct response *r, bool direct)
{
	uint32_t slot = members_find(&s->members, r->asker), other;

	if (!direct && slots_pick(&s->members.living, &s->rng, slot, &other, 1) == 1)
		slot = other;
	packet_begin(s);
	if (slot != SLOT_NONE && message_put_response(&s->packet, r) == OK)
		send_to(s, members_at(&s->members, slot));
}

void hail_respond(struct swim *s)
{
	const struct response *r;
	bool direct;

	while ((r = responses_next(&s->responses, s->now_us, &direct)) != NULL)
		send_response(s, r, direct);
	s->timer[TIMER_RESPONSE] = responses_deadline_us(&s->responses);
}

/* What does not fit a datagram is cut. */
static struct response cut(const struct swim *s, const struct response *r)
{
	struct response fits = *r;
	size_t most = s->body_max - RESPONSE_OVERHEAD;

	most = most < RESPONSE_MAX ? most : RESPONSE_MAX;
	if (r->text.len > most) {
		fits.text.len = most;
		fits.cut = true;
	}
	return fits;
}

void swim_respond(struct swim *s, const struct response *response, uint32_t wait_ms,
		  uint64_t now_us, struct outbox *outbox)
{
	struct response r = cut(s, response);

	s->now_us = now_us;
	s->out = outbox;
	r.from = s->identity->id;
	if (id_same(r.asker, r.from))
		tell_response(s, &r);
	else if (responses_add(&s->responses, &r, swim_size(s), wait_ms * UINT64_C(1000), &s->rng,
			       now_us))
		s->timer[TIMER_RESPONSE] = responses_deadline_us(&s->responses);
	else
		s->refused++;
}

/* Something for another: who has it at first hand passes it on, so that it goes no further than that. */
static void pass_on(struct swim *s, struct id from, struct id to, enum err err)
{
	uint32_t slot = members_find(&s->members, to);

	if (err == OK && slot != SLOT_NONE && id_same(s->reply.to.id, from))
		send_to(s, members_at(&s->members, slot));
}

static void hear_response(struct swim *s, const struct response *r)
{
	struct receipt receipt = {r->from, r->asker, r->boot, r->time};

	packet_begin(s);
	if (!id_same(r->asker, s->identity->id)) {
		pass_on(s, r->from, r->asker, message_put_response(&s->packet, r));
		return;
	}
	enum err err = message_put_receipt(&s->packet, &receipt);
	must(err == OK);
	outbox_datagram(s->out, s->view, s->reply.to.addr, buffer_bytes(&s->packet));
	if (r->boot == swim_self(s)->boot)
		tell_response(s, r);
}

static void hear_receipt(struct swim *s, const struct receipt *r)
{
	packet_begin(s);
	if (!id_same(r->node, s->identity->id)) {
		pass_on(s, r->asker, r->node, message_put_receipt(&s->packet, r));
		return;
	}
	responses_arrived(&s->responses, r->asker, r->boot, r->time);
	s->timer[TIMER_RESPONSE] = responses_deadline_us(&s->responses);
}

void hail_hear(struct swim *s, const struct message *m)
{
	if (s->view != VIEW_ALL || s->reply.to.stream) {
		s->refused++;
		return;
	}
	if (m->type == MESSAGE_NOTICE)
		hear_notice(s, &m->notice);
	else if (m->type == MESSAGE_RESPONSE)
		hear_response(s, &m->response);
	else
		hear_receipt(s, &m->receipt);
}
