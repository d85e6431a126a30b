#include "test/swim/world.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/limits.h"
#include "core/base/must.h"
#include "gossip/internal.h"

#define DELAY_MIN_US (WORLD_DELAY_US - 250u)
#define DELAY_MAX_US (WORLD_DELAY_US + 250u)
#define WORK_US      200u /* a node's time for a message that waited; eight share a processor */
#define DIAL_US      (HANDSHAKE_TIMEOUT_MS * UINT64_C(1000))
#define DISK_US      1000u
#define VERIFY_US    100u
/* Wall clocks differ by less than this. */
#define CLOCK_SKEW_MS 50u

struct parcel {
	uint64_t at_us, order;
	struct parcel *next; /* in a held */
	struct event event;
	uint32_t to;
	bool waited; /* its turn has come */
	uint8_t body[];
};

/* Whoever is blocked does as memberlist does. It has a thread that probes and one that gossips: each waits with what it has
 * to say and does nothing else, while what only takes its time, a suspicion above all, runs on. */
enum thread {
	PROBER,
	GOSSIPER,
	OTHERS, /* one for each message */
};

static const struct {
	enum swim_timer timer;
	enum thread thread;
} turns[3] = {{TIMER_PROBE_TIMEOUT, PROBER}, {TIMER_PROBE, PROBER}, {TIMER_GOSSIP, GOSSIPER}};

/* --- the queue of what is on its way --- */

static bool before(const struct parcel *a, const struct parcel *b)
{
	return a->at_us != b->at_us ? a->at_us < b->at_us : a->order < b->order;
}

static void parcel_put(struct world *w, struct parcel *p, uint64_t at_us)
{
	if (w->parcels == w->room) {
		w->room = w->room == 0 ? 1024 : 2 * w->room;
		w->heap = realloc(w->heap, w->room * sizeof(struct parcel *));
		must(w->heap != NULL);
	}
	p->at_us = at_us;
	p->order = w->order++;
	uint32_t i = w->parcels++;
	for (; i > 0 && before(p, w->heap[(i - 1) / 2]); i = (i - 1) / 2)
		w->heap[i] = w->heap[(i - 1) / 2];
	w->heap[i] = p;
}

static struct parcel *parcel_take(struct world *w)
{
	struct parcel *first = w->heap[0];
	struct parcel *last = w->heap[--w->parcels];
	uint32_t i = 0;

	for (uint32_t child; (child = 2 * i + 1) < w->parcels; i = child) {
		if (child + 1 < w->parcels && before(w->heap[child + 1], w->heap[child]))
			child++;
		if (!before(w->heap[child], last))
			break;
		w->heap[i] = w->heap[child];
	}
	w->heap[i] = last;
	return first;
}

static struct parcel *parcel_new(uint32_t to, const struct event *e, struct bytes body)
{
	struct parcel *p = malloc(sizeof(*p) + body.len);

	must(p != NULL);
	p->event = *e;
	p->to = to;
	p->next = NULL;
	p->waited = false;
	if (body.len > 0)
		memcpy(p->body, body.data, body.len);
	if (e->kind == EVENT_DATAGRAM)
		p->event.datagram.body = bytes_of(p->body, body.len);
	else if (e->kind == EVENT_FRAME)
		p->event.frame.body = bytes_of(p->body, body.len);
	return p;
}

static void hold(struct held *h, struct parcel *p)
{
	p->next = NULL;
	p->waited = false;
	if (h->first == NULL)
		h->first = p;
	else
		h->last->next = p;
	h->last = p;
}

static struct parcel *let_go(struct held *h)
{
	struct parcel *p = h->first;

	h->first = p->next;
	return p;
}

/* --- what a swim asks for --- */

struct addr world_addr(uint32_t i)
{
	return addr_v4(10, 0, (uint8_t)(i >> 8), (uint8_t)i, 8081);
}

static uint32_t at_addr(const struct world *w, struct addr a)
{
	uint32_t i = (uint32_t)a.ip[2] << 8 | a.ip[3];

	must(i < w->count);
	return i;
}

static uint64_t delay(struct world *w)
{
	return rng_between(&w->rng, DELAY_MIN_US, DELAY_MAX_US);
}

static uint64_t way(struct world *w, uint32_t from, uint32_t to)
{
	return delay(w) + (w->way_us != NULL ? w->way_us(w, from, to) : 0);
}

static bool is_lost(struct world *w, uint32_t from, uint32_t to)
{
	uint32_t dumb = w->node[from].dumb, deaf = w->node[to].deaf;

	if ((from < w->partition) != (to < w->partition))
		return true;
	return (dumb > 0 && rng_below(&w->rng, 1000) < dumb) ||
	       (deaf > 0 && rng_below(&w->rng, 1000) < deaf);
}

static void depart(struct world *w, uint32_t from, enum thread thread, struct parcel *p,
		   uint64_t at_us)
{
	struct node *n = &w->node[from];

	if (!n->blocked) {
		parcel_put(w, p, at_us);
		return;
	}
	hold(&n->out, p);
	n->at_door |= 1u << thread;
}

static void carry_datagram(struct world *w, uint32_t from, const struct effect *e)
{
	uint32_t to = at_addr(w, e->send.to);
	struct event event = {.kind = EVENT_DATAGRAM};

	w->messages++;
	w->bytes += e->send.body.len + SEAL_OVERHEAD;
	if (w->node[to].swim == NULL && w->elsewhere != NULL && !w->elsewhere(w, from, e, &to))
		return;
	if (w->node[to].swim == NULL || is_lost(w, from, to))
		return;
	event.datagram.view = e->send.view;
	event.datagram.from = addr_with_port(world_addr(from), e->send.to.port);
	event.datagram.sender = w->config.identity[from].id;
	event.datagram.boot = 1;
	depart(w, from, e->send.body.data[0] == MESSAGE_NACK ? OTHERS : w->turn,
	       parcel_new(to, &event, e->send.body), w->now_us + way(w, from, to));
}

void world_say(struct world *w, uint32_t to, struct id sender, uint32_t home, struct bytes body)
{
	struct event event = {.kind = EVENT_DATAGRAM};

	event.datagram.view = w->config.view;
	event.datagram.from = addr_with_port(world_addr(home), 10081);
	event.datagram.sender = sender;
	event.datagram.boot = 1;
	parcel_put(w, parcel_new(to, &event, body), w->now_us + delay(w));
}

/* A stream needs several packets each way before it carries anything: of those that lose much hardly one comes to be. */
static void carry_post(struct world *w, uint32_t from, const struct effect *e)
{
	uint32_t to = e->frame.peer.link != 0 ? (uint32_t)e->frame.peer.link - 1
					      : at_addr(w, e->frame.peer.addr);
	struct event event = {.kind = EVENT_FRAME};

	w->messages++;
	w->bytes += e->frame.body.len;
	if (w->node[to].swim == NULL && w->elsewhere != NULL)
		w->elsewhere(w, from, e, &to);
	bool dead = w->node[to].swim == NULL;
	if (dead || is_lost(w, from, to) || is_lost(w, to, from)) {
		event.kind = EVENT_LINK;
		event.link.peer = e->frame.peer;
		event.link.purpose = e->frame.purpose;
		event.link.refused = event.link.broken = dead && !w->node[to].host_dead;
		parcel_put(w, parcel_new(from, &event, BYTES("")),
			   w->now_us + (event.link.broken ? 2 * delay(w) : DIAL_US));
		return;
	}
	event.frame.peer = (struct peer){.id = w->config.identity[from].id,
					 .addr = addr_with_port(world_addr(from), 10081),
					 .link = from + 1};
	event.frame.purpose = e->frame.purpose;
	event.frame.type = e->frame.type;
	event.frame.request_id = e->frame.request_id;
	event.frame.boot = 1;
	depart(w, from, OTHERS, parcel_new(to, &event, e->frame.body),
	       w->now_us + 3 * way(w, from, to));
}

static void carry_check(struct world *w, uint32_t from, const struct effect *e)
{
	const struct member *member = swim_find(w->node[from].swim, e->frame.peer.id);
	const struct event event = {.kind = EVENT_LINK_ACKED,
				    .link = {.peer = e->frame.peer, .purpose = e->frame.purpose}};

	if (member == NULL)
		return;
	const uint32_t to = at_addr(w, member->info->addr);

	if (w->node[to].blocked && w->node[to].kernel_acks && !is_lost(w, from, to) &&
	    !is_lost(w, to, from))
		parcel_put(w, parcel_new(from, &event, BYTES("")), w->now_us);
}

static void carry_tell(struct world *w, uint32_t at, const struct effect *e)
{
	if (w->told != NULL)
		w->told(w, at, &e->notification);
	if (e->notification.kind != NOTIFY_MEMBER || e->notification.member.state != MEMBER_DEAD)
		return;
	if (w->deaths == w->deaths_room) {
		w->deaths_room = w->deaths_room == 0 ? 1024 : 2 * w->deaths_room;
		w->death = realloc(w->death, w->deaths_room * sizeof(*w->death));
		must(w->death != NULL);
	}
	w->death[w->deaths++] =
		(struct death){w->now_us, at, at_addr(w, e->notification.member.info->addr)};
}

static void carry_log(struct world *w, const struct effect *e)
{
	const char *block = strstr(e->log.text, "\nMembers {size:");

	if (block != NULL)
		w->size_logged[strtoul(block + strlen("\nMembers {size:"), NULL, 10)] = true;
}

static void carry(struct world *w, uint32_t from, const struct effect *e)
{
	struct event answer = {.kind = EVENT_DISK};

	if (e->kind == EFFECT_DATAGRAM) {
		carry_datagram(w, from, e);
	} else if (e->kind == EFFECT_FRAME) {
		carry_post(w, from, e);
	} else if (e->kind == EFFECT_CHECK_LINK) {
		carry_check(w, from, e);
	} else if (e->kind == EFFECT_NOTIFY) {
		carry_tell(w, from, e);
	} else if (e->kind == EFFECT_LOG) {
		carry_log(w, e);
	} else if (e->kind == EFFECT_PUT) {
		answer.disk.token = e->disk.token;
		parcel_put(w, parcel_new(from, &answer, BYTES("")), w->now_us + DISK_US);
	} else {
		must(e->kind == EFFECT_VERIFY); /* nobody lies here */
		answer.kind = EVENT_VERIFIED;
		answer.verified.token = e->verify.token;
		answer.verified.valid = true;
		parcel_put(w, parcel_new(from, &answer, BYTES("")), w->now_us + VERIFY_US);
	}
}

/* --- threads --- */

static enum thread whose_turn(const struct world *w, const struct swim *s, const struct event *e)
{
	for (uint32_t i = 0; e->kind == EVENT_WAKE && i < 3; i++)
		if (s->timers[turns[i].timer] <= w->now_us)
			return turns[i].thread;
	return OTHERS;
}

static void stall(struct world *w, struct node *n)
{
	for (uint32_t i = 0; w->threads && i < 3; i++) {
		uint64_t *timer = &n->swim->timers[turns[i].timer];

		if (!(n->at_door & 1u << turns[i].thread))
			continue;
		n->stalled_us[i] = *timer < n->stalled_us[i] ? *timer : n->stalled_us[i];
		*timer = NEVER;
	}
}

/* One thing after the other, however late: a probe asks others before it fails, and what is said next tells of that. Else
 * the suspicion would be heard no sooner than the death. */
static void go_on(struct world *w, uint32_t i)
{
	struct node *n = &w->node[i];
	bool probed = n->stalled_us[0] != NEVER;

	for (uint32_t k = 0; k < PROBES_MAX; k++) {
		struct probe *p = &n->swim->probes[k];

		if (p->seq != 0 && p->indirect_us != NEVER && p->deadline_us <= w->now_us)
			p->deadline_us = w->now_us + 1;
	}
	for (uint32_t k = 0; k < 3; k++) {
		if (n->stalled_us[k] != NEVER)
			arm_timer(n->swim, turns[k].timer,
				  k > 0 && probed ? w->now_us + 2 : n->stalled_us[k]);
		n->stalled_us[k] = NEVER;
	}
	n->at_door = 0;
	enum err err = heap_set(&w->due, i, swim_deadline_us(n->swim));
	must(err == OK);
}

static void carry_all(struct world *w, uint32_t i)
{
	for (size_t k = 0; k < outbox_count(w->out); k++)
		carry(w, i, outbox_at(w->out, k));
	outbox_clear(w->out);
	stall(w, &w->node[i]);
	enum err err = heap_set(&w->due, i, swim_deadline_us(w->node[i].swim));
	must(err == OK);
}

static void tell(struct world *w, uint32_t i, struct event *e)
{
	e->now_us = w->now_us;
	e->wall_us = w->now_us + i % CLOCK_SKEW_MS * UINT64_C(1000);
	w->turn = whose_turn(w, w->node[i].swim, e);
	swim_step(w->node[i].swim, e, w->out);
	carry_all(w, i);
}

enum err world_hail(struct world *w, uint32_t i, struct user_event *n)
{
	enum err err = swim_send_user_event(w->node[i].swim, n, w->now_us, w->out);

	carry_all(w, i);
	return err;
}

/* --- time --- */

static bool is_message(const struct parcel *p)
{
	return p->event.kind == EVENT_DATAGRAM || p->event.kind == EVENT_FRAME;
}

static void arrive(struct world *w, struct parcel *p)
{
	struct node *n = &w->node[p->to];

	if (n->swim != NULL && is_message(p)) {
		bool stream = p->event.kind == EVENT_FRAME;

		if (n->blocked) {
			hold(stream ? &n->streams : &n->in, p);
			return;
		}
		if (!stream && !p->waited && n->in_free_us > w->now_us) { /* others are before it */
			p->waited = true;
			parcel_put(w, p, n->in_free_us);
			n->in_free_us += WORK_US;
			return;
		}
	}
	if (n->swim != NULL)
		tell(w, p->to, &p->event);
	free(p);
}

void world_run(struct world *w, uint64_t until_us)
{
	for (;;) {
		uint64_t wake_us = heap_deadline_us(&w->due);
		uint32_t who;

		if (w->parcels > 0 && w->heap[0]->at_us <= wake_us &&
		    w->heap[0]->at_us < until_us) {
			struct parcel *p = parcel_take(w);

			w->now_us = p->at_us > w->now_us ? p->at_us : w->now_us;
			arrive(w, p);
		} else if (wake_us < until_us) {
			w->now_us = wake_us > w->now_us ? wake_us : w->now_us;
			bool due = heap_pop_due(&w->due, w->now_us, &who);
			must(due);
			tell(w, who, &(struct event){.kind = EVENT_WAKE});
		} else {
			break;
		}
	}
	w->now_us = until_us;
}

/* --- acts --- */

struct world *world_open(uint32_t count, const struct swim_config *config, uint64_t seed)
{
	struct world *w = calloc(1, sizeof(*w));

	must(w != NULL);
	w->count = count;
	w->config = *config;
	w->cards = node_info_cache_open();
	w->config.info_cache = w->cards;
	w->config.cluster = BYTES("test");
	w->node = calloc(count, sizeof(*w->node));
	w->size_logged = calloc(count + 1, sizeof(*w->size_logged));
	must(w->node != NULL && w->size_logged != NULL);
	w->out = outbox_open();
	heap_init(&w->due, count);
	rng_init(&w->rng, seed);
	w->now_us = 1000 * SECOND;
	return w;
}

static void drop_all(struct held *h)
{
	while (h->first != NULL)
		free(let_go(h));
}

void world_close(struct world *w)
{
	for (uint32_t i = 0; i < w->count; i++) {
		swim_close(w->node[i].swim);
		drop_all(&w->node[i].in);
		drop_all(&w->node[i].out);
		drop_all(&w->node[i].streams);
	}
	for (uint32_t i = 0; i < w->parcels; i++)
		free(w->heap[i]);
	node_info_cache_close(w->cards);
	outbox_close(w->out);
	heap_fini(&w->due);
	free(w->heap);
	free(w->death);
	free(w->size_logged);
	free(w->node);
	free(w);
}

void world_start(struct world *w, uint32_t i)
{
	struct swim_config config = w->config;
	struct node_info facts = {.id = w->config.identity[i].id,
				  .boot = 1,
				  .addr = world_addr(i),
				  .roles = ROLE_WORKER,
				  .zone = "zone-a",
				  .version = WITAN_VERSION};

	must(w->node[i].swim == NULL);
	memcpy(facts.public_key, w->config.identity[i].public_key, sizeof(facts.public_key));
	snprintf(facts.name, sizeof(facts.name), "n%u", (unsigned)i);
	config.identity = &w->config.identity[i];
	config.info = &facts;
	config.seed = rng_next(&w->rng);
	w->node[i].swim = swim_open(&config, BYTES(""), w->now_us);
	w->node[i].stalled_us[0] = w->node[i].stalled_us[1] = w->node[i].stalled_us[2] = NEVER;
	tell(w, i, &(struct event){.kind = EVENT_WAKE});
}

void world_join(struct world *w, uint32_t i, uint32_t with)
{
	struct event e = {.kind = EVENT_NOTIFICATION};

	e.notification.kind = NOTIFY_CANDIDATE;
	e.notification.candidate.view = w->config.view;
	e.notification.candidate.addr = world_addr(with);
	tell(w, i, &e);
}

void world_kill(struct world *w, uint32_t i, bool host)
{
	swim_close(w->node[i].swim);
	w->node[i].swim = NULL;
	w->node[i].host_dead = host;
	heap_remove(&w->due, i);
}

void world_block(struct world *w, uint32_t i)
{
	w->node[i].blocked = true;
}

void world_release(struct world *w, uint32_t i, uint64_t until_us)
{
	struct node *n = &w->node[i];
	uint64_t at_us = w->now_us + 3; /* after what go_on() has to order */

	n->blocked = false;
	while (n->out.first != NULL)
		parcel_put(w, let_go(&n->out), w->now_us + delay(w));
	while (n->streams.first != NULL)
		parcel_put(w, let_go(&n->streams), at_us);
	for (; n->in.first != NULL && at_us < until_us; at_us += WORK_US) {
		struct parcel *p = let_go(&n->in);

		p->waited = true;
		parcel_put(w, p, at_us);
	}
	n->in_free_us = at_us;
	go_on(w, i);
}

void world_reseed(struct world *w, uint64_t seed)
{
	rng_init(&w->rng, seed);
	for (uint32_t i = 0; i < w->count; i++) {
		struct swim *s = w->node[i].swim;

		if (s == NULL)
			continue;
		rng_init(&s->rng, rng_next(&w->rng));
		s->members.probe_cursor = s->members.live.count;
	}
}

struct world *world_grown(uint32_t count, const struct swim_config *config, uint64_t seed,
			  uint64_t peace_us)
{
	struct world *w = world_open(count, config, seed);

	for (uint32_t i = 0; i < count; i++) {
		world_start(w, i);
		if (i > 0)
			world_join(w, i, (uint32_t)rng_below(&w->rng, i < 3 ? i : 3));
		world_run(w, w->now_us + SECOND / count); /* probes are spread over the period */
	}
	world_run(w, w->now_us + peace_us);
	return w;
}

static void *copy_of(const void *from, size_t len)
{
	void *copy = malloc(len);

	must(copy != NULL);
	return memcpy(copy, from, len);
}

/* `all` becomes the view of node `i`, whose slot is `i`; whom it probes first its own dice will say. */
static void know_all(struct world *w, uint32_t i, const struct member_table *all)
{
	struct swim *s = w->node[i].swim;
	struct member_table *t = &s->members;

	member_table_fini(t, w->cards);
	*t = *all;
	t->entries = copy_of(all->entries, all->capacity * sizeof(*all->entries));
	t->live.slots = copy_of(all->live.slots, all->live.capacity * sizeof(*all->live.slots));
	t->by_id.cells = copy_of(all->by_id.cells, all->by_id.capacity * sizeof(*all->by_id.cells));
	for (uint32_t k = 0; k < t->slot_count; k++)
		t->entries[k].info->refs++;

	uint32_t last = t->live.slots[--t->live.count], gap = t->entries[i].list_index;
	t->live.slots[gap] = last;
	t->entries[last].list_index = gap;
	t->entries[i].list_index = SLOT_NONE;
	t->probe_cursor = t->live.count;
	s->self_slot = i;
	arm_timer(s, TIMER_PROBE, w->now_us + rng_below(&w->rng, s->probe_interval_ms * 1000));
	enum err err = heap_set(&w->due, i, swim_deadline_us(s));
	must(err == OK);
}

void world_acquaint(struct world *w, uint32_t count)
{
	struct member_table all;

	member_table_init(&all);
	for (uint32_t i = 0; i < count; i++) {
		const struct cached_node_info *card = swim_self(w->node[i].swim)->info;
		uint32_t slot = member_table_add(
			&all, node_info_cache_acquire(w->cards, card->id, card->digest), 0, false,
			&w->rng, w->now_us);
		must(slot == i);
	}
	for (uint32_t i = 0; i < count; i++)
		know_all(w, i, &all);
	member_table_fini(&all, w->cards);
}

/* --- what can be seen --- */

/* Everybody's view holds itself: when all hold the same, and no more than live, they hold the living. */
bool world_agrees(const struct world *w)
{
	const struct swim *first = NULL;
	uint32_t living = 0;

	for (uint32_t i = 0; i < w->count; i++)
		living += w->node[i].swim != NULL;
	for (uint32_t i = 0; i < w->count; i++) {
		const struct swim *s = w->node[i].swim;

		if (s == NULL)
			continue;
		first = first == NULL ? s : first;
		if (swim_size(s) != living || s->members.digest != first->members.digest ||
		    s->members.suspect_count > 0)
			return false;
	}
	return true;
}
