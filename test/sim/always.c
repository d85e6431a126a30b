/* The load, the invariant and the scenario of always.h. */
#include "test/sim/always.h"

#include <inttypes.h>
#include <stdlib.h>

#include "core/base/limits.h"
#include "core/base/must.h"
#include "sched/shared/job/spec/always_spec.h"
#include "test/sim/owners.h"

#define INVARIANT  "19: a name has one holder, and its fence rises"
#define SURVIVAL   "a holder outlasts restarts"
#define NAME_COUNT 3u
#define SECOND_US  UINT64_C(1000000)
#define SALT       UINT64_C(0x616c77)

struct always {
	struct rng rng;
	struct {
		struct id job;
		uint64_t fence;
	} latest[OWNERS_MAX][NAME_COUNT];
};

static uint64_t successor_count;

void always_open(struct sim *s)
{
	s->always = must_calloc(1, sizeof(*s->always));
	rng_init(&s->always->rng, s->seed ^ SALT);
}

void always_close(struct sim *s)
{
	free(s->always);
	s->always = NULL;
}

void always_make(struct job_spec *spec, uint32_t name)
{
	spec->always = true;
	spec->on_lost = ON_LOST_RESTART;
	snprintf(spec->name, sizeof(spec->name), "%u-server", name);
}

bool always_draw(struct sim *s, struct job_spec *spec)
{
	if (!s->always)
		return false;
	struct rng *rng = &s->always->rng;
	const bool is_always = rng_below(rng, 10) == 0;

	if (is_always) {
		*spec = (struct job_spec){0};
		always_make(spec, (uint32_t)rng_below(rng, NAME_COUNT));
	}
	if (rng_below(rng, 3) == 0 && spec->on_lost != ON_LOST_HOLD)
		spec->lease_ms = (uint32_t)rng_between(rng, 2000, 20000);
	return is_always;
}

void always_check_start(struct sim *s, struct id id, uint64_t fence)
{
	struct job job;

	if (!s->always || !truth_job(s, id, &job) || !job.spec.always)
		return;
	const uint32_t owner = s->owners ? job.uid - OWNER_FIRST_UID : 0;
	auto latest = &s->always->latest[owner][strtoul(job.spec.name, NULL, 10)];

	if (fence <= latest->fence)
		sim_break(s, INVARIANT, "job %s starts with %" PRIu64 " after %" PRIu64,
			  id_text(id).s, fence, latest->fence);
	if (!id_equal(latest->job, id) && household_running(s, latest->job) > 0)
		sim_break(s, INVARIANT, "job %s starts while job %s runs", id_text(id).s,
			  id_text(latest->job).s);
	successor_count += latest->fence > 0;
	latest->job = id;
	latest->fence = fence;
}

uint64_t always_successor_count(void)
{
	return successor_count;
}

/* --- The holder --- */

enum { SCHEDULER_COUNT = 3, HOST_COUNT = 5 };

static void run_for(struct sim *s, uint64_t us)
{
	(void)sim_run(s, s->now_us + us);
}

static void expect_first_attempt(struct sim *s, struct id job, const char *after)
{
	if (!s->broken && (household_started(s) != 1 || household_running(s, job) != 1))
		sim_break(s, SURVIVAL, "it has started %u times and runs %u times after %s",
			  household_started(s), household_running(s, job), after);
}

/* Only a loss of power leaves the connections silent. */
static void crash_director(struct sim *s)
{
	struct host *director = check_director(s);

	if (!director) {
		sim_break(s, SURVIVAL, "there is no director");
		return;
	}
	if (rng_below(&s->rng, 2))
		host_kill(s, director);
	else
		host_power(s, director);
	run_for(s, rng_between(&s->rng, SECOND_US / 10, 8 * SECOND_US));
	host_start(s, director);
	run_for(s, rng_between(&s->rng, 8 * SECOND_US, 10 * SECOND_US));
}

static void restart(struct sim *s, struct host *h, uint64_t down_us)
{
	host_signal(s, h, SIGNAL_STOP);
	while (h->node && !s->broken)
		run_for(s, SECOND_US / 100);
	run_for(s, down_us);
	host_start(s, h);
	run_for(s, 10 * SECOND_US);
}

static void restart_all(struct sim *s, struct id job, struct host *holder)
{
	for (uint32_t i = 0; i < 2 * SCHEDULER_COUNT; i++) {
		restart(s, &s->host[i % SCHEDULER_COUNT], rng_below(&s->rng, 20 * SECOND_US));
		expect_first_attempt(s, job, "a scheduler's restart");
	}
	restart(s, holder, rng_below(&s->rng, 8 * SECOND_US));
	expect_first_attempt(s, job, "its agent's restart");
	host_kill(s, holder);
	run_for(s, SECOND_US);
	host_start(s, holder);
	run_for(s, 10 * SECOND_US);
	expect_first_attempt(s, job, "its agent's crash");
}

/* Returns the time until its successor runs. */
static uint64_t cut_off(struct sim *s, const struct host *holder)
{
	const uint64_t cut_us = s->now_us;

	for (uint32_t other = 1; other <= s->hosts; other++) {
		wire_cut(s, holder->index, other, true);
		wire_cut(s, other, holder->index, true);
	}
	while (household_started(s) == 1 && sim_run(s, s->now_us + SECOND_US / 100))
		if (s->now_us > cut_us + ALWAYS_LEASE_MS * UINT64_C(1200))
			sim_break(s, "a holder that is cut off moves", "it has not");
	return s->now_us - cut_us;
}

bool always_holder_run(uint64_t seed, uint32_t crashes, bool loud)
{
	struct sim *s = sim_open(seed, HOST_COUNT, SCHEDULER_COUNT);
	struct job job = {0};
	struct id id;

	s->loud = loud;
	always_open(s);
	for (uint32_t i = 0; i < s->hosts; i++) {
		if (i >= SCHEDULER_COUNT)
			snprintf(s->host[i].config.labels, sizeof(s->host[i].config.labels),
				 "app=dns");
		host_set_clock(s, &s->host[i]);
		host_start(s, &s->host[i]);
	}
	load_begin(s, (struct load_wish){0});
	load_one(s, 0, UINT32_MAX, 0, ON_LOST_RESTART);
	always_make(load_last_spec(s), 0);
	load_last_spec(s)->constraints = BYTES("\x91\xa7"
					       "app=dns");
	run_for(s, 20 * SECOND_US);
	const bool was_accepted = load_job(s, 0, &id) && truth_job(s, id, &job);

	must(was_accepted);
	struct host *holder = host_of_id(s, job.worker);

	must(holder);
	for (uint32_t i = 0; i < crashes && !s->broken; i++) {
		crash_director(s);
		expect_first_attempt(s, id, "a crash of the director");
	}
	if (!s->broken)
		restart_all(s, id, holder);
	const uint64_t move_us = s->broken ? 0 : cut_off(s, holder);
	const bool passed = !s->broken;

	if (passed)
		printf("seed %" PRIu64 ": one attempt outlasted %u crashes, and moved in %.2f s\n",
		       seed, crashes, (double)move_us / 1e6);
	else
		printf("seed %" PRIu64 ": at %.3f s: %s: %s\n", seed, (double)s->now_us / 1e6,
		       s->broken, s->broken_text);
	sim_close(s);
	return passed;
}
