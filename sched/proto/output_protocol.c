#include "sched/proto/output_protocol.h"

#include "core/base/must.h"
#include "core/base/pack.h"

enum { ASK_OLD = 6, ASK_FIELDS = 9, PIECE_OLD = 5, PIECE_FIELDS = 8 };

enum err output_ask_put(const struct output_ask *a, struct buffer *out)
{
	struct pack p;

	must(a->len[STREAM_OUT] <= PIECE_MAX - a->len[STREAM_ERR]);
	pack_init(&p, out);
	pack_array(&p, ASK_FIELDS);
	pack_id(&p, a->attempt.job);
	pack_u64(&p, a->attempt.step);
	pack_u64(&p, a->attempt.number);
	pack_u64(&p, a->from[STREAM_OUT]);
	pack_u64(&p, a->from[STREAM_ERR]);
	pack_u64(&p, a->wait_ms);
	pack_u64(&p, a->index_at);
	pack_u64(&p, a->len[STREAM_OUT]);
	pack_u64(&p, a->len[STREAM_ERR]);
	return pack_end(&p);
}

enum err output_ask_get(struct bytes body, struct output_ask *out)
{
	struct output_ask a = {.len = {PIECE_OLD_MAX, PIECE_OLD_MAX}};
	struct unpack u;

	unpack_init(&u, body);
	uint32_t count = unpack_array(&u, ASK_OLD);
	a.attempt.job = unpack_id(&u);
	a.attempt.step = unpack_u32(&u);
	a.attempt.number = unpack_u32(&u);
	a.from[STREAM_OUT] = unpack_u64(&u);
	a.from[STREAM_ERR] = unpack_u64(&u);
	a.wait_ms = unpack_u64(&u);
	a.old = count < ASK_FIELDS;
	if (!a.old) {
		a.index_at = unpack_u64(&u);
		a.len[STREAM_OUT] = unpack_u32(&u);
		a.len[STREAM_ERR] = unpack_u32(&u);
		if (a.len[STREAM_OUT] > PIECE_MAX ||
		    a.len[STREAM_ERR] > PIECE_MAX - a.len[STREAM_OUT] ||
		    (a.index_at != 0 && a.index_at < INDEX_HEAD))
			unpack_refuse(&u, ERR_TOO_BIG);
	}
	for (uint32_t i = 0; i < STREAMS; i++) /* no file is so long, and sums stay sums */
		if (a.from[i] > INT64_MAX || a.index_at > INT64_MAX)
			unpack_refuse(&u, ERR_TOO_BIG);
	if (unpack_err(&u) == OK)
		unpack_rest(&u, count - (a.old ? ASK_OLD : ASK_FIELDS));
	if (unpack_err(&u) == OK)
		*out = a;
	return unpack_err(&u);
}

enum err output_piece_put(const struct output_piece *o, struct buffer *out)
{
	struct pack p;

	must(o->index.len % INDEX_ENTRY == 0);
	pack_init(&p, out);
	pack_array(&p, PIECE_FIELDS);
	pack_bool(&p, o->eof);
	pack_u64(&p, o->total[STREAM_OUT]);
	pack_u64(&p, o->total[STREAM_ERR]);
	pack_bin(&p, o->body[STREAM_OUT]);
	pack_bin(&p, o->body[STREAM_ERR]);
	pack_bin(&p, o->index);
	pack_u64(&p, o->at[STREAM_OUT]);
	pack_u64(&p, o->at[STREAM_ERR]);
	return pack_end(&p);
}

enum err output_piece_get(struct bytes body, const struct output_ask *ask, struct output_piece *out)
{
	struct output_piece o = {.at = {ask->from[STREAM_OUT], ask->from[STREAM_ERR]}};
	struct unpack u;

	unpack_init(&u, body);
	uint32_t count = unpack_array(&u, PIECE_OLD);
	o.eof = unpack_bool(&u);
	o.total[STREAM_OUT] = unpack_u64(&u);
	o.total[STREAM_ERR] = unpack_u64(&u);
	o.body[STREAM_OUT] = unpack_bin(&u, PIECE_MAX);
	o.body[STREAM_ERR] = unpack_bin(&u, PIECE_MAX);
	if (count >= PIECE_FIELDS) {
		o.index = unpack_bin(&u, INDEX_PIECE);
		o.at[STREAM_OUT] = unpack_u64(&u);
		o.at[STREAM_ERR] = unpack_u64(&u);
	}
	if (o.index.len % INDEX_ENTRY != 0)
		unpack_refuse(&u, ERR_MALFORMED);
	for (uint32_t i = 0; i < STREAMS; i++)
		if (o.at[i] < ask->from[i] || o.at[i] > INT64_MAX)
			unpack_refuse(&u, ERR_MALFORMED);
	if (unpack_err(&u) == OK)
		unpack_rest(&u, count - (count >= PIECE_FIELDS ? PIECE_FIELDS : PIECE_OLD));
	if (unpack_err(&u) == OK)
		*out = o;
	return unpack_err(&u);
}
