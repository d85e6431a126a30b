#include "net/node/query.h"

#include <stdio.h>
#include <stdlib.h>

#include "core/base/must.h"
#include "core/proto/listing.h"
#include "core/proto/rpc.h"
#include "net/rpc/router.h"

static const char *const columns[] = {"node", "answer", "+code", "+cut", "+took_us", "+id", NULL};

static void drop(struct queries *q, struct query *one)
{
	table_fini(&one->awaited);
	free(one->asked);
	*one = q->at[--q->count];
	if (q->count > 0)
		return;
	free(q->at);
	q->at = NULL;
}

void queries_fini(struct queries *q)
{
	while (q->count > 0)
		drop(q, q->at);
}

struct query *queries_begin(struct queries *q, const struct event *call)
{
	if (q->count == QUERIES_MAX)
		return NULL;
	if (!q->at)
		q->at = calloc(QUERIES_MAX, sizeof(*q->at));
	must(q->at);
	struct query *one = &q->at[q->count++];
	*one = (struct query){.call = *call, .end_us = UINT64_MAX};
	one->call.frame.body = (struct bytes){0};
	table_init(&one->awaited, MEMBERS_MAX);
	return one;
}

void query_ask(struct query *q, struct id who, const char *name)
{
	if (q->count == q->room) {
		q->room = q->room ? 2 * q->room : 16;
		q->asked = realloc(q->asked, q->room * sizeof(*q->asked));
		must(q->asked);
	}
	enum err err = table_add(&q->awaited, who, q->count);
	must(err == OK);
	struct asked *a = &q->asked[q->count++];
	a->id = who;
	snprintf(a->name, sizeof(a->name), "%s", name);
}

void query_said(struct query *q, const struct notice *n, uint64_t now_us)
{
	q->time = n->time;
	q->began_us = now_us;
	q->end_us = now_us + n->wait_ms * UINT64_C(1000);
}

void queries_take_back(struct queries *q, struct query *one)
{
	drop(q, one);
}

/* --- what the asker hears --- */

static void tell(const struct query *q, bool over, struct sheet *s, struct outbox *outbox)
{
	struct buffer sheet, body;
	struct pack p;

	buffer_init(&sheet, FRAME_MAX / 2);
	buffer_init(&body, FRAME_MAX);
	enum err err = sheet_put(s, &sheet);
	must(err == OK);
	pack_init(&p, &body);
	pack_array(&p, 3);
	pack_u64(&p, q->count);
	pack_bool(&p, over);
	pack_bin(&p, buffer_bytes(&sheet));
	must(pack_err(&p) == OK);
	api_answer(&q->call, EXIT_GOOD, buffer_bytes(&body), NULL, outbox);
	buffer_fini(&sheet);
	buffer_fini(&body);
	sheet_fini(s);
}

static void row(struct sheet *s, const struct asked *a, const struct response *r, uint64_t took_us)
{
	char text[RESPONSE_MAX + 1];

	sheet_text(s, a->name);
	if (r) {
		snprintf(text, sizeof(text), "%.*s", (int)r->text.len, (const char *)r->text.at);
		sheet_text(s, text);
		sheet_u64(s, r->code);
		sheet_bool(s, r->cut);
		sheet_u64(s, took_us);
	} else {
		for (uint32_t i = 0; i < 4; i++)
			sheet_nil(s);
	}
	sheet_text(s, id_text(a->id).s);
}

static void end(struct queries *q, struct query *one, struct outbox *outbox)
{
	struct sheet s;

	sheet_init(&s, columns, FRAME_MAX / 2);
	for (uint32_t i = 0, rows = 0; i < one->count && rows < QUERY_ROWS_MAX; i++)
		if (table_find(&one->awaited, one->asked[i].id) != TABLE_NONE) {
			row(&s, &one->asked[i], NULL, 0);
			rows++;
		}
	tell(one, true, &s, outbox);
	drop(q, one);
}

void queries_response(struct queries *q, const struct response *r, uint64_t now_us,
		      struct outbox *outbox)
{
	uint32_t i = 0;
	struct sheet s;

	while (i < q->count && q->at[i].time != r->time)
		i++;
	if (i == q->count)
		return;
	struct query *one = &q->at[i];
	uint32_t who = table_take(&one->awaited, r->from);
	if (who == TABLE_NONE)
		return;
	sheet_init(&s, columns, FRAME_MAX / 2);
	row(&s, &one->asked[who], r, now_us - one->began_us);
	tell(one, false, &s, outbox);
	if (one->awaited.count == 0)
		end(q, one, outbox);
}

void queries_turn(struct queries *q, uint64_t now_us, struct outbox *outbox)
{
	for (uint32_t i = q->count; i > 0; i--)
		if (now_us >= q->at[i - 1].end_us)
			end(q, &q->at[i - 1], outbox);
}

void queries_gone(struct queries *q, uint64_t link)
{
	for (uint32_t i = q->count; i > 0; i--)
		if (q->at[i - 1].call.frame.peer.link == link)
			drop(q, &q->at[i - 1]);
}

uint64_t queries_deadline_us(const struct queries *q)
{
	uint64_t first = UINT64_MAX;

	for (uint32_t i = 0; i < q->count; i++)
		if (q->at[i].end_us < first)
			first = q->at[i].end_us;
	return first;
}
