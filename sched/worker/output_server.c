#include "sched/worker/output_server.h"

#include <string.h>

#include "core/base/must.h"
#include "core/proto/rpc.h"
#include "sched/proto/keeper_protocol.h"

#define LOOK_US     UINT64_C(50000)   /* between two looks where nobody says that there is more */
#define SURE_US     UINT64_C(1000000) /* the same where the keeper does */
#define VAIN_MAX    3u /* it may have been said to another reader; or its index can not be written */
#define WAIT_US_MAX ((uint64_t)WAIT_MAX_MS * 1000)

static const char *const names[READS] = {"out.index", "out", "err", "out.index"};

void follow_init(struct follow *f, uint64_t *token)
{
	f->token = token; /* no more: most of it is never touched */
}

static void end(struct follow *f, struct follower *r)
{
	must(r->state != FOLLOWER_FREE);
	must(f->used > 0);
	if (r->state == FOLLOWER_READING)
		f->reading--;
	for (uint32_t i = 0; i < READS; i++)
		buffer_fini(&r->got[i]);
	*r = (struct follower){0};
	f->used--;
}

void follow_fini(struct follow *f)
{
	for (uint32_t i = 0; i < FOLLOWERS_MAX; i++)
		if (f->at[i].state != FOLLOWER_FREE)
			end(f, &f->at[i]);
}

/* --- answers --- */

static void answer(const struct peer *to, enum purpose purpose, uint64_t request, uint8_t code,
		   struct bytes body, const char *why, struct outbox *o)
{
	struct buffer out;
	struct answer a = {.code = code, .body = body, .why = bytes_str(why)};

	buffer_init(&out, FRAME_MAX);
	enum err err = answer_put(&a, &out);
	must(err == OK);
	outbox_post(o, to, purpose, FRAME_ANSWER, request, buffer_bytes(&out));
	buffer_fini(&out);
}

static void refuse(const struct event *e, uint8_t code, const char *why, struct outbox *o)
{
	answer(&e->frame.peer, e->frame.purpose, e->frame.request, code, (struct bytes){0}, why, o);
}

static void fail(struct follow *f, struct follower *r, const char *why, struct outbox *o)
{
	answer(&r->peer, r->purpose, r->request, EXIT_OTHER, (struct bytes){0}, why, o);
	end(f, r);
}

static void give(struct follow *f, struct follower *r, const struct output_piece *piece,
		 struct outbox *o)
{
	struct buffer body;

	buffer_init(&body, FRAME_MAX);
	enum err err = answer_begin(&body);
	if (err == OK)
		err = output_piece_put(piece, &body);
	if (err == OK)
		err = answer_end(&body);
	must(err == OK);
	outbox_post(o, &r->peer, r->purpose, FRAME_ANSWER, r->request, outbox_adopt(o, &body));
	end(f, r);
}

/* --- a question --- */

void follow_call(struct follow *f, const struct event *e, struct outbox *o)
{
	struct output_ask ask;
	struct call call;
	uint32_t i = 0;

	if (call_get(e->frame.body, &call) != OK || output_ask_get(call.arguments, &ask) != OK) {
		refuse(e, EXIT_USAGE, "the request could not be read", o);
		return;
	}
	while (i < FOLLOWERS_MAX && f->at[i].state != FOLLOWER_FREE)
		i++;
	if (i == FOLLOWERS_MAX) {
		refuse(e, EXIT_NO_DIRECTOR, "too many are reading output here: try again", o);
		return;
	}
	uint64_t wait_us = ask.wait_ms < WAIT_MAX_MS ? ask.wait_ms * 1000 : WAIT_US_MAX;
	f->at[i] = (struct follower){.state = FOLLOWER_DUE,
				     .peer = e->frame.peer,
				     .purpose = e->frame.purpose,
				     .request = e->frame.request,
				     .ask = ask,
				     .at = {ask.from[STREAM_OUT], ask.from[STREAM_ERR]},
				     .ends_us = e->now_us + wait_us};
	f->used++;
}

/* What is known of an attempt's output: nothing while it runs, then its end and sizes. False: there is none of it. */
static bool find(struct spool *s, struct attempt a, bool *final, struct index_entry *end)
{
	const struct spooled *one = spool_find(s, a);
	const struct remains_one *left = one == NULL ? remains_find(&s->remains, a) : NULL;

	*end = (struct index_entry){0};
	*final = one == NULL || one->state >= SPOOLED_CLOSING;
	if (left != NULL)
		*end = (struct index_entry){left->ended_wall_us, {left->size[0], left->size[1]}};
	else if (one != NULL && *final)
		*end = (struct index_entry){one->ended_wall_us, {one->out_size, one->err_size}};
	return left != NULL || (one != NULL && one->state != SPOOLED_REFUSED);
}

static void read_piece(struct follow *f, struct follower *r, uint32_t which, uint64_t at,
		       uint32_t len, struct outbox *o)
{
	buffer_clear(&r->got[which]);
	r->got[which].limit = len;
	if (len == 0)
		return;
	r->token[which] = ++*f->token;
	outbox_read(o, spool_name(r->ask.attempt, names[which]).s, at, len, r->token[which]);
}

static void look(struct follow *f, struct follower *r, struct spool *s, struct outbox *o)
{
	must(r->state != FOLLOWER_READING);
	if (!find(s, r->ask.attempt, &r->final, &r->end)) {
		fail(f, r, "this worker has no output of that attempt (any more)", o);
		return;
	}
	r->state = FOLLOWER_READING;
	r->missing = false;
	f->reading++;
	read_piece(f, r, READ_INDEX, r->ask.index_at, r->ask.index_at > 0 ? INDEX_PIECE : 0, o);
	read_piece(f, r, READ_OUT, r->at[STREAM_OUT], r->ask.len[STREAM_OUT], o);
	read_piece(f, r, READ_ERR, r->at[STREAM_ERR], r->ask.len[STREAM_ERR], o);
	read_piece(f, r, READ_HEAD, 0, INDEX_HEAD, o);
}

/* --- its bytes --- */

/* Leaves of what was read what is there: true when all of it lay in a cut, and what stands behind it is to be read. */
static bool take_cut(struct follower *r, uint32_t stream, const struct index_head *head)
{
	const struct cut *cut = &head->cut[stream];
	struct buffer *got = &r->got[READ_OUT + stream];

	if (r->at[stream] >= cut->to || r->ask.len[stream] == 0)
		return false;
	if (r->at[stream] >= cut->from) {
		r->at[stream] = cut->to;
		return true;
	}
	if (r->at[stream] + got->len > cut->from)
		got->len = (size_t)(cut->from - r->at[stream]);
	return false;
}

/* A file may end before its last byte was counted: the job emptied it (`> /dev/stdout`), or the power went. What is not there
 * is passed over like a cut. */
static void pass_end(struct follower *r, uint32_t stream)
{
	if (r->final && !r->missing && r->ask.len[stream] > 0 &&
	    r->got[READ_OUT + stream].len == 0 && r->at[stream] < r->end.size[stream])
		r->at[stream] = r->end.size[stream];
}

/* Who wrote only in its last moments has no index: all was written about its end. */
static void add_end(struct buffer *index, const struct index_entry *end)
{
	uint8_t entry[INDEX_ENTRY];

	index_entry_put(end, entry);
	enum err err = buffer_add(index, bytes_of(entry, sizeof(entry)));
	must(err == OK);
}

/* What is newer than the index has no place in the order yet: it comes with the next answer. */
static void keep_to_index(struct follower *r)
{
	struct buffer *index = &r->got[READ_INDEX];

	index->len -= index->len % INDEX_ENTRY;
	if (r->final && index->len == 0 && r->ask.index_at == INDEX_HEAD)
		add_end(index, &r->end);
	if (index->len == 0 || (r->final && index->len < INDEX_PIECE))
		return;
	struct index_entry last = index_entry_get(index->at + index->len - INDEX_ENTRY);
	for (uint32_t i = 0; i < STREAMS; i++) {
		struct buffer *got = &r->got[READ_OUT + i];
		uint64_t room = last.size[i] > r->at[i] ? last.size[i] - r->at[i] : 0;

		if (got->len > room)
			got->len = (size_t)room;
	}
}

static void wait(struct follow *f, struct follower *r, uint64_t now_us, struct outbox *o)
{
	bool asks = f->keeper_tells && r->vain < VAIN_MAX;
	struct keeper_said said = {.word = KEEPER_FOLLOW, .attempt = r->ask.attempt};
	struct buffer word;

	f->reading--;
	r->state = FOLLOWER_WAITING;
	r->vain = asks ? r->vain : 0;
	r->next_us = now_us + (asks ? SURE_US : LOOK_US);
	if (r->next_us > r->ends_us)
		r->next_us = r->ends_us;
	if (!asks)
		return;
	said.follow.out_size = r->ask.len[STREAM_OUT] > 0 ? r->at[STREAM_OUT] : UINT64_MAX;
	said.follow.err_size = r->ask.len[STREAM_ERR] > 0 ? r->at[STREAM_ERR] : UINT64_MAX;
	buffer_init(&word, KEEPER_FRAME_MAX);
	enum err err = keeper_put(&said, &word);
	must(err == OK);
	outbox_keeper(o, buffer_bytes(&word));
	buffer_fini(&word);
}

/* The end of this stream: as the result has it, or where the file ended when nobody knows more. */
static bool is_whole(const struct follower *r, uint32_t stream, uint64_t size)
{
	const struct buffer *got = &r->got[READ_OUT + stream];

	if (r->ask.len[stream] == 0)
		return true;
	return size > 0 ? r->at[stream] + got->len >= size : got->len < got->limit;
}

/* All is read. */
static void judge(struct follow *f, struct follower *r, uint64_t now_us, struct outbox *o)
{
	struct output_piece piece = {.eof = r->final, .index = buffer_bytes(&r->got[READ_INDEX])};
	struct index_head head = {0};
	const uint64_t *size = r->end.size;
	bool some = false;

	if (index_head_get(buffer_bytes(&r->got[READ_HEAD]), &head) != OK)
		head = (struct index_head){0}; /* none: nothing was cut out */
	bool out = take_cut(r, STREAM_OUT, &head), err = take_cut(r, STREAM_ERR, &head);
	if ((out || err) && r->ask.old) {
		fail(f, r,
		     "the middle of it was cut out: ask with a program as new as the worker's", o);
		return;
	}
	if (out || err) {
		f->reading--;
		r->state = FOLLOWER_DUE;
		return;
	}
	pass_end(r, STREAM_OUT);
	pass_end(r, STREAM_ERR);
	keep_to_index(r);
	piece.index = buffer_bytes(&r->got[READ_INDEX]);
	for (uint32_t i = 0; i < STREAMS; i++) {
		piece.at[i] = r->at[i];
		piece.body[i] = buffer_bytes(&r->got[READ_OUT + i]);
		piece.total[i] = piece.at[i] + piece.body[i].len;
		if (size[i] > piece.total[i])
			piece.total[i] = size[i];
		some = some || piece.body[i].len > 0 || piece.at[i] != r->ask.from[i];
		piece.eof = piece.eof && is_whole(r, i, size[i]);
	}
	if (r->final && r->missing && !some && !piece.eof)
		fail(f, r, "its output was removed from the worker's disk", o);
	else if (some || r->final || now_us >= r->ends_us)
		give(f, r, &piece, o);
	else
		wait(f, r, now_us, o);
}

static void take(struct follow *f, struct follower *r, uint32_t which, const struct event *e,
		 struct outbox *o)
{
	enum err err = e->read.err;
	bool under_way = false;

	r->token[which] = 0;
	if (err == OK)
		err = buffer_add(&r->got[which], e->read.body);
	if (err != OK &&
	    (which == READ_OUT || which == READ_ERR)) /* who wrote nothing has no file */
		r->missing = r->missing || r->end.size[which - READ_OUT] > 0;
	for (uint32_t i = 0; i < READS; i++)
		under_way = under_way || r->token[i] != 0;
	if (!under_way)
		judge(f, r, e->now_us, o);
}

bool follow_read(struct follow *f, const struct event *e, struct outbox *o)
{
	for (uint32_t i = 0; i < FOLLOWERS_MAX && f->reading > 0; i++)
		for (uint32_t which = 0; which < READS; which++)
			if (f->at[i].state == FOLLOWER_READING &&
			    f->at[i].token[which] == e->read.token) {
				take(f, &f->at[i], which, e, o);
				return true;
			}
	return false;
}

static uint64_t *crowded_find(struct follow *f, uint64_t link)
{
	for (uint32_t i = 0; i < CROWDED_MAX; i++)
		if (f->crowded[i] == link)
			return &f->crowded[i];
	return NULL;
}

void follow_crowded(struct follow *f, uint64_t link, bool crowded)
{
	uint64_t *at = crowded_find(f, link);

	must(link != 0);
	if (at == NULL && crowded)
		at = crowded_find(f, 0);
	if (at != NULL)
		*at = crowded ? link : 0;
}

void follow_link_down(struct follow *f, const struct peer *peer)
{
	for (uint32_t i = 0; i < FOLLOWERS_MAX && f->used > 0; i++)
		if (f->at[i].state != FOLLOWER_FREE && f->at[i].peer.link == peer->link &&
		    peer->link != 0)
			end(f, &f->at[i]);
}

void follow_more(struct follow *f, struct attempt a)
{
	for (uint32_t i = 0; i < FOLLOWERS_MAX && f->used > 0; i++) {
		struct follower *r = &f->at[i];

		/* Who is reading asks the keeper afterwards, and is told again. */
		if (r->state != FOLLOWER_WAITING || !attempt_same(r->ask.attempt, a))
			continue;
		r->state = FOLLOWER_DUE;
		r->vain++;
	}
}

void follow_turn(struct follow *f, uint64_t now_us, struct spool *s, struct outbox *o)
{
	for (uint32_t i = 0; i < FOLLOWERS_MAX && f->used > f->reading; i++) {
		uint32_t at = (f->turn + 1 + i) % FOLLOWERS_MAX;
		struct follower *r = &f->at[at];

		if (r->state == FOLLOWER_WAITING && now_us >= r->next_us)
			r->state = FOLLOWER_DUE;
		if (r->state != FOLLOWER_DUE || f->reading == FOLLOW_READS_MAX ||
		    (r->peer.link != 0 && crowded_find(f, r->peer.link) != NULL))
			continue;
		f->turn = at;
		look(f, r, s, o);
	}
}

uint64_t follow_deadline_us(const struct follow *f)
{
	uint64_t least = UINT64_MAX;

	for (uint32_t i = 0; i < FOLLOWERS_MAX && f->used > 0; i++)
		if (f->at[i].state == FOLLOWER_WAITING && f->at[i].next_us < least)
			least = f->at[i].next_us;
	return least;
}
