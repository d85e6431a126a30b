/* A person who decides about workers in a bad week: drains, disables, enables and removes them, and stops an agent that is to
 * end with its last job. With dice of its own, in one life of three. Once the week is over everybody may work again, and what
 * came back after a removal counts. */
#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "core/base/pack.h"
#include "core/proto/rpc.h"
#include "net/node/internal.h"
#include "sched/shared/api/workers.h"
#include "sched/shared/job/records/codec.h"
#include "test/sim/agents.h"
#include "test/sim/mix.h"
#include "test/sim/sim.h"

#define SALT      UINT64_C(0x64757479)
#define EVERY_US  UINT64_C(12000000)
#define AFTER_US  UINT64_C(5000000)
#define LIVES     3u
#define LIMIT_MAX 40000u /* the longest deadline, in ms */

void duty_begin(struct sim *s)
{
	rng_init(&s->duty_rng, s->seed ^ SALT);
	if (s->mix ? mix_omits(s, MIX_WORKER_ADMIN) : rng_below(&s->duty_rng, LIVES) != 0)
		return;
	/* Short enough that workers expire during ordinary faults. */
	for (uint32_t i = 0; i < s->hosts; i++)
		s->host[i].config.worker_expiry_s = 1;
	sim_later(s, EVERY_US, (struct happening){.kind = HAPPEN_CHAOS, .a = CHAOS_DUTY});
}

void duty_ask(struct sim *s, struct host *at, const char *act, const char *node, uint64_t limit_ms)
{
	const bool force = strcmp(act, "powered-off-force") == 0;
	struct worker_admin_request request = {.action = WORKER_ACTION_REMOVE,
					       .has_deadline = limit_ms > 0,
					       .deadline_ms = limit_ms,
					       .powered_off =
						       force || strcmp(act, "powered-off") == 0,
					       .force = force};
	struct buffer arguments;

	const bool is_known = request.powered_off || worker_action_parse(act, &request.action);

	must(is_known);
	snprintf(request.node, sizeof(request.node), "%s", node);
	buffer_init(&arguments, 256);
	enum err err = worker_admin_request_encode(&request, &arguments);
	must(err == OK);
	person_asks(s, at, RPC_WORKER_ADMIN, &arguments);
	buffer_fini(&arguments);
}

/* `witan node stop --deadline`: its jobs end first, or then. */
void duty_stop(struct sim *s, struct host *h, uint64_t limit_ms)
{
	struct buffer arguments;
	struct pack p;

	buffer_init(&arguments, 64);
	pack_init(&p, &arguments);
	pack_array(&p, 3);
	pack_bool(&p, false);
	pack_bool(&p, true);
	pack_u64(&p, limit_ms);
	must(pack_err(&p) == OK);
	person_asks(s, h, RPC_STOP, &arguments);
	buffer_fini(&arguments);
}

static struct host *any(struct sim *s)
{
	return &s->host[rng_below(&s->duty_rng, s->hosts)];
}

static void decide(struct sim *s)
{
	static const char *const acts[] = {"drain", "disable", "enable", "remove"};
	struct host *whom = any(s);
	uint64_t what = rng_below(&s->duty_rng, 6);
	uint64_t limit_ms = rng_below(&s->duty_rng, LIMIT_MAX);

	mix_count(s, MIX_WORKER_ADMIN);
	if (what < 4)
		duty_ask(s, any(s), acts[what], id_text(whom->identity.id).s,
			 what == 0 && limit_ms % 2 ? limit_ms : 0);
	else if (!agents_is_scheduler(whom))
		duty_stop(s, whom, limit_ms);
}

/* Whoever ended by word is started again. */
static void make_good(struct sim *s)
{
	for (uint32_t i = 0; i < s->hosts; i++) {
		struct host *h = &s->host[i];

		if (!h->node && h->away_until_us != UINT64_MAX)
			host_start(s, h);
		duty_ask(s, any(s), "enable", id_text(h->identity.id).s, 0);
		duty_ask(s, any(s), "restore", id_text(h->identity.id).s, 0);
	}
}

void duty_happens(struct sim *s)
{
	bool over = s->now_us >= s->chaos_until_us;

	if (over)
		make_good(s);
	else
		decide(s);
	sim_later(s, over ? AFTER_US : rng_between(&s->duty_rng, EVERY_US / 10, EVERY_US * 2),
		  (struct happening){.kind = HAPPEN_CHAOS, .a = CHAOS_DUTY});
}
