#include "gossip/query_responses.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"

#define EACH_US   250u    /* the asker hears 4,000 answers a second and no more, */
#define SHARE     4u      /* unless the window were more than a quarter of the time it waits */
#define AGAIN_US  250000u /* then twice as long, and so on */
#define AGAIN_MAX 4u      /* doublings */

void responses_fini(struct responses *r)
{
	for (uint32_t i = 0; i < r->count; i++)
		free(r->at[i].text);
	free(r->at);
	*r = (struct responses){0};
}

static void drop(struct responses *r, uint32_t i)
{
	must(i < r->count);
	free(r->at[i].text);
	r->at[i] = r->at[--r->count];
	if (r->count == 0)
		responses_fini(r);
}

bool responses_add(struct responses *r, const struct response *is, uint32_t members,
		   uint64_t wait_us, struct rng *rng, uint64_t now_us)
{
	uint64_t window_us = (uint64_t)members * EACH_US;

	if (r->count == RESPONSES_MAX)
		return false;
	if (r->count == r->room) {
		r->room = r->room ? 2 * r->room : 2;
		r->at = realloc(r->at, r->room * sizeof(*r->at));
		must(r->at != NULL);
	}
	if (window_us > wait_us / SHARE)
		window_us = wait_us / SHARE;
	struct responding *x = &r->at[r->count++];
	*x = (struct responding){
		.is = *is,
		.next_us = now_us + rng_below(rng, window_us + 1),
		.end_us = now_us + wait_us,
		.text = malloc(is->text.len + 1),
	};
	must(x->text != NULL);
	if (is->text.len > 0)
		memcpy(x->text, is->text.at, is->text.len);
	x->is.text.at = x->text;
	return true;
}

const struct response *responses_next(struct responses *r, uint64_t now_us, bool *direct)
{
	for (uint32_t i = r->count; i > 0; i--) {
		struct responding *x = &r->at[i - 1];

		if (now_us >= x->end_us) {
			drop(r, i - 1);
		} else if (now_us >= x->next_us) {
			uint32_t doublings = x->sent < AGAIN_MAX ? x->sent : AGAIN_MAX;

			x->next_us = now_us + ((uint64_t)AGAIN_US << doublings);
			*direct = x->sent++ % 2 == 0;
			return &x->is;
		}
	}
	return NULL;
}

void responses_arrived(struct responses *r, struct id asker, uint64_t boot, uint64_t time)
{
	for (uint32_t i = r->count; i > 0; i--) {
		const struct response *is = &r->at[i - 1].is;

		if (is->time == time && is->boot == boot && id_same(is->asker, asker))
			drop(r, i - 1);
	}
}

uint64_t responses_deadline_us(const struct responses *r)
{
	uint64_t first = UINT64_MAX;

	for (uint32_t i = 0; i < r->count; i++) {
		const struct responding *x = &r->at[i];
		uint64_t at = x->next_us < x->end_us ? x->next_us : x->end_us;

		first = at < first ? at : first;
	}
	return first;
}
