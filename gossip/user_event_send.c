/* Sends and receives user events, queries and query responses, as in Serf.
 *
 * Events use their own datagrams, one per gossip target, so they never displace membership
 * broadcasts. Responses go to the query's origin. */
#include "core/base/must.h"
#include "gossip/internal.h"

#define SLOW_PHASE_TICKS 5u /* gossip intervals between slow-phase transmits */
#define EVENT_TTL_US     (USER_EVENT_TTL_MS * UINT64_C(1000))

static void notify_response(struct swim *s, const struct query_response *response)
{
	struct notification notification = {.kind = NOTIFY_QUERY_RESPONSE,
					    .query_response = *response};

	notification.query_response.signature = NULL;
	outbox_notify(s->outbox, &notification);
}

/* --- events --- */

/* Events below the retransmit limit go to all targets. Those in the slow phase go to one target
 * every SLOW_PHASE_TICKS. */
void user_event_gossip(struct swim *s)
{
	uint64_t interval_us = (uint64_t)s->gossip_interval_ms * 1000;
	uint32_t fast_limit = broadcast_retransmit_limit(swim_size(s)), targets[GOSSIP_FANOUT];
	uint32_t count = swim_pick_peers(s, targets, GOSSIP_FANOUT);
	bool slow_due = s->now_us >= s->next_slow_send_us;

	for (uint32_t i = 0; i < count; i++) {
		packet_begin(s);
		user_event_queue_fill(&s->user_events,
				      slow_due && i == 0 ? 2 * fast_limit : fast_limit, &s->packet,
				      s->now_us);
		if (s->packet.len > 0)
			packet_send_plain(s, targets[i]);
	}
	if (slow_due)
		s->next_slow_send_us = s->now_us + SLOW_PHASE_TICKS * interval_us;
	user_event_queue_retire(&s->user_events, 2 * fast_limit, s->now_us);
	uint32_t min_transmits = user_event_queue_min_transmits(&s->user_events);
	s->timers[TIMER_USER_EVENT] = min_transmits == UINT32_MAX  ? NEVER
				      : min_transmits < fast_limit ? s->now_us + interval_us
								   : s->next_slow_send_us;
}

/* For an event that has just entered the queue. */
static void deliver_and_forward(struct swim *s, const struct user_event *event)
{
	struct notification notification = {.kind = NOTIFY_USER_EVENT, .user_event = *event};

	arm_timer(s, TIMER_USER_EVENT, s->now_us); /* forward at once, for low latency */
	/* A lazy write survives a process crash, but may be lost if the host crashes soon after. */
	if (!user_event_is_query(event))
		outbox_put_lazy(s->outbox, SEEN_EVENTS_FILE,
				OUTBOX_ENCODE(s->outbox, user_event_queue_save, &s->user_events),
				0);
	notification.user_event.signature = NULL;
	outbox_notify(s->outbox, &notification);
}

static void handle_user_event(struct swim *s, const struct user_event *event)
{
	/* Most copies are duplicates, which need no signature check. */
	if (user_event_queue_contains(&s->user_events, event))
		return;
	if (!authenticate_user_event(s, event))
		return;
	if (!user_event_queue_receive(&s->user_events, event, s->now_us))
		return;
	deliver_and_forward(s, event);
}

/* A relay can reset an event's age, and wall clocks may be wrong. So a signed event names its
 * origin's incarnation, which the origin raises by one step per event lifetime. Peers refuse an
 * event that is two steps behind, which ends replays after 20 to 40 s. */
void user_event_expire(struct swim *s)
{
	update_raise_incarnation(s, swim_self(s)->incarnation + EVENT_EXPIRY_STEP);
	s->timers[TIMER_EVENT_EXPIRY] =
		--s->expiry_steps_left > 0 ? s->now_us + EVENT_TTL_US : NEVER;
}

static enum err originate_signed(struct swim *s, struct user_event *event)
{
	uint8_t signature[USER_EVENT_SIGNATURE_LEN];

	event->lamport_time = user_event_queue_next_time(&s->user_events);
	event->incarnation = swim_self(s)->incarnation;
	event->age_ms = USER_EVENT_TTL_MS; /* its longest encoding */
	user_event_sign(event, s->cluster_id, s->identity, signature);
	packet_begin(s);
	enum err err = message_encode_user_event(&s->packet, event) == OK
			       ? user_event_queue_originate(&s->user_events, event, s->now_us)
			       : ERR_TOO_BIG;
	event->signature = NULL;
	s->expiry_steps_left = EVENT_EXPIRY_STEPS;
	arm_timer(s, TIMER_EVENT_EXPIRY, s->now_us + EVENT_TTL_US);
	return err;
}

enum err swim_send_user_event(struct swim *s, struct user_event *event, uint64_t now_us,
			      struct outbox *outbox)
{
	s->now_us = now_us;
	s->outbox = outbox;
	event->origin = s->identity->id;
	event->boot = swim_self(s)->boot;
	enum err err = trust_has_ca(s->trust)
			       ? originate_signed(s, event)
			       : user_event_queue_originate(&s->user_events, event, now_us);
	if (err != OK)
		return err;
	deliver_and_forward(s, event);
	return OK;
}

/* --- query responses --- */

/* Send to the origin or, unless `direct`, through a random other member. */
static void send_response(struct swim *s, const struct query_response *response, bool direct)
{
	uint32_t slot = member_table_find(&s->members, response->origin), relay;

	if (!direct && slot_list_sample(&s->members.live, &s->rng, slot, &relay, 1) == 1)
		slot = relay;
	packet_begin(s);
	if (slot != SLOT_NONE && message_encode_response(&s->packet, response) == OK)
		packet_send_plain(s, slot);
}

void user_event_send_responses(struct swim *s)
{
	const struct query_response *response;
	bool direct;

	while ((response = query_responses_next_due(&s->responses, s->now_us, &direct)) != NULL)
		send_response(s, response, direct);
	s->timers[TIMER_QUERY_RESPONSE] = query_responses_deadline_us(&s->responses);
}

/* Truncate the payload to fit one datagram. */
static struct query_response truncate_response(const struct swim *s,
					       const struct query_response *response)
{
	struct query_response result = *response;
	size_t max = s->body_max - QUERY_RESPONSE_OVERHEAD;

	if (trust_has_ca(s->trust))
		max -= QUERY_SIGNATURE_OVERHEAD;
	max = max < QUERY_RESPONSE_SIZE_MAX ? max : QUERY_RESPONSE_SIZE_MAX;
	if (response->payload.len > max) {
		result.payload.len = max;
		result.truncated = true;
	}
	return result;
}

void swim_respond(struct swim *s, const struct query_response *response, uint32_t timeout_ms,
		  uint64_t now_us, struct outbox *outbox)
{
	struct query_response outgoing = truncate_response(s, response);
	uint8_t signature[USER_EVENT_SIGNATURE_LEN];

	s->now_us = now_us;
	s->outbox = outbox;
	outgoing.from = s->identity->id;
	if (trust_has_ca(s->trust))
		query_response_sign(&outgoing, s->cluster_id, s->identity, signature);
	if (id_equal(outgoing.origin, outgoing.from))
		notify_response(s, &outgoing);
	else if (query_responses_add(&s->responses, &outgoing, swim_size(s),
				     timeout_ms * UINT64_C(1000), &s->rng, now_us))
		s->timers[TIMER_QUERY_RESPONSE] = query_responses_deadline_us(&s->responses);
}

/* Relay s->packet, whose encoding returned `err`. It must have come directly from `from`, which
 * limits relaying to one hop. */
static void forward(struct swim *s, struct id from, struct id to, enum err err)
{
	uint32_t slot = member_table_find(&s->members, to);

	if (err == OK && slot != SLOT_NONE && id_equal(s->reply.sender.id, from))
		packet_send_plain(s, slot);
}

static void handle_response(struct swim *s, const struct query_response *response)
{
	struct query_receipt receipt = {response->from, response->origin, response->boot,
					response->lamport_time};

	packet_begin(s);
	if (!id_equal(response->origin, s->identity->id)) {
		forward(s, response->from, response->origin,
			message_encode_response(&s->packet, response));
		return;
	}
	if (!authenticate_response(s, response))
		return;
	must_ok(message_encode_receipt(&s->packet, &receipt));
	tunnel_send(s, s->reply.sender.addr, buffer_bytes(&s->packet));
	if (response->boot == swim_self(s)->boot)
		notify_response(s, response);
}

static void handle_receipt(struct swim *s, const struct query_receipt *receipt)
{
	packet_begin(s);
	if (!id_equal(receipt->responder, s->identity->id)) {
		forward(s, receipt->origin, receipt->responder,
			message_encode_receipt(&s->packet, receipt));
		return;
	}
	query_responses_ack(&s->responses, receipt->origin, receipt->boot, receipt->lamport_time);
	s->timers[TIMER_QUERY_RESPONSE] = query_responses_deadline_us(&s->responses);
}

void user_event_handle_message(struct swim *s, const struct swim_message *message)
{
	if (s->view != VIEW_ALL || s->reply.sender.stream)
		return;
	if (message->type == MESSAGE_USER_EVENT)
		handle_user_event(s, &message->user_event);
	else if (message->type == MESSAGE_QUERY_RESPONSE)
		handle_response(s, &message->response);
	else
		handle_receipt(s, &message->receipt);
}
