#include "net/rpc/router.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/limits.h"
#include "core/base/must.h"

#define AWAY_MAX 16u               /* the oldest makes room */
#define LAST_US  UINT64_C(1000000) /* for the last words of a director that was replaced */
#define AWAY_US  UINT64_C(10000000)

static const char NO_DIRECTOR[] = "no director now";

/* A call passed on and not yet answered. */
struct forward {
	uint64_t request; /* ours; 0: free */
	struct peer to;
	struct peer from;
	enum purpose purpose; /* of the caller's stream */
	uint64_t caller;      /* the caller's request number */
	uint64_t deadline_us;
	bool directs;    /* it was asked as the director */
	bool replaced;   /* and another is it now */
	const char *why; /* of the map: when nobody on that way knows better */
};

/* A node that a stream did not reach. */
struct away {
	struct id node; /* none: free */
	uint64_t until_us;
};

struct api {
	struct forward *forward;
	uint32_t room;
	uint32_t live;
	uint64_t next;
	struct away away[AWAY_MAX];
};

struct api *api_open(uint64_t boot)
{
	struct api *a = calloc(1, sizeof(*a));

	must(a);
	a->next = (boot << 32) + 1;
	return a;
}

void api_close(struct api *a)
{
	if (!a)
		return;
	free(a->forward);
	free(a);
}

enum err api_read(const struct event *e, struct call *call)
{
	must(e->kind == EVENT_FRAME);
	must(e->frame.type == FRAME_CALL);

	enum err err = call_get(e->frame.body, call);
	if (err)
		return err;
	/* What a local program says of itself counts nothing: the kernel names it. */
	if (e->frame.purpose == PURPOSE_LOCAL)
		call->uid = e->frame.uid;
	return OK;
}

static void answer(const struct peer *to, enum purpose purpose, uint64_t request, uint8_t code,
		   struct bytes body, const char *why, struct outbox *outbox)
{
	struct answer a = {.code = code, .body = body, .why = bytes_str(why ? why : "")};
	struct buffer b;

	must(code != 0 || !why);
	buffer_init(&b, FRAME_MAX);
	if (answer_put(&a, &b) != OK) {
		a = (struct answer){.code = EXIT_OTHER, .why = BYTES("the answer is too large")};
		buffer_clear(&b);
		enum err err = answer_put(&a, &b);
		must(err == OK);
	}
	outbox_post(outbox, to, purpose, FRAME_ANSWER, request, buffer_bytes(&b));
	buffer_fini(&b);
}

void api_answer(const struct event *e, uint8_t code, struct bytes body, const char *why,
		struct outbox *outbox)
{
	must(e->kind == EVENT_FRAME);
	answer(&e->frame.peer, e->frame.purpose, e->frame.request, code, body, why, outbox);
}

static struct forward *forward_add(struct api *a)
{
	if (a->live == a->room) {
		if (a->room == FORWARDS_MAX)
			return NULL;
		uint32_t room = a->room ? a->room * 2 : 16;
		struct forward *more = realloc(a->forward, room * sizeof(*more));
		must(more);
		a->forward = more;
		a->room = room;
	}
	must(a->live < a->room);
	return &a->forward[a->live++];
}

static void forward_drop(struct api *a, struct forward *f)
{
	must(a->live > 0);
	*f = a->forward[--a->live];
}

static void pass_on(struct api *a, const struct event *e, const struct call *call,
		    const struct peer *to, const char *why, struct outbox *outbox)
{
	bool directs = call_place(call->verb) == AT_DIRECTOR;
	bool named = !directs && !id_is_none(call->node);

	if (call->hops >= CALL_HOPS_MAX) {
		api_answer(e, EXIT_NO_DIRECTOR, (struct bytes){0}, why ? why : NO_DIRECTOR, outbox);
		return;
	}
	struct forward *f = forward_add(a);
	if (!f) {
		api_answer(e, EXIT_NO_DIRECTOR, (struct bytes){0},
			   "too many calls are under way here", outbox);
		return;
	}
	*f = (struct forward){
		.request = a->next++,
		.to = *to,
		.from = e->frame.peer,
		.purpose = e->frame.purpose,
		.caller = e->frame.request,
		.deadline_us = e->now_us + FORWARD_MAX_MS * UINT64_C(1000),
		.directs = directs,
		.why = why,
	};

	struct call onward = *call;
	struct buffer b;

	onward.hops++;
	buffer_init(&b, FRAME_MAX);
	if (call_put(&onward, &b) != OK) {
		forward_drop(a, f);
		api_answer(e, EXIT_USAGE, (struct bytes){0}, "the request is too large", outbox);
	} else {
		outbox_post(outbox, to, named ? PURPOSE_BULK : PURPOSE_RPC, FRAME_CALL, f->request,
			    buffer_bytes(&b));
	}
	buffer_fini(&b);
}

/* To the node that the call names. */
static enum api_where to_named(struct api *a, const struct event *e, const struct call *call,
			       const struct api_map *map, struct outbox *outbox)
{
	if (id_is_none(map->named.id))
		api_answer(e, EXIT_NOBODY, (struct bytes){0}, "that node can not be reached",
			   outbox);
	else
		pass_on(a, e, call, &map->named, NULL, outbox);
	return API_DONE;
}

enum api_where api_route(struct api *a, const struct event *e, const struct call *call,
			 const struct api_map *map, struct outbox *outbox)
{
	const struct peer *to = NULL;
	bool ours = id_same(call->node, map->self);

	switch (call_place(call->verb)) {
	case AT_HERE:
		return API_HERE;
	case AT_SCHEDULER:
		if (!id_is_none(call->node) && !ours)
			return to_named(a, e, call, map, outbox);
		if (map->schedules)
			return API_HERE;
		to = &map->scheduler;
		break;
	case AT_DIRECTOR:
		if (map->directing)
			return API_DIRECTOR;
		to = id_is_none(map->director.id) ? &map->relay : &map->director;
		break;
	case AT_NODE:
		if (!ours)
			return to_named(a, e, call, map, outbox);
		if (call->verb != CALL_OUTPUT)
			return API_HERE;
		if (map->worker)
			return API_WORKER;
		api_answer(e, EXIT_NOBODY, (struct bytes){0}, "no jobs run on that node", outbox);
		return API_DONE;
	}
	if (!to) {
		api_answer(e, EXIT_USAGE, (struct bytes){0},
			   "unknown request: is the other side newer?", outbox);
		return API_DONE;
	}
	if (id_is_none(to->id) && to == &map->scheduler) {
		api_answer(e, EXIT_NO_DIRECTOR, (struct bytes){0}, "no scheduler can be reached",
			   outbox);
		return API_DONE;
	}
	if (id_is_none(to->id) || id_same(to->id, map->self)) {
		api_answer(e, EXIT_NO_DIRECTOR, (struct bytes){0},
			   map->why ? map->why : NO_DIRECTOR, outbox);
		return API_DONE;
	}
	pass_on(a, e, call, to, call_place(call->verb) == AT_DIRECTOR ? map->why : NULL, outbox);
	return API_DONE;
}

static bool found_nobody(struct bytes body)
{
	struct answer a;

	return answer_get(body, &a) == OK && a.code == EXIT_NO_DIRECTOR;
}

static void take_answer(struct api *a, const struct event *e, struct outbox *outbox)
{
	for (uint32_t i = 0; i < a->live; i++) {
		struct forward *f = &a->forward[i];
		/* The request number alone proves nothing: the answer must come from whom we asked. */
		if (f->request != e->frame.request || !id_same(f->to.id, e->frame.peer.id))
			continue;
		if (f->why && found_nobody(e->frame.body))
			answer(&f->from, f->purpose, f->caller, EXIT_NO_DIRECTOR, (struct bytes){0},
			       f->why, outbox);
		else
			outbox_post(outbox, &f->from, f->purpose, FRAME_ANSWER, f->caller,
				    e->frame.body);
		forward_drop(a, f);
		return;
	}
}

static bool is_peer(const struct peer *p, const struct event *link)
{
	const struct peer *gone = &link->link.peer;

	if (!id_is_none(gone->id))
		return id_same(p->id, gone->id);
	return addr_same(p->addr, gone->addr);
}

static void link_down(struct api *a, const struct event *e, struct outbox *outbox)
{
	for (uint32_t i = 0; i < a->live;) {
		struct forward *f = &a->forward[i];
		bool caller = e->link.peer.link && f->from.link == e->link.peer.link;

		if (caller) {
			forward_drop(a, f);
		} else if (e->link.purpose != PURPOSE_LOCAL && is_peer(&f->to, e)) {
			answer(&f->from, f->purpose, f->caller, EXIT_NO_DIRECTOR, (struct bytes){0},
			       f->why ? f->why : "the node that was asked can not be reached",
			       outbox);
			forward_drop(a, f);
		} else {
			i++;
		}
	}
}

void api_replaced(struct api *a, struct id node, uint64_t now_us)
{
	for (uint32_t i = 0; i < a->live; i++) {
		struct forward *f = &a->forward[i];

		if (!f->directs || f->replaced || !id_same(f->to.id, node))
			continue;
		f->replaced = true;
		if (f->deadline_us > now_us + LAST_US)
			f->deadline_us = now_us + LAST_US;
	}
}

/* --- whom no stream reaches --- */

static void note_link(struct api *a, const struct event *e)
{
	struct away *at = &a->away[0];

	if (e->link.purpose == PURPOSE_LOCAL || id_is_none(e->link.peer.id))
		return;
	for (uint32_t i = 0; i < AWAY_MAX && !id_same(at->node, e->link.peer.id); i++)
		if (id_same(a->away[i].node, e->link.peer.id) || a->away[i].until_us < at->until_us)
			at = &a->away[i];
	if (!e->link.up)
		*at = (struct away){.node = e->link.peer.id, .until_us = e->now_us + AWAY_US};
	else if (id_same(at->node, e->link.peer.id))
		*at = (struct away){0};
}

bool api_is_away(const struct api *a, struct id node, uint64_t now_us)
{
	for (uint32_t i = 0; i < AWAY_MAX; i++)
		if (id_same(a->away[i].node, node))
			return now_us < a->away[i].until_us;
	return false;
}

static void expire(struct api *a, uint64_t now_us, struct outbox *outbox)
{
	for (uint32_t i = 0; i < a->live;) {
		struct forward *f = &a->forward[i];
		if (f->deadline_us > now_us) {
			i++;
			continue;
		}
		answer(&f->from, f->purpose, f->caller,
		       f->replaced ? EXIT_NO_DIRECTOR : EXIT_TIMEOUT, (struct bytes){0},
		       f->replaced ? "another node directs now: ask again"
				   : "the node that was asked did not answer",
		       outbox);
		forward_drop(a, f);
	}
}

void api_step(struct api *a, const struct event *e, struct outbox *outbox)
{
	if (e->kind == EVENT_LINK)
		note_link(a, e);
	if (e->kind == EVENT_FRAME && e->frame.type == FRAME_ANSWER)
		take_answer(a, e, outbox);
	else if (e->kind == EVENT_LINK && !e->link.up)
		link_down(a, e, outbox);
	else if (e->kind == EVENT_WAKE)
		expire(a, e->now_us, outbox);
}

uint64_t api_deadline_us(const struct api *a)
{
	uint64_t first = UINT64_MAX;

	for (uint32_t i = 0; i < a->live; i++)
		if (a->forward[i].deadline_us < first)
			first = a->forward[i].deadline_us;
	return first;
}
