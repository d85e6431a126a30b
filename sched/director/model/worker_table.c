#include "sched/director/model/worker_table.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/limits.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "sched/director/model/worker_group.h"

#define LEASE_GRACE_US 200000u

void crew_init(struct crew *r, const uint8_t fingerprint[16])
{
	*r = (struct crew){0};
	memcpy(r->fingerprint, fingerprint, sizeof(r->fingerprint));
	groups_init(r);
}

void crew_fini(struct crew *r)
{
	groups_fini(r);
	for (uint32_t i = 0; i < r->count; i++) {
		free(r->hand[i]->homing);
		free(r->hand[i]->labels);
		free(r->hand[i]->differs);
		free(r->hand[i]->self_test);
		free(r->hand[i]->lacks);
		free(r->hand[i]);
	}
	free(r->hand);
	*r = (struct crew){0};
}

/* Index of the first hand whose id is not below `id`. */
static uint32_t search(const struct crew *r, struct id id)
{
	uint32_t low = 0, high = r->count;

	while (low < high) {
		uint32_t middle = low + (high - low) / 2;

		if (id_cmp(r->hand[middle]->id, id) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	must(low <= r->count);
	return low;
}

struct hand *crew_find(const struct crew *r, struct id id)
{
	uint32_t at = search(r, id);

	return at < r->count && id_same(r->hand[at]->id, id) ? r->hand[at] : NULL;
}

/* Of who is gone the name is still spoken of; as long as there is room. */
static void make_room(struct crew *r)
{
	for (uint32_t i = r->count; r->count == CREW_MAX && i-- > 0;)
		crew_forget(r, r->hand[i]);
}

struct hand *crew_add(struct crew *r, struct id id)
{
	uint32_t at = search(r, id);
	struct hand *h;

	must(!id_is_none(id));
	if (at < r->count && id_same(r->hand[at]->id, id))
		return r->hand[at];
	make_room(r);
	if (r->count == CREW_MAX)
		return NULL;
	at = search(r, id);
	if (r->count == r->room) {
		r->room = r->room ? r->room * 2 : 16;
		r->hand = realloc(r->hand, r->room * sizeof(*r->hand));
		must(r->hand);
	}
	h = calloc(1, sizeof(*h));
	must(h);
	h->id = id;
	memmove(&r->hand[at + 1], &r->hand[at], (r->count - at) * sizeof(struct hand *));
	r->hand[at] = h;
	r->count++;
	r->version++;
	return h;
}

static bool is_known(const struct hand *h)
{
	bool there = h->has_facts && (h->member == MEMBER_ALIVE || h->member == MEMBER_SUSPECT);

	return h->registered || h->attached || h->linked || h->used > 0 || h->changing > 0 ||
	       h->in_line || h->in_homes || there;
}

void crew_forget(struct crew *r, struct hand *h)
{
	uint32_t at = search(r, h->id);

	must(r->hand[at] == h);
	if (is_known(h))
		return;
	r->count--;
	memmove(&r->hand[at], &r->hand[at + 1], (r->count - at) * sizeof(struct hand *));
	r->version++;
	free(h->homing);
	free(h->labels);
	free(h->differs);
	free(h->self_test);
	free(h->lacks);
	free(h);
}

uint32_t crew_named(const struct crew *r, const char *text, bool (*counts)(const struct hand *),
		    struct hand **out)
{
	uint32_t count = 0;

	must(text[0] != '\0');
	for (int by_id = 0; by_id < 2 && count == 0; by_id++)
		for (uint32_t i = 0; i < r->count; i++) {
			struct hand *h = r->hand[i];
			bool is = by_id ? strncmp(id_text(h->id).s, text, strlen(text)) == 0
					: strcmp(h->name, text) == 0;

			if (is && (!counts || counts(h)) && count++ == 0)
				*out = h;
		}
	return count;
}

uint32_t crew_after(const struct crew *r, struct id after)
{
	uint32_t at = search(r, after);

	return at < r->count && id_same(r->hand[at]->id, after) ? at + 1 : at;
}

/* --- the line of those who ask for a lease --- */

static void line_leave(struct crew *r, struct hand *h)
{
	must(h->in_line);
	*(h->line_before ? &h->line_before->line_after : &r->line_first) = h->line_after;
	*(h->line_after ? &h->line_after->line_before : &r->line_last) = h->line_before;
	h->line_before = h->line_after = NULL;
	h->in_line = false;
}

void crew_ask(struct crew *r, struct hand *h, uint64_t asked_us)
{
	if (h->in_line)
		line_leave(r, h);
	h->asks = true;
	h->asked_us = asked_us;
	h->ask_fence = 0;
	h->in_line = true;
	h->line_before = r->line_last;
	*(r->line_last ? &r->line_last->line_after : &r->line_first) = h;
	r->line_last = h;
}

void crew_fence(struct crew *r, uint64_t token)
{
	must(token != 0);
	for (struct hand *h = r->line_last; h && h->ask_fence == 0; h = h->line_before)
		h->ask_fence = token;
}

/* Who stopped asking, or waited for a fence that never ended, leaves the line: he asks again. */
struct hand *crew_fenced(struct crew *r, uint64_t token)
{
	struct hand *h;

	while ((h = r->line_first) && h->ask_fence != 0 && h->ask_fence <= token) {
		bool his = h->asks && h->ask_fence == token;

		line_leave(r, h);
		h->asks = false;
		if (his)
			return h;
	}
	return NULL;
}

bool crew_knows(const struct crew *r, uint32_t level, bool all)
{
	for (uint32_t i = 0; i < r->count; i++) {
		const struct hand *h = r->hand[i];
		bool comes =
			!h->attached && h->has_facts && h->is_worker && h->member == MEMBER_ALIVE;

		if ((h->attached && h->level < level) || (all && comes))
			return false;
	}
	return true;
}

struct queue *crew_queue(struct crew *r, struct hand *h)
{
	if (!h->in_homes) {
		h->homes_next = r->homes;
		r->homes = h;
		h->in_homes = true;
	}
	if (!h->homing) {
		h->homing = malloc(sizeof(*h->homing));
		must(h->homing);
		queue_init(h->homing);
	}
	return h->homing;
}

struct place_in_queue *hand_awaited(const struct hand *h)
{
	return h->homing ? queue_first(h->homing) : NULL;
}

static bool is_as_told(const struct hand *h, const struct facts *facts)
{
	return h->has_facts && h->is_scheduler == ((facts->roles & ROLE_SCHEDULER) != 0) &&
	       strcmp(h->name, facts->name) == 0 && strcmp(h->zone, facts->zone) == 0 &&
	       strcmp(h->labels ? h->labels : "", facts->labels) == 0;
}

bool hand_member(struct hand *h, enum member_state state, const struct facts *facts)
{
	bool changed = !is_as_told(h, facts);

	must(id_same(h->id, facts->id));
	h->member = state;
	h->has_facts = true;
	h->life = facts->boot;
	h->is_worker = (facts->roles & ROLE_WORKER) != 0;
	h->is_scheduler = (facts->roles & ROLE_SCHEDULER) != 0;
	h->addr = facts->addr;
	snprintf(h->name, sizeof(h->name), "%s", facts->name);
	snprintf(h->version, sizeof(h->version), "%s", facts->version);
	memcpy(h->fingerprint, facts->fingerprint, sizeof(h->fingerprint));
	if (!changed)
		return false;
	memcpy(h->zone, facts->zone, sizeof(h->zone));
	free(h->labels);
	h->labels = facts->labels[0] ? strdup(facts->labels) : NULL;
	must(h->labels || !facts->labels[0]);
	return true;
}

void crew_differs(struct crew *r, struct hand *h, const char *why)
{
	free(h->differs);
	h->differs = why[0] ? strdup(why) : NULL;
	must(h->differs || !why[0]);
	if (why[0])
		snprintf(r->incompatible, sizeof(r->incompatible), "incompatible (%s)", why);
}

void hand_attach(struct hand *h, const struct attach *a, const struct peer *peer, uint64_t now_us)
{
	must(id_same(h->id, a->node));
	must(a->slots <= SLOTS_MAX);
	h->attached = true;
	h->accepted = false;
	h->linked = peer->link != 0;
	h->peer = *peer;
	h->boot = a->boot;
	h->serial = a->serial;
	h->slots = a->slots;
	h->holds = a->count > 0;
	h->tells = a->same[0] != '\0';
	h->can_hold = a->can_hold;
	h->unhealthy = a->self_test.result == SELF_TEST_FAILED;
	free(h->self_test);
	h->self_test = h->unhealthy || a->self_test.result == SELF_TEST_DEGRADED
			       ? strdup(a->self_test.detail)
			       : NULL;
	h->had_room = 0; /* it may be free for others now */
	h->brief = 0;
	h->level = a->level;
	h->heard_us = now_us;
	h->lease_from_us = now_us;
	h->asks = false;
	hand_rested(h);
	h->restarts = false;
	h->untold = false;
	h->again = false;
	h->doubted = false;
}

void hand_detach(struct hand *h)
{
	h->attached = false;
	h->accepted = false;
	h->asks = false;
	h->again = false;
}

bool hand_is_sure(const struct hand *h)
{
	return h->accepted && !h->again && !h->doubted;
}

enum hand_state hand_state(const struct crew *r, const struct hand *h)
{
	static const uint8_t none[16];

	if (!h->attached || !h->registered)
		return HAND_DISCONNECTED;
	if (h->differs)
		return HAND_INCOMPATIBLE;
	if (!h->tells && h->has_facts && memcmp(r->fingerprint, none, sizeof(none)) != 0 &&
	    memcmp(r->fingerprint, h->fingerprint, sizeof(none)) != 0)
		return HAND_INCOMPATIBLE;
	if (h->level < r->level)
		return HAND_INCOMPATIBLE;
	if (h->unhealthy && !h->duty.drains)
		return HAND_UNHEALTHY;
	return h->slots == 0 || h->duty.drains ? HAND_DRAINING : HAND_CONNECTED;
}

bool hand_is_drained(const struct hand *h)
{
	return h->duty.drains && h->used == 0 && !hand_awaited(h);
}

const char *hand_why(const struct crew *r, const struct hand *h, char out[HAND_WHY_MAX])
{
	enum hand_state state = hand_state(r, h);

	out[0] = '\0';
	if (state == HAND_INCOMPATIBLE)
		snprintf(out, HAND_WHY_MAX, "%s",
			 h->differs ? h->differs
				    : "its program is older than the others': upgrade it");
	else if (h->duty.drains && !hand_is_drained(h) && h->duty.until_us)
		snprintf(out, HAND_WHY_MAX, "drains until %s", text_time(h->duty.until_us).s);
	else if (state == HAND_DISCONNECTED && h->restarts)
		snprintf(out, HAND_WHY_MAX, "its agent is being started again");
	else if (state == HAND_DISCONNECTED && h->used > 0)
		snprintf(out, HAND_WHY_MAX, "its jobs are unknown until it is back");
	else if (state == HAND_CONNECTED && h->has_facts && h->member != MEMBER_ALIVE)
		snprintf(out, HAND_WHY_MAX, "it does not answer: no new jobs until it does");
	else if (h->lacks)
		snprintf(out, HAND_WHY_MAX, "%s", h->lacks);
	else if (state != HAND_DISCONNECTED && h->self_test)
		snprintf(out, HAND_WHY_MAX, "%s", h->self_test);
	return out;
}

const char *hand_state_name(enum hand_state state)
{
	static const char *const name[] = {
		[HAND_DISCONNECTED] = "disconnected", [HAND_CONNECTED] = "connected",
		[HAND_INCOMPATIBLE] = "incompatible", [HAND_UNHEALTHY] = "unhealthy",
		[HAND_DRAINING] = "draining",
	};

	must(state <= HAND_DRAINING);
	return name[state];
}

bool hand_counts(const struct hand *h)
{
	bool decided =
		h->duty.disabled || h->duty.drains; /* a person must see that, to take it back */

	return (h->registered || h->attached) &&
	       (!h->is_scheduler || h->slots > 0 || h->used > 0 || h->unhealthy || decided);
}

static bool is_ready(const struct hand *h)
{
	return hand_is_sure(h) && !h->rests && !h->restarts && !h->changing &&
	       (!h->has_facts || h->member == MEMBER_ALIVE);
}

bool hand_takes_new(const struct crew *r, const struct hand *h)
{
	return hand_state(r, h) == HAND_CONNECTED && !h->duty.disabled && is_ready(h);
}

bool hand_is_free(const struct crew *r, const struct hand *h)
{
	return h->used < h->slots && hand_takes_new(r, h);
}

bool hand_takes_behind(const struct crew *r, const struct hand *h)
{
	uint32_t most = h->slots < BEHIND_MAX ? h->slots : BEHIND_MAX;

	return h->brief >= h->slots && h->used < h->slots + most && hand_takes_new(r, h);
}

/* Whoever drains, or is disabled, gets nothing new: but what has begun there ends there. */
bool hand_may_go_on(const struct crew *r, const struct hand *h)
{
	enum hand_state state = hand_state(r, h);

	if (hand_is_free(r, h))
		return true;
	if (!is_ready(h))
		return false;
	if (state == HAND_INCOMPATIBLE) /* of other settings, not of an older program */
		return h->differs && h->level >= r->level && h->used < h->slots;
	return (state == HAND_DRAINING && h->used == 0) ||
	       (state == HAND_CONNECTED && h->duty.disabled && h->used < h->slots);
}

const char *hand_bar(const struct crew *r, const struct hand *h)
{
	static const char full[] = "full", refused[] = "resting after a refusal",
			  silent[] = "not heard of", disabled[] = "disabled",
			  restarts[] = "being started again";
	enum hand_state state = hand_state(r, h);

	if (hand_is_free(r, h))
		return NULL;
	if (state == HAND_INCOMPATIBLE && h->differs)
		return r->incompatible;
	if (state != HAND_CONNECTED)
		return hand_state_name(state);
	if (h->duty.disabled)
		return disabled;
	if (h->used >= h->slots)
		return full;
	if (h->restarts)
		return restarts;
	if (h->lacks)
		return h->lacks;
	return h->rests ? refused : silent;
}

void hand_rest(struct hand *h, const char *lacks, uint64_t now_us)
{
	uint32_t rest_ms = DIRECTOR_RETRY_MS;
	char text[HAND_WHY_MAX];

	if (h->rests)
		return; /* what was on its way to it */
	if (lacks[0]) {
		rest_ms = h->rest_ms ? 2 * h->rest_ms : rest_ms;
		h->rest_ms = rest_ms < REST_MAX_MS ? rest_ms : REST_MAX_MS;
		rest_ms = h->rest_ms;
		snprintf(text, sizeof(text), "resting (%s)", lacks);
		h->lacks = strdup(text);
		must(h->lacks);
	}
	h->rests = true;
	h->rest_us = now_us + rest_ms * UINT64_C(1000);
}

void hand_rested(struct hand *h)
{
	h->rests = false;
	free(h->lacks);
	h->lacks = NULL;
}

uint32_t hand_load(const struct hand *h)
{
	uint32_t load = h->slots ? h->used * 1000 / h->slots : 1000;

	load = load > h->load ? load : h->load;
	return load < 1000 ? load : 1000;
}

const char *hand_name(const struct hand *h, char out[NAME_MAX_LEN + 1])
{
	if (h->name[0])
		snprintf(out, NAME_MAX_LEN + 1, "%s", h->name);
	else
		snprintf(out, NAME_MAX_LEN + 1, "%s", id_text(h->id).s);
	return out;
}

uint64_t hand_silent_us(const struct hand *h, uint32_t lease_ms)
{
	must(lease_ms > 0);
	return h->heard_us + (uint64_t)lease_ms * 1000 / 2;
}

uint64_t hand_lease_over_us(const struct hand *h, uint32_t lease_ms)
{
	uint64_t over_us = h->lease_from_us + (uint64_t)lease_ms * 1100 + LEASE_GRACE_US;

	must(lease_ms > 0);
	return over_us > h->grace_us ? over_us : h->grace_us;
}

void hand_grace(struct hand *h, uint64_t now_us)
{
	uint64_t over_us = now_us + (uint64_t)h->duty.grace_ms * 1100 + LEASE_GRACE_US;

	if (h->duty.grace_ms > 0 && over_us > h->grace_us)
		h->grace_us = over_us;
}

void hand_lease(struct hand *h, uint64_t now_us)
{
	must(now_us >= h->lease_from_us);
	h->lease_from_us = now_us;
}
