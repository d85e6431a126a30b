#include "net/rpc/udp_check.h"

#include <stdlib.h>

#include "core/base/must.h"
#include "core/base/pack.h"
#include "net/rpc/router.h"

#define EVERY_US 200000u

enum err knock_put(enum view view, struct id who, struct addr at, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, 3);
	pack_u64(&p, view);
	pack_id(&p, who);
	pack_addr(&p, at);
	return pack_end(&p);
}

enum err knock_heard(struct bytes answer, bool *heard)
{
	struct unpack u;

	unpack_init(&u, answer);
	uint32_t fields = unpack_array(&u, 1);
	*heard = unpack_bool(&u);
	unpack_rest(&u, fields - (fields > 0));
	return unpack_err(&u);
}

static struct knock *find_free(struct knocks *k)
{
	if (!k->list)
		k->list = calloc(KNOCKS_MAX, sizeof(*k->list));
	must(k->list);
	for (uint32_t i = 0; i < KNOCKS_MAX; i++)
		if (k->list[i].end_us == 0)
			return &k->list[i];
	return NULL;
}

void knocks_fini(struct knocks *k)
{
	free(k->list);
	k->list = NULL;
}

static void answer(struct knock *k, bool heard, struct outbox *outbox)
{
	struct buffer body;
	struct pack p;

	must(!k->answered);
	k->answered = true;
	buffer_init(&body, 16);
	pack_init(&p, &body);
	pack_array(&p, 1);
	pack_bool(&p, heard);
	must(pack_err(&p) == OK);
	api_answer(&k->call, EXIT_GOOD, buffer_bytes(&body), NULL, outbox);
	buffer_fini(&body);
}

void knocks_ask(struct knocks *k, const struct event *e, const struct call *call,
		struct outbox *outbox)
{
	struct knock *one = NULL;
	struct unpack u;

	must(e->kind == EVENT_FRAME);
	unpack_init(&u, call->arguments);
	uint32_t fields = unpack_array(&u, 3);
	uint64_t view = unpack_u64(&u);
	struct id who = unpack_id(&u);
	struct addr to = unpack_addr(&u);
	unpack_rest(&u, fields > 3 ? fields - 3 : 0);
	if (e->frame.purpose != PURPOSE_LOCAL)
		to = addr_with_port(e->frame.peer.addr, to.port);
	if (unpack_err(&u) || view >= VIEWS || to.port == 0 || addr_is_none(to)) {
		api_answer(e, EXIT_USAGE, (struct bytes){0}, "the request could not be read",
			   outbox);
	} else if (!(one = find_free(k))) {
		api_answer(e, EXIT_OTHER, (struct bytes){0}, "others are trying the same: again",
			   outbox);
	} else {
		*one = (struct knock){.call = *e, .view = (enum view)view, .who = who, .to = to};
		one->call.frame.body = (struct bytes){0};
		one->next_us = e->now_us;
		one->end_us = e->now_us + KNOCK_MS * UINT64_C(1000);
	}
}

void knocks_hear(struct knocks *k, enum view view, struct id sender, struct outbox *outbox)
{
	for (uint32_t i = 0; k->list && i < KNOCKS_MAX; i++) {
		struct knock *one = &k->list[i];
		if (one->end_us != 0 && !one->answered && one->view == view &&
		    id_same(one->who, sender))
			answer(one, true, outbox);
	}
}

void knocks_turn(struct knocks *k, uint64_t now_us, struct outbox *outbox)
{
	uint32_t used = 0;

	for (uint32_t i = 0; k->list && i < KNOCKS_MAX; i++) {
		struct knock *one = &k->list[i];
		if (one->end_us == 0)
			continue;
		if (now_us >= one->end_us) {
			if (!one->answered)
				answer(one, false, outbox);
			one->end_us = 0;
		} else if (now_us >= one->next_us) {
			outbox_datagram(outbox, one->view, one->to, (struct bytes){0});
			one->next_us = now_us + EVERY_US;
		}
		used += one->end_us != 0;
	}
	if (used == 0)
		knocks_fini(k);
}

uint64_t knocks_deadline_us(const struct knocks *k)
{
	uint64_t first = UINT64_MAX;

	for (uint32_t i = 0; k->list && i < KNOCKS_MAX; i++) {
		const struct knock *one = &k->list[i];
		uint64_t at = one->next_us < one->end_us ? one->next_us : one->end_us;
		if (one->end_us != 0 && at < first)
			first = at;
	}
	return first;
}
