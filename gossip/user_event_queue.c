#include "gossip/user_event_queue.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"
#include "gossip/message.h"

#define LIFE_US (NOTICE_LIFE_MS * UINT64_C(1000))
/* Who was started again may have heard it just before it ended, and not have kept that; and the time on the wire is in no age.
 * Queries may come twice. */
#define SETTLE_US UINT64_C(1000000)

static_assert((NOTICES_MAX & (NOTICES_MAX - 1)) == 0, "room doubles up to it");

void notices_init(struct notices *n, uint64_t now_us)
{
	*n = (struct notices){.began_us = now_us};
}

void notices_fini(struct notices *n)
{
	for (uint32_t i = 0; i < n->count; i++)
		free(n->at[i].words);
	free(n->at);
}

static bool is_over(const struct noticed *x, uint64_t now_us)
{
	return x->born_us == 0 || now_us - x->born_us >= LIFE_US;
}

static bool is_known(const struct notices *n, const struct notice *notice)
{
	for (uint32_t i = 0; i < n->count; i++)
		if (n->at[i].time == notice->time && n->at[i].boot == notice->boot &&
		    id_same(n->at[i].origin, notice->origin))
			return true;
	return false;
}

/* Invariant 3, for one more. */
static bool has_room(const struct notices *n, struct id origin, uint32_t share, uint64_t now_us)
{
	uint32_t all = 0, its = 0;

	for (uint32_t i = 0; i < n->count; i++) {
		bool lives = !is_over(&n->at[i], now_us);

		all += lives;
		its += lives && id_same(n->at[i].origin, origin);
	}
	return all < NOTICES_MAX / share && its < NOTICES_SENDER_MAX / share;
}

/* The oldest makes room: has_room() has seen that its life is over. */
static struct noticed *place(struct notices *n)
{
	struct noticed *oldest;

	if (n->count == n->room && n->room < NOTICES_MAX) {
		n->room = n->room ? 2 * n->room : 4;
		n->at = realloc(n->at, n->room * sizeof(*n->at));
		must(n->at != NULL);
	}
	if (n->count < n->room)
		return &n->at[n->count++];
	oldest = n->at;
	for (uint32_t i = 1; i < n->count; i++)
		if (n->at[i].born_us < oldest->born_us)
			oldest = &n->at[i];
	free(oldest->words);
	return oldest;
}

static uint8_t *add(uint8_t *to, struct bytes more)
{
	if (more.len > 0)
		memcpy(to, more.at, more.len);
	return to + more.len;
}

static void keep(struct notices *n, const struct notice *notice, uint64_t now_us)
{
	struct noticed *x = place(n);

	*x = (struct noticed){
		.origin = notice->origin,
		.boot = notice->boot,
		.time = notice->time,
		.born_us = now_us - notice->age_ms * UINT64_C(1000),
		.uid = notice->uid,
		.wait_ms = notice->wait_ms,
		.name = (uint16_t)notice->name.len,
		.on = (uint16_t)notice->on.len,
		.text = (uint16_t)notice->text.len,
		.words = malloc(notice->name.len + notice->on.len + notice->text.len),
	};
	must(x->words != NULL);
	add(add(add(x->words, notice->name), notice->on), notice->text);
}

enum err notices_begin(struct notices *n, struct notice *notice, uint64_t now_us)
{
	must(!notice_wrong(notice));

	if (!has_room(n, notice->origin, 2, now_us) || n->time >= NOTICE_TIME_MAX)
		return ERR_FULL;
	notice->time = ++n->time;
	notice->age_ms = 0;
	keep(n, notice, now_us);
	return OK;
}

bool notices_hear(struct notices *n, const struct notice *notice, uint64_t now_us)
{
	uint64_t age_us = notice->age_ms * UINT64_C(1000);
	uint64_t here_us = now_us - n->began_us;

	if (notice->time > n->time)
		n->time = notice->time;
	if (!notice_is_query(notice))
		age_us += SETTLE_US;
	if (notice->age_ms >= NOTICE_LIFE_MS || age_us > here_us || is_known(n, notice) ||
	    !has_room(n, notice->origin, 1, now_us))
		return false;
	keep(n, notice, now_us);
	return true;
}

/* --- what outlives us: [[origin, boot, time], …] --- */

enum err notices_load(struct notices *n, struct bytes saved)
{
	struct unpack u, all;

	must(n->count == 0);
	unpack_init(&u, saved);
	uint32_t count = unpack_array(&u, 0);
	all = u;
	unpack_rest(&all, count);
	if (!unpack_done(&all) || count > NOTICES_MAX)
		return ERR_MALFORMED;
	for (uint32_t i = 0; i < count && unpack_err(&u) == OK; i++) {
		uint32_t fields = unpack_array(&u, 3);
		struct noticed x = {.origin = unpack_id(&u)};

		x.boot = unpack_u64(&u);
		x.time = unpack_u64(&u);
		unpack_rest(&u, fields - 3);
		if (unpack_err(&u) != OK || x.time > NOTICE_TIME_MAX)
			break;
		*place(n) = x;
		n->time = x.time > n->time ? x.time : n->time;
	}
	return unpack_err(&u);
}

enum err notices_save(const struct notices *n, struct buffer *out)
{
	uint32_t events = 0;
	struct pack p;

	for (uint32_t i = 0; i < n->count; i++)
		events += n->at[i].wait_ms == 0;
	pack_init(&p, out);
	pack_array(&p, events);
	for (uint32_t i = 0; i < n->count; i++) {
		const struct noticed *x = &n->at[i];

		if (x->wait_ms != 0)
			continue;
		pack_array(&p, 3);
		pack_id(&p, x->origin);
		pack_u64(&p, x->boot);
		pack_u64(&p, x->time);
	}
	return pack_end(&p);
}

/* --- telling --- */

uint32_t notices_least(const struct notices *n)
{
	uint32_t least = UINT32_MAX;

	for (uint32_t i = 0; i < n->count; i++)
		if (n->at[i].words != NULL && n->at[i].sends < least)
			least = n->at[i].sends;
	return least;
}

static enum err put(const struct noticed *x, struct buffer *packet, uint64_t now_us)
{
	const struct notice notice = {
		.origin = x->origin,
		.boot = x->boot,
		.time = x->time,
		.uid = x->uid,
		.age_ms = (uint32_t)((now_us - x->born_us) / 1000),
		.wait_ms = x->wait_ms,
		.name = bytes_of(x->words, x->name),
		.on = bytes_of(x->words + x->name, x->on),
		.text = bytes_of(x->words + x->name + x->on, x->text),
	};

	return message_put_notice(packet, &notice);
}

void notices_fill(struct notices *n, uint32_t most, struct buffer *packet, uint64_t now_us)
{
	n->packet++;
	for (uint32_t sends = 0; sends < most; sends++)
		for (uint32_t i = 0; i < n->count; i++) {
			struct noticed *x = &n->at[i];

			if (x->words == NULL || x->sends != sends || x->packet == n->packet)
				continue;
			x->packet = n->packet;
			if (put(x, packet, now_us) == OK)
				x->sends++;
		}
}

void notices_rest(struct notices *n, uint32_t most, uint64_t now_us)
{
	for (uint32_t i = 0; i < n->count; i++) {
		struct noticed *x = &n->at[i];

		if (x->words == NULL || (x->sends < most && !is_over(x, now_us)))
			continue;
		free(x->words);
		x->words = NULL;
	}
}
