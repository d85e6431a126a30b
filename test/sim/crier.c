/* People who have all hosts hear something, in one life of two, with dice of their own: at any host, at any time. No host hears
 * an event twice, however it was killed; and what is said once all is well, all hear. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"
#include "core/base/pack.h"
#include "core/proto/rpc.h"
#include "net/node/internal.h"
#include "test/sim/sim.h"

#define SALT     UINT64_C(0x63726965)
#define EVERY_US UINT64_C(5000000)
#define LIVES    2u
#define SAID_MAX 4096u
#define HEARD_US UINT64_C(20000000)
#define HERE_US                                                                                    \
	UINT64_C(2000000) /* who has just begun hears nothing yet (gossip/user_event_queue.h) */
#define PREFIX "event received: name=cry "

struct crier {
	struct rng rng;
	uint32_t said;
	uint8_t *heard; /* [event * hosts + host] */
};

void crier_begin(struct sim *s)
{
	struct rng rng;

	rng_init(&rng, s->seed ^ SALT);
	if (rng_below(&rng, LIVES) != 0)
		return;
	s->crier = calloc(1, sizeof(*s->crier));
	must(s->crier);
	s->crier->rng = rng;
	s->crier->heard = calloc(SAID_MAX, s->hosts);
	must(s->crier->heard);
	for (uint32_t i = 0; i < s->hosts;
	     i += 2) /* a program that lists who is up, as good as any */
		snprintf(s->host[i].config.event_handler, CONFIG_PATH_MAX, "list");
	sim_later(s, EVERY_US, (struct happening){.kind = HAPPEN_CHAOS, .a = CHAOS_CRY});
}

void crier_close(struct sim *s)
{
	if (s->crier)
		free(s->crier->heard);
	free(s->crier);
}

static void say(struct sim *s, struct host *at, const char *text, uint32_t wait_ms)
{
	struct buffer arguments;
	struct pack p;

	buffer_init(&arguments, 256);
	pack_init(&p, &arguments);
	pack_array(&p, 4);
	pack_str(&p, wait_ms ? "load" : "cry");
	pack_str(&p, "");
	pack_str(&p, text);
	pack_u64(&p, wait_ms);
	must(pack_err(&p) == OK);
	person_asks(s, at, RPC_USER_EVENT, &arguments);
	buffer_fini(&arguments);
}

void crier_happens(struct sim *s)
{
	struct crier *c = s->crier;
	struct host *at = &s->host[rng_below(&c->rng, s->hosts)];
	char text[16];

	if (c->said + 1 < SAID_MAX) {
		snprintf(text, sizeof(text), "%" PRIu32, ++c->said);
		say(s, at, text, 0);
		say(s, at, text, 5000);
	}
	sim_later(s, rng_between(&c->rng, EVERY_US / 10, EVERY_US * 2),
		  (struct happening){.kind = HAPPEN_CHAOS, .a = CHAOS_CRY});
}

void crier_logged(struct sim *s, struct host *h, const struct effect *e)
{
	const char *text = strstr(e->log.text, "text=\"");

	if (!text || strncmp(e->log.text, PREFIX, strlen(PREFIX)) != 0)
		return;
	uint64_t which = strtoull(text + strlen("text=\""), NULL, 10);
	must(which < SAID_MAX);
	if (s->crier->heard[which * s->hosts + h->index - 1]++)
		sim_break(s, "an event is heard once", "host %u heard %" PRIu64 " again", h->index,
			  which);
}

/* The machine lost its power, or its disk was full: perhaps what it had heard is lost with that. */
void crier_forgot(struct sim *s, struct host *h)
{
	for (uint32_t i = 0; s->crier && i < SAID_MAX; i++)
		s->crier->heard[i * s->hosts + h->index - 1] = 0;
}

bool crier_is_heard(struct sim *s, char why[200])
{
	uint64_t until = s->now_us + HERE_US + HEARD_US;
	uint32_t deaf = 0;
	char text[16];

	if (!s->crier)
		return true;
	(void)sim_run(s, s->now_us + HERE_US);
	uint32_t which = ++s->crier->said;
	snprintf(text, sizeof(text), "%" PRIu32, which);
	for (uint32_t i = 0; i < s->hosts && deaf == 0; i++)
		if (s->host[i].node) {
			say(s, &s->host[i], text, 0);
			deaf = i + 1;
		}
	while (deaf > 0 && s->now_us < until && sim_run(s, s->now_us + 100000)) {
		deaf = 0;
		for (uint32_t i = 0; i < s->hosts; i++)
			if (s->host[i].node && !s->crier->heard[which * s->hosts + i])
				deaf = i + 1;
	}
	if (deaf > 0)
		snprintf(why, 200, "host %u did not hear an event", deaf);
	return deaf == 0 && !s->broken;
}
