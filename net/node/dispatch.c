/* Dispatch of the effects that the node's components emit. */
#include "net/node/dispatch.h"

#include "core/base/grow.h"
#include "core/base/must.h"
#include "net/node/log_names.h"
#include "sched/director/director.h"
#include "sched/store/store.h"
#include "sched/worker/worker.h"

/* The top byte of an I/O token names the component that issued it. */
#define TOKEN_COMPONENT_SHIFT 56

void node_queue_event(struct node *n, enum component target, const struct event *event)
{
	must(n->event_count < OUTBOX_EFFECTS_MAX);
	GROW(n->events, n->event_capacity, n->event_count + 1, 64);
	n->events[n->event_count++] = (struct queued_event){.target = target, .event = *event};
}

static void queue_link_effect(struct node *n, const struct effect *effect)
{
	must(n->link_effect_count < OUTBOX_EFFECTS_MAX);
	GROW(n->link_effects, n->link_effect_capacity, n->link_effect_count + 1, 64);
	n->link_effects[n->link_effect_count++] = *effect;
}

struct event node_make_event(const struct node *n, enum event_kind kind)
{
	return (struct event){.kind = kind, .now_us = n->now_us, .wall_us = n->wall_us};
}

/* A frame addressed to this node bypasses the network and is queued as an event. */
static bool is_to_self(const struct node *n, const struct effect *effect)
{
	return !effect->frame.peer.link && id_equal(effect->frame.peer.id, n->identity->id);
}

static void loop_back(struct node *n, const struct effect *effect)
{
	struct event event = node_make_event(n, EVENT_FRAME);

	event.frame.peer = (struct peer){.id = n->identity->id, .addr = n->info.addr};
	event.frame.purpose = effect->frame.purpose;
	event.frame.type = effect->frame.type;
	event.frame.request_id = effect->frame.request_id;
	event.frame.body = effect->frame.body;
	node_queue_event(n, COMPONENT_COUNT, &event);
}

/* Closing a link ourselves produces no EVENT_LINK. Synthesize one, or requests forwarded over the
 * link would wait for their timeout. */
static void notify_router_link_closed(struct node *n, const struct effect *effect)
{
	struct event down = node_make_event(n, EVENT_LINK);

	down.link.peer =
		(struct peer){.id = effect->frame.peer.id, .addr = effect->frame.peer.addr};
	down.link.purpose = effect->frame.purpose;
	node_queue_event(n, COMPONENT_RPC, &down);
}

static void send_datagram(struct node *n, enum view view, bool is_beacon, struct addr to,
			  struct bytes body)
{
	AUTO_BUFFER packet = BUFFER_INIT(PACKET_MAX);

	enum err err = is_beacon ? seal_encrypt_beacon(&n->seal, body, &packet)
				 : seal_encrypt(&n->seal, view, body, &packet);
	must(err == OK); /* cores never exceed DATAGRAM_BODY_MAX */
	metrics_add(n->metrics, is_beacon ? METRIC_BEACONS_SENT : METRIC_PACKETS_SENT, 1);
	enum listener_kind listener = is_beacon                 ? LISTENER_MULTICAST
				      : view == VIEW_SCHEDULERS ? LISTENER_SCHEDULERS
								: LISTENER_ALL;
	outbox_packet(n->outbox, listener, to, buffer_bytes(&packet));
}

bool node_store_is_muted(const struct node *n)
{
	return n->now_us < n->lifecycle.store_muted_until_us;
}

/* Warn of the handler runs that are lost because the agent exits. */
static void log_unhandled_events(const struct user_events *state, struct outbox *outbox)
{
	uint32_t count = state->held.count;

	for (uint32_t i = 0; i <= EVENT_WATCHERS_MAX; i++)
		count += state->handlers[i].count;
	if (count > 0)
		outbox_log(outbox, LOG_LEVEL_WARN, "stopping with unhandled events: count=%u",
			   count);
}

/* Handle one effect of `component`: queue it within the node, or pass it to the I/O drivers. */
static void dispatch_effect(struct node *n, enum component component, const struct effect *effect)
{
	struct effect tagged = *effect;
	uint64_t tag = (uint64_t)component << TOKEN_COMPONENT_SHIFT;

	switch (effect->kind) {
	case EFFECT_DATAGRAM:
		send_datagram(n, effect->send.view, false, effect->send.to, effect->send.body);
		break;
	case EFFECT_BEACON:
		send_datagram(n, VIEW_ALL, true, (struct addr){0}, effect->send.body);
		break;
	case EFFECT_FRAME:
		if (is_to_self(n, effect))
			loop_back(n, effect);
		else if (effect->frame.purpose != PURPOSE_STORE || !node_store_is_muted(n))
			queue_link_effect(n, effect);
		break;
	case EFFECT_CLOSE_LINK:
		queue_link_effect(n, effect);
		notify_router_link_closed(n, effect);
		break;
	case EFFECT_CHECK_LINK:
		queue_link_effect(n, effect);
		break;
	case EFFECT_APPEND:
	case EFFECT_SYNC:
	case EFFECT_PUT:
	case EFFECT_TRUNCATE:
	case EFFECT_REMOVE:
	case EFFECT_CLEAR_DIR:
	case EFFECT_RENAME:
	case EFFECT_READ:
		must(effect->disk.token >> TOKEN_COMPONENT_SHIFT == 0);
		if (tagged.disk.token)
			tagged.disk.token |= tag;
		if (effect->storage != NULL)
			(void)outbox_adopt(n->outbox, effect->storage);
		outbox_add(n->outbox, &tagged);
		break;
	case EFFECT_VERIFY:
		tagged.verify.token |= tag;
		outbox_add(n->outbox, &tagged);
		break;
	case EFFECT_RESOLVE:
		tagged.resolve.token |= tag;
		outbox_add(n->outbox, &tagged);
		break;
	case EFFECT_FETCH:
		tagged.fetch.token |= tag;
		outbox_add(n->outbox, &tagged);
		break;
	case EFFECT_NOTIFY: {
		struct event event = node_make_event(n, EVENT_NOTIFICATION);
		event.notification = effect->notification;
		node_queue_event(n, COMPONENT_COUNT, &event);
		break;
	}
	case EFFECT_EXIT:
		log_unhandled_events(&n->user_events, n->outbox);
		outbox_add(n->outbox, effect);
		break;
	case EFFECT_LOG:
		log_names_forward(&n->log_names, effect, n->outbox);
		break;
	case EFFECT_MULTICAST_REJOIN:
	case EFFECT_KEEPER:
	case EFFECT_READY:
	case EFFECT_PACKET:
	case EFFECT_DIAL:
	case EFFECT_OUTPUT:
	case EFFECT_HANGUP:
		outbox_add(n->outbox, effect);
		break;
	case EFFECT_SPAWN:
	case EFFECT_KILL:
	case EFFECT_AGENT:
		never("a node component emitted a keeper effect");
		break;
	}
}

void node_dispatch_effects(struct node *n, enum component component)
{
	while (n->effects_dispatched < outbox_count(n->effects)) {
		struct effect effect = *outbox_at(n->effects, n->effects_dispatched++);
		dispatch_effect(n, component, &effect);
	}
}

enum component node_untag_token(uint64_t *token)
{
	enum component component = (enum component)(*token >> TOKEN_COMPONENT_SHIFT);

	must(component < COMPONENT_COUNT);
	*token &= (UINT64_C(1) << TOKEN_COMPONENT_SHIFT) - 1;
	return component;
}

void node_notify_self_member(struct node *n)
{
	struct event event = node_make_event(n, EVENT_NOTIFICATION);

	event.notification.kind = NOTIFY_MEMBER;
	event.notification.member.view = VIEW_ALL;
	event.notification.member.state = MEMBER_ALIVE;
	event.notification.member.info = &n->info;
	store_step(n->store, &event, n->effects);
	node_dispatch_effects(n, COMPONENT_STORE);
	if (n->director)
		director_step(n->director, &event, n->effects);
	node_dispatch_effects(n, COMPONENT_DIRECTOR);
	if (n->worker)
		worker_step(n->worker, &event, n->effects);
	node_dispatch_effects(n, COMPONENT_WORKER);
}
