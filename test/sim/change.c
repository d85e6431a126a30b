/* Schedulers that come and go for good, once in some lives: one joins late, one leaves by word, one dies and never comes
 * back, one comes back with a fresh disk and so as another. Drawn with dice of its own: the lives of other seeds stay.
 *
 * Only what an operator may lose without being asked is lost: a voter of three or more that are settled, on a machine
 * whose worker holds nothing (what holds would wait for it for ever). */
#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "net/node/internal.h"
#include "sched/shared/job/parallel_steps.h"
#include "sched/shared/job/records/codec.h"
#include "sched/shared/job/records/state_key.h"
#include "sched/store/embedded/internal.h"
#include "test/sim/mix.h"
#include "test/sim/sim.h"

#define TRY_US   UINT64_C(3000000)
#define SALT     UINT64_C(0x6368616e6765)
#define SPARE_US UINT64_C(30000000) /* at both ends of the bad week */

enum change {
	LATE,
	LEAVES,
	DIES,
	RENEWED,
	CHANGES,
	LIVES = 10
}; /* the rest of the lives has none */

static uint32_t schedulers(const struct sim *s)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < s->hosts; i++)
		count += (s->host[i].config.role & ROLE_SCHEDULER) != 0;
	return count;
}

void change_begin(struct sim *s, uint64_t until_us)
{
	rng_init(&s->change_rng, s->seed ^ SALT);
	uint64_t what = rng_below(&s->change_rng, s->mix ? CHANGES : LIVES);
	if (what >= CHANGES || schedulers(s) < 3 || until_us < s->now_us + 3 * SPARE_US)
		return;
	s->change = (uint32_t)what;
	uint64_t at = rng_between(&s->change_rng, SPARE_US, until_us - s->now_us - SPARE_US);
	if (what == LATE)
		s->host[schedulers(s) - 1].away_until_us = s->now_us + at;
	sim_later(s, at, (struct happening){.kind = HAPPEN_CHAOS, .a = CHAOS_CHANGE});
}

/* One of its steps that run beside each other is there. */
static bool holds_a_step(const struct job *job, struct id node)
{
	struct parallel_step each[STEPS_MAX];
	uint32_t n = job->parallel_steps.len ? parallel_steps_list(job, each) : 0;

	while (n > 0 && !id_equal(each[n - 1].worker, node))
		n--;
	return n > 0;
}

/* By what the director has applied: of a job that was just accepted its user may not have heard. */
static bool holds_a_job(const struct host *director, const struct host *h)
{
	const struct kv *map = store_map(director->node->store);
	struct bytes key = {0}, value, name;

	while (kv_next(map, key, &key, &value) == OK) {
		struct job job;
		if (state_key_kind(key, &name) == STATE_JOB && job_decode(value, &job) == OK &&
		    !job_state_is_ended(job.state) &&
		    (id_equal(job.worker, h->identity.id) ||
		     id_equal(job.workdir_worker, h->identity.id) ||
		     holds_a_step(&job, h->identity.id)))
			return true;
	}
	return false;
}

static bool can_go(struct sim *s, const struct host *h)
{
	const struct host *director = check_director(s);
	const struct raft *r;

	if (!director || !h->node || !(h->config.role & ROLE_SCHEDULER))
		return false;
	if (s->database)
		return !holds_a_job(director, h);
	r = &director->node->embedded->raft;
	if (voters_is_joint(&r->voters) || r->voters_index > r->commit_index ||
	    holds_a_job(director, h))
		return false;
	return voters_find_node(&r->voters, h->identity.id) == VOTERS_NONE ||
	       voters_voting_count(&r->voters) >= 3;
}

static void go(struct sim *s, struct host *h)
{
	static const char *const name[] = {"joins late", "leaves", "dies", "is renewed"};
	uint8_t seed[32];

	mix_count(s, MIX_SCHEDULER_CHANGES);
	if (s->loud)
		printf("[%llu.%03llu] -- host %u %s\n", (unsigned long long)(s->now_us / 1000000),
		       (unsigned long long)(s->now_us / 1000 % 1000), h->index, name[s->change]);
	switch ((enum change)s->change) {
	case LEAVES:
		leave(s, h);
		break;
	case DIES:
		s->lost_node = h->identity.id;
		h->away_until_us = UINT64_MAX;
		host_power(s, h);
		break;
	case RENEWED:
		s->lost_node = h->identity.id;
		rng_fill(&s->change_rng, seed, sizeof(seed));
		host_renew(s, h, seed);
		sim_later(s, rng_between(&s->change_rng, 1000000, 20000000),
			  (struct happening){.kind = HAPPEN_START, .host = h->index});
		break;
	case LATE:
		host_start(s, h);
		break;
	case CHANGES:
	case LIVES:
		never("no change");
		break;
	}
}

/* Somebody has, or is about to. Who was only asked may refuse, or fail before: then he is here to stay. */
static bool has_left(const struct sim *s)
{
	for (uint32_t i = 0; i < s->hosts; i++) {
		const struct host *h = &s->host[i];
		if (h->away_until_us == UINT64_MAX ||
		    (h->node && h->node->lifecycle.shutdown.leave))
			return true;
	}
	return false;
}

static bool runs_on(const struct job *job, struct id node)
{
	struct parallel_step steps[STEPS_MAX];
	const uint32_t count = job->parallel_steps.len ? parallel_steps_list(job, steps) : 0;

	for (uint32_t i = 0; i < count; i++)
		if (job_state_is_assigned(steps[i].state) && id_equal(steps[i].worker, node))
			return true;
	return count == 0 && job_state_is_assigned(job->state) && id_equal(job->worker, node);
}

/* Whether the host has jobs, and all of them have on_lost=hold. Others must end with their lease. */
static bool has_only_held_jobs(const struct host *director, struct id node)
{
	struct bytes key = {0}, value, name;
	struct job job;
	bool found = false;

	while (kv_next(store_map(director->node->store), key, &key, &value) == OK) {
		if (state_key_kind(key, &name) != STATE_JOB || job_decode(value, &job) != OK ||
		    !runs_on(&job, node))
			continue;
		if (job.spec.on_lost != ON_LOST_HOLD)
			return false;
		found = true;
	}
	return found;
}

/* A job with on_lost=hold that was assigned to a host just after it died or lost its disk waits for the operator. */
void change_confirm_loss(struct sim *s)
{
	struct host *director = id_is_none(s->lost_node) ? NULL : check_director(s);

	if (director && has_only_held_jobs(director, s->lost_node))
		duty_ask(s, director, "powered-off-force", id_text(s->lost_node).s, 0);
}

void change_happens(struct sim *s)
{
	uint32_t from = (uint32_t)rng_below(&s->change_rng, s->hosts);

	if (s->change == LATE) {
		go(s, &s->host[schedulers(s) - 1]);
		return;
	}
	for (uint32_t i = 0; i < s->hosts && !has_left(s); i++) {
		struct host *h = &s->host[(from + i) % s->hosts];
		if (!can_go(s, h))
			continue;
		go(s, h);
		if (s->change == LEAVES)
			break; /* it is seen later whether it did */
		return;
	}
	if (s->now_us < s->chaos_until_us)
		sim_later(s, TRY_US, (struct happening){.kind = HAPPEN_CHAOS, .a = CHAOS_CHANGE});
}
