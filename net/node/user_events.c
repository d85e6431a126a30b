#include "net/node/user_events.h"

#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "core/base/text.h"
#include "core/config/selector.h"
#include "gossip/swim.h"
#include "net/node/internal.h"
#include "sched/worker/worker.h"

void herald_fini(struct herald *h)
{
	queries_fini(&h->queries);
	handlers_fini(&h->handlers);
}

/* --- answers --- */

static void respond(struct node *n, const struct notice *to, uint8_t code, const char *text,
		    bool cut, struct outbox *outbox)
{
	const struct response r = {.asker = to->origin,
				   .boot = to->boot,
				   .time = to->time,
				   .code = code,
				   .cut = cut,
				   .text = bytes_str(text)};

	node_carry(n, OWNER_HERALD);
	swim_respond(n->view[VIEW_ALL], &r, to->wait_ms, n->now_us, outbox);
	node_carry(n, OWNER_ALL);
}

static void ping(struct node *n, const struct notice *to, struct outbox *outbox)
{
	respond(n, to, 0, "", false, outbox);
}

static void version(struct node *n, const struct notice *to, struct outbox *outbox)
{
	char text[96];

	snprintf(text, sizeof(text), "version=%s up_s=%llu", n->facts.version,
		 (unsigned long long)((n->now_us - n->life.began_us) / 1000000));
	respond(n, to, 0, text, false, outbox);
}

/* Where they differ, nodes do not see the same cluster. */
static void view(struct node *n, const struct notice *to, struct outbox *outbox)
{
	struct epoch epoch;
	const struct facts *who = swim_facts(n->view[VIEW_ALL], here_director(n, &epoch));
	char text[256];

	snprintf(text, sizeof(text), "members=%u ver=%llu director=%s epoch=%llu",
		 (unsigned)swim_size(n->view[VIEW_ALL]),
		 (unsigned long long)swim_version(n->view[VIEW_ALL]), who ? who->name : "none",
		 (unsigned long long)epoch.term);
	respond(n, to, 0, text, false, outbox);
}

static void load(struct node *n, const struct notice *to, struct outbox *outbox)
{
	struct herald *h = &n->herald;

	if (h->loads == LOADS_MAX) {
		respond(n, to, EXIT_OTHER, "too many ask for the load", false, outbox);
		return;
	}
	if (h->loads == 0)
		outbox_read(outbox, "/proc/loadavg", 0, 64, 1);
	h->load[h->loads++] = *to;
}

static void load_came(struct node *n, const struct event *e, struct outbox *outbox)
{
	struct herald *h = &n->herald;
	char now[64 + 1], text[160];
	double one = 0, five = 0, fifteen = 0;

	snprintf(now, sizeof(now), "%.*s", (int)e->read.body.len, (const char *)e->read.body.at);
	bool known = e->read.err == OK && sscanf(now, "%lf %lf %lf", &one, &five, &fifteen) == 3;
	snprintf(text, sizeof(text), "load=%.2f,%.2f,%.2f slots=%u running=%u", one, five, fifteen,
		 n->worker ? node_slots(n->config) : 0, n->worker ? worker_running(n->worker) : 0);
	for (uint32_t i = 0; i < h->loads; i++)
		respond(n, &h->load[i], known ? 0 : EXIT_OTHER,
			known ? text : "/proc/loadavg can not be read", false, outbox);
	h->loads = 0;
}

static const struct known {
	const char *name;
	void (*answer)(struct node *n, const struct notice *to, struct outbox *outbox);
} known[] = {{"ping", ping}, {"version", version}, {"load", load}, {"view", view}};

/* --- what is heard --- */

static const struct known *find(struct bytes name)
{
	for (size_t i = 0; i < sizeof(known) / sizeof(*known); i++)
		if (bytes_same(name, bytes_str(known[i].name)))
			return &known[i];
	return NULL;
}

/* Its texts as they may stand in a line. */
static void note_event(struct node *n, const struct event *e, const char *from,
		       struct outbox *outbox)
{
	const struct notice *it = &e->tell.notice;
	char name[NAME_MAX_LEN + 1], text[NOTICE_MAX + 1], line[1024], fields[1024];

	snprintf(name, sizeof(name), "%.*s", (int)it->name.len, (const char *)it->name.at);
	snprintf(text, sizeof(text), "%.*s", (int)it->text.len, (const char *)it->text.at);
	text_clean(text, false);
	snprintf(line, sizeof(line), "event heard: name=%s from=%s uid=%u text=\"%s\"", name, from,
		 it->uid, text);
	snprintf(fields, sizeof(fields),
		 "WITAN_EVENT=%s\nWITAN_FROM=%s\nWITAN_FROM_ID=%s\nWITAN_FROM_UID=%u\n"
		 "WITAN_TIME=%llu\nWITAN_TEXT=%s\n",
		 name, from, id_text(it->origin).s, it->uid, (unsigned long long)it->time, text);
	outbox_log_entry(outbox, LOG_LEVEL_INFO, fields, line);
	chronicle_note(&n->chronicle, e, "event", swim_facts(n->view[VIEW_ALL], it->origin),
		       "%s%s%s", name, text[0] ? " " : "", text);
}

static void handle(struct node *n, const struct notice *it, const char *from, struct outbox *outbox)
{
	struct handlers *h = &n->herald.handlers;

	if (handlers_add(h, it, from, n->now_us)) {
		handlers_turn(h, n->config->event_handler, n->facts.name, n->now_us, outbox);
		return;
	}
	outbox_log(outbox, LOG_LEVEL_WARN,
		   "event_handler not run, too many wait for it: name=%.*s from=%s",
		   (int)it->name.len, (const char *)it->name.at, from);
	if (notice_is_query(it))
		respond(n, it, EXIT_RUN_FAILED, "event_handler: too many wait for it", false,
			outbox);
}

static void hear(struct node *n, const struct event *e, struct outbox *outbox)
{
	const struct notice *it = &e->tell.notice;
	const struct facts *who = swim_facts(n->view[VIEW_ALL], it->origin);
	const struct bearer us = bearer_of(&n->facts);
	const struct known *ours = notice_is_query(it) ? find(it->name) : NULL;
	char from[ID_TEXT_LEN + NAME_MAX_LEN];

	if (!bearer_holds_all(&us, it->on))
		return;
	snprintf(from, sizeof(from), "%s", who ? who->name : id_text(it->origin).s);
	if (!notice_is_query(it))
		note_event(n, e, from, outbox);
	if (ours)
		ours->answer(n, it, outbox);
	else if (n->config->event_handler[0])
		handle(n, it, from, outbox);
	else if (notice_is_query(it))
		respond(n, it, EXIT_RUN_FAILED,
			"not known: ping, version, load and view are, and there is no "
			"event_handler",
			false, outbox);
}

static void handled(struct node *n, const struct event *e, struct outbox *outbox)
{
	struct handled h;

	if (!handlers_ended(&n->herald.handlers, e, &h))
		return;
	if (notice_is_query(&h.is.notice)) {
		respond(n, &h.is.notice, h.code, h.text, h.cut, outbox);
	} else if (h.code != 0) {
		text_clean(h.text, false);
		outbox_log(outbox, LOG_LEVEL_WARN,
			   "event_handler failed: name=%.*s from=%s code=%u why=\"%s\"",
			   (int)h.is.notice.name.len, (const char *)h.is.notice.name.at, h.is.from,
			   h.code, h.text);
	}
	handled_fini(&h);
	handlers_turn(&n->herald.handlers, n->config->event_handler, n->facts.name, n->now_us,
		      outbox);
}

void herald_step(struct node *n, const struct event *e, struct outbox *outbox)
{
	if (e->kind == EVENT_TELL && e->tell.kind == TELL_NOTICE)
		hear(n, e, outbox);
	else if (e->kind == EVENT_TELL && e->tell.kind == TELL_RESPONSE)
		queries_response(&n->herald.queries, &e->tell.response, n->now_us, outbox);
	else if (e->kind == EVENT_FETCHED)
		handled(n, e, outbox);
	else if (e->kind == EVENT_READ)
		load_came(n, e, outbox);
	else if (e->kind == EVENT_LINK && !e->link.up)
		queries_gone(&n->herald.queries, e->link.peer.link);
	else if (e->kind == EVENT_WAKE)
		queries_turn(&n->herald.queries, n->now_us, outbox);
}

/* --- what is said --- */

struct asking {
	struct node *node;
	struct query *query;
	struct bytes on;
};

static void ask_one(void *with, const struct member *m)
{
	struct asking *a = with;
	const struct facts *f = swim_facts(a->node->view[VIEW_ALL], m->card->id);
	const struct bearer who = bearer_of(f);

	if (bearer_holds_all(&who, a->on))
		query_ask(a->query, f->id, f->name);
}

/* Whom it is for is known here as well as there: who is here and bears the labels is waited for. */
static void say_query(struct node *n, const struct event *e, struct notice *it,
		      struct outbox *outbox)
{
	struct queries *all = &n->herald.queries;
	struct query *q = queries_begin(all, e);
	const char *why = NULL;
	uint8_t code = EXIT_NO_DIRECTOR;

	if (q)
		swim_each(n->view[VIEW_ALL], ask_one, &(struct asking){n, q, it->on});
	if (!q) {
		why = "too many queries are under way here: try again in some seconds";
	} else if (q->count == 0) {
		code = EXIT_NOBODY;
		why = "no node matches: `witan members -o wide` shows their labels";
	} else if (swim_hail(n->view[VIEW_ALL], it, n->now_us, outbox) != OK) {
		why = "too many events and queries are under way: try again in some seconds";
	}
	if (!why) {
		query_said(q, it, n->now_us);
		return;
	}
	if (q)
		queries_take_back(all, q);
	api_answer(e, code, (struct bytes){0}, why, outbox);
}

void herald_call(struct node *n, const struct event *e, const struct call *call,
		 struct outbox *outbox)
{
	struct notice it = {.uid = call->uid};
	struct unpack u;

	unpack_init(&u, call->arguments);
	uint32_t count = unpack_array(&u, 4);
	it.name = unpack_text(&u, FRAME_MAX);
	it.on = unpack_text(&u, FRAME_MAX);
	it.text = unpack_text(&u, FRAME_MAX);
	it.wait_ms = unpack_u32(&u);
	unpack_rest(&u, count - 4);
	const char *wrong = unpack_err(&u) ? "the request could not be read" : notice_wrong(&it);
	if (e->frame.purpose != PURPOSE_LOCAL)
		api_answer(e, EXIT_DENIED, (struct bytes){0}, "only from that node itself", outbox);
	else if (wrong)
		api_answer(e, EXIT_USAGE, (struct bytes){0}, wrong, outbox);
	else if (notice_is_query(&it))
		say_query(n, e, &it, outbox);
	else if (swim_hail(n->view[VIEW_ALL], &it, n->now_us, outbox) == OK)
		api_answer(e, EXIT_GOOD, (struct bytes){0}, NULL, outbox);
	else
		api_answer(e, EXIT_NO_DIRECTOR, (struct bytes){0},
			   "too many events and queries are under way: try again in some seconds",
			   outbox);
}
