#include "net/node/event_handler.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"
#include "core/proto/fetch.h"
#include "core/proto/rpc.h"

#define SHARE 10u /* of a query's time so much is left for the answer's way */

static void drop(struct handlers *h, uint32_t i)
{
	must(i < h->count);
	h->running -= h->at[i].token != 0;
	h->count--;
	memmove(&h->at[i], &h->at[i + 1], (h->count - i) * sizeof(*h->at));
	if (h->count > 0)
		return;
	free(h->at);
	h->at = NULL;
}

void handlers_fini(struct handlers *h)
{
	for (uint32_t i = 0; i < h->count; i++)
		free(h->at[i].words);
	free(h->at);
	*h = (struct handlers){0};
}

void handled_fini(struct handled *h)
{
	free(h->is.words);
	h->is.words = NULL;
}

static struct bytes keep(char **at, struct bytes text)
{
	struct bytes kept = bytes_of(*at, text.len);

	if (text.len > 0)
		memcpy(*at, text.at, text.len);
	*at += text.len;
	return kept;
}

bool handlers_add(struct handlers *h, const struct notice *n, const char *from, uint64_t now_us)
{
	uint64_t most_ms = notice_is_query(n) ? n->wait_ms - n->wait_ms / SHARE : UINT32_MAX;

	if (h->count == HANDLERS_WAIT_MAX)
		return false;
	if (!h->at)
		h->at = calloc(HANDLERS_WAIT_MAX, sizeof(*h->at));
	must(h->at);
	struct handling *one = &h->at[h->count++];
	*one = (struct handling){.notice = *n, .end_us = now_us + most_ms * 1000};
	one->words = malloc(n->name.len + n->text.len + 1);
	must(one->words);
	char *at = one->words;
	one->notice.name = keep(&at, n->name);
	one->notice.text = keep(&at, n->text);
	one->notice.on = (struct bytes){0};
	snprintf(one->from, sizeof(one->from), "%s", from);
	return true;
}

/* --- running --- */

static void run(struct handling *one, const char *program, const char *self, uint64_t now_us,
		struct outbox *outbox)
{
	const struct notice *n = &one->notice;
	uint64_t left_ms = (one->end_us - now_us) / 1000 + 1;
	char names[1024];
	struct buffer packed;

	if (left_ms > EVENT_HANDLE_MAX_MS && !notice_is_query(n))
		left_ms = EVENT_HANDLE_MAX_MS;
	int len = snprintf(names, sizeof(names),
			   "%s=%.*s\nWITAN_FROM=%s\nWITAN_FROM_ID=%s\nWITAN_FROM_UID=%u\n"
			   "WITAN_TIME=%llu\nWITAN_NODE_NAME=%s\n",
			   notice_is_query(n) ? "WITAN_QUERY" : "WITAN_EVENT", (int)n->name.len,
			   (const char *)n->name.at, one->from, id_text(n->origin).s, n->uid,
			   (unsigned long long)n->time, self);
	must(len > 0 && (size_t)len < sizeof(names));
	struct fetch f = fetch_plain("HANDLE", program, (uint32_t)left_ms);
	f.headers = names;
	f.body = n->text;
	fetch_want(&f, "line");
	buffer_init(&packed, FETCH_ASK_MAX);
	enum err err = fetch_put(&f, &packed);
	must(err == OK);
	outbox_fetch(outbox, one->token, buffer_bytes(&packed));
	buffer_fini(&packed);
}

void handlers_turn(struct handlers *h, const char *program, const char *self, uint64_t now_us,
		   struct outbox *outbox)
{
	for (uint32_t i = 0; i < h->count && h->running < HANDLERS_MAX;) {
		struct handling *one = &h->at[i];

		if (one->token == 0 && (now_us >= one->end_us || program[0] == '\0')) {
			free(one->words);
			drop(h, i);
			continue;
		}
		if (one->token == 0) {
			one->token = ++h->tokens;
			h->running++;
			run(one, program, self, now_us, outbox);
		}
		i++;
	}
}

/* --- what became of it --- */

static void add_line(struct handled *out, struct bytes line)
{
	size_t len = strlen(out->text), room = sizeof(out->text) - 1 - len;

	if (len > 0 && room > 0) {
		out->text[len++] = '\n';
		room--;
	}
	out->cut = out->cut || line.len > room;
	size_t more = line.len < room ? line.len : room;
	memcpy(out->text + len, line.at, more);
	out->text[len + more] = '\0';
}

static void read_answer(struct bytes body, struct handled *out)
{
	struct fetched_value line;
	struct fetched f;

	if (fetched_get(body, &f) != OK)
		f = (struct fetched){.err = ERR_MALFORMED,
				     .why = BYTES("witan-fetch is of another version")};
	if (f.err != OK) {
		out->code = f.err == ERR_TIMEOUT ? EXIT_TIMEOUT : EXIT_RUN_FAILED;
		snprintf(out->text, sizeof(out->text), "event_handler: %.*s", (int)f.why.len,
			 (const char *)f.why.at);
		return;
	}
	out->code = (uint8_t)(f.status > UINT8_MAX ? UINT8_MAX : f.status);
	while (fetched_next(&f, &line))
		add_line(out, line.text);
}

bool handlers_ended(struct handlers *h, const struct event *e, struct handled *out)
{
	uint32_t i = 0;

	must(e->kind == EVENT_FETCHED);
	while (i < h->count && (h->at[i].token == 0 || h->at[i].token != e->fetched.token))
		i++;
	if (i == h->count)
		return false;
	*out = (struct handled){.is = h->at[i]};
	drop(h, i);
	read_answer(e->fetched.body, out);
	return true;
}
