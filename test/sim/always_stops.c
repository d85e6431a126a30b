/* The scenario of always_stops.h. Invariants 3 and 19 check throughout that no attempts overlap. */
#include "test/sim/always_stops.h"

#include <inttypes.h>

#include "core/base/must.h"
#include "core/proto/node_rpc.h"
#include "core/proto/rpc.h"
#include "sched/shared/state/schema_version.h"
#include "test/sim/always.h"

#define SECOND_US UINT64_C(1000000)
#define POLL_US   (SECOND_US / 100)
#define SETTLE_US (12 * SECOND_US)
/* The time that a restart may take, less some for the agent to attach. */
#define RESTART_US (9 * SECOND_US)
/* Even for a program that ignores SIGTERM. */
#define MOVE_US (12 * SECOND_US)
/* The extension for a restart, as a slow clock counts it. */
#define ABSENCE_US (16 * SECOND_US)
/* A director that stops holds its role, and its successor counts the extension from its own start. */
#define HOLD_US   (10 * SECOND_US)
#define OUTAGE_US (60 * SECOND_US)

enum { SCHEDULER_COUNT = 3, OLD_KEEPER = 5, OLD_WORKER, HOST_COUNT };

struct run {
	struct sim *s;
	struct id job;
};

static void run_for(struct sim *s, uint64_t us)
{
	(void)sim_run(s, s->now_us + us);
}

static void await_exit(struct sim *s, const struct host *h)
{
	const uint64_t deadline_us = s->now_us + OUTAGE_US;

	while (h->node && sim_run(s, s->now_us + POLL_US))
		if (s->now_us > deadline_us)
			sim_break(s, "a node stops", "host %u has not", h->index);
}

static void stop_by_signal(struct sim *s, struct host *h)
{
	host_signal(s, h, SIGNAL_STOP);
	await_exit(s, h);
}

/* `witan node stop` */
static void stop_by_command(struct sim *s, struct host *h)
{
	AUTO_BUFFER arguments = BUFFER_INIT(64);

	must_ok(stop_request_encode(&(struct stop_request){0}, &arguments));
	person_asks(s, h, RPC_STOP, &arguments);
	await_exit(s, h);
}

static void set_cut(struct sim *s, const struct host *h, bool is_cut)
{
	for (uint32_t other = 1; other <= s->hosts; other++) {
		wire_cut(s, h->index, other, is_cut);
		wire_cut(s, other, h->index, is_cut);
	}
}

static void start_all(struct sim *s)
{
	for (uint32_t i = 0; i < s->hosts; i++)
		host_start(s, &s->host[i]);
	run_for(s, SETTLE_US);
}

/* Waits until more than `starts` attempts have started, and one runs. */
static void await_start(const struct run *r, uint32_t starts, uint64_t limit_us, const char *after)
{
	struct sim *s = r->s;
	const uint64_t deadline_us = s->now_us + limit_us;

	while ((household_started(s) <= starts || household_running(s, r->job) == 0) &&
	       sim_run(s, s->now_us + POLL_US))
		if (s->now_us > deadline_us)
			sim_break(s, "a holder moves", "it has not after %s", after);
}

static void expect_no_start(const struct run *r, uint32_t starts, const char *after)
{
	struct sim *s = r->s;

	if (!s->broken && (household_started(s) != starts || household_running(s, r->job) != 1))
		sim_break(s, "a holder outlasts restarts", "it has not outlasted %s", after);
}

/* Any host, if the job has no worker. */
static struct host *find_holder(const struct run *r)
{
	struct job job;
	struct host *h = truth_job(r->s, r->job, &job) ? host_of_id(r->s, job.worker) : NULL;

	return h ? h : &r->s->host[0];
}

/* --- The upgrade --- */

static void start_previous_release(struct sim *s)
{
	for (uint32_t i = 0; i < s->hosts; i++) {
		struct host *h = &s->host[i];

		if (i == OLD_KEEPER)
			snprintf(h->config.labels, sizeof(h->config.labels), "app=old");
		h->config.in_process_worker = IN_PROCESS_YES;
		h->level = SCHEMA_OLDEST;
		keeper_install(h, true);
		host_set_clock(s, h);
	}
	start_all(s);
	load_begin(s, (struct load_wish){0});
	load_one(s, 0, UINT32_MAX, 0, ON_LOST_RESTART); /* so that this keeper is never replaced */
	load_last_spec(s)->constraints = BYTES("\x91\xa7"
					       "app=old");
	run_for(s, SETTLE_US);
}

/* The worker that is away does not hold the level. */
static void upgrade(struct sim *s)
{
	const uint32_t first = (uint32_t)rng_below(&s->rng, OLD_WORKER);

	stop_by_signal(s, &s->host[OLD_WORKER]);
	for (uint32_t i = 0; i < OLD_WORKER; i++) {
		struct host *h = &s->host[(first + i) % OLD_WORKER];

		stop_by_signal(s, h);
		h->level = 0;
		keeper_install(h, false);
		host_start(s, h);
		run_for(s, SETTLE_US);
	}
	start_all(s);
}

/* --- Stops that have one outcome --- */

static void check_restart(const struct run *r)
{
	struct host *holder = find_holder(r);
	const uint32_t starts = household_started(r->s);

	stop_by_signal(r->s, holder);
	run_for(r->s, rng_below(&r->s->rng, RESTART_US));
	start_all(r->s);
	expect_no_start(r, starts, "its agent's restart");
}

/* The first stop leaves the quorum, so a holder on that machine would be meant to move. */
static void stop_schedulers(struct sim *s, const struct host *holder)
{
	if (holder->config.role & ROLE_SCHEDULER)
		stop_by_signal(s, &s->host[holder->index % SCHEDULER_COUNT]);
	for (uint32_t i = 0; i < SCHEDULER_COUNT; i++)
		if (s->host[i].node)
			host_signal(s, &s->host[i], SIGNAL_STOP);
	for (uint32_t i = 0; i < SCHEDULER_COUNT; i++)
		await_exit(s, &s->host[i]);
}

static void check_outage(const struct run *r)
{
	const uint32_t starts = household_started(r->s);

	stop_schedulers(r->s, find_holder(r));
	run_for(r->s, OUTAGE_US);
	start_all(r->s);
	expect_no_start(r, starts, "a planned outage");
}

/* Only the worker's record tells the next director how long that holder may run on. */
static void check_cut_in_outage(const struct run *r)
{
	const struct host *holder = find_holder(r);
	const uint32_t starts = household_started(r->s);

	stop_schedulers(r->s, holder);
	set_cut(r->s, holder, true);
	start_all(r->s);
	await_start(r, starts, 2 * OUTAGE_US, "a cut in a planned outage");
	set_cut(r->s, holder, false);
	run_for(r->s, OUTAGE_US);
}

static void check_absence(const struct run *r)
{
	struct host *holder = find_holder(r);
	const uint32_t starts = household_started(r->s);
	const uint64_t hold_us = holder == check_director(r->s) ? HOLD_US : 0;

	stop_by_signal(r->s, holder);
	if (rng_below(&r->s->rng, 2))
		host_power(r->s, holder);
	await_start(r, starts, hold_us + ABSENCE_US, "its agent's stop by a signal");
	start_all(r->s);
}

static void check_node_stop(const struct run *r)
{
	struct host *holder = find_holder(r);
	const uint32_t starts = household_started(r->s);
	const uint64_t hold_us = holder == check_director(r->s) ? HOLD_US : 0;

	stop_by_command(r->s, holder);
	await_start(r, starts, hold_us + 2 * SECOND_US, "`node stop`");
	start_all(r->s);
}

static void check_outdated_keeper(const struct run *r)
{
	struct host *holder = find_holder(r);
	const uint32_t starts = household_started(r->s);

	stop_by_signal(r->s, holder);
	keeper_outdate(holder);
	host_start(r->s, holder);
	await_start(r, starts, MOVE_US, "its keeper became outdated");
	start_all(r->s);
}

/* --- The same, with faults --- */

static void disturb(struct sim *s, struct host *h)
{
	switch (rng_below(&s->rng, 7)) {
	case 0:
		set_cut(s, h, true);
		break;
	case 1:
		host_power(s, h);
		break;
	case 2:
		keeper_kill(s, h);
		break;
	case 3:
		keeper_outdate(h);
		[[fallthrough]];
	case 4:
		if (h->node)
			host_signal(s, h, SIGNAL_STOP);
		break;
	case 5: /* a package is taken back, but the agent is not restarted */
		keeper_install(h, true);
		keeper_kill(s, h);
		break;
	default:
		host_start(s, h);
	}
}

static void run_round(const struct run *r)
{
	struct sim *s = r->s;

	for (uint32_t i = 0; i < 6; i++) {
		struct host *other = &s->host[rng_below(&s->rng, OLD_KEEPER)];

		disturb(s, rng_below(&s->rng, 2) ? find_holder(r) : other);
		run_for(s, rng_below(&s->rng, rng_below(&s->rng, 2) ? SECOND_US : ABSENCE_US));
	}
	for (uint32_t i = 0; i < s->hosts; i++)
		set_cut(s, &s->host[i], false);
	run_for(s, SETTLE_US);
	for (uint32_t i = 0; i < OLD_KEEPER; i++) {
		keeper_install(&s->host[i], false);
		if (!household_knows_own_leases(&s->host[i]))
			keeper_kill(s, &s->host[i]);
	}
	start_all(s);
	await_start(r, 0, 3 * OUTAGE_US, "the faults");
}

static void run_scenario(struct run *r, uint32_t rounds)
{
	void (*const checks[])(const struct run *) = {check_restart,       check_outage,
						      check_cut_in_outage, check_absence,
						      check_node_stop,     check_outdated_keeper};
	const uint32_t check_count = sizeof(checks) / sizeof(*checks);
	struct sim *s = r->s;

	start_previous_release(s);
	upgrade(s);
	load_one(s, 0, UINT32_MAX, 0, ON_LOST_RESTART);
	always_make(load_last_spec(s), 0);
	run_for(s, SETTLE_US);
	if (!s->broken && !load_job(s, 1, &r->job))
		sim_break(s, "the level rises", "the job is not accepted");
	for (uint32_t i = 0; i < 3 * check_count && !s->broken; i++)
		checks[(i + s->seed) % check_count](r);
	for (uint32_t i = 0; i < rounds && !s->broken; i++)
		run_round(r);
}

bool always_stops_run(uint64_t seed, uint32_t rounds, bool loud)
{
	struct sim *s = sim_open(seed, HOST_COUNT, SCHEDULER_COUNT);

	s->loud = loud;
	s->clocks_differ = true;
	always_open(s);
	run_scenario(&(struct run){.s = s}, rounds);
	const bool passed = !s->broken;

	if (passed)
		printf("seed %" PRIu64 ": %u attempts started, and never two at once\n", seed,
		       household_started(s));
	else
		printf("seed %" PRIu64 ": at %.3f s: %s: %s\n", seed, (double)s->now_us / 1e6,
		       s->broken, s->broken_text);
	sim_close(s);
	return passed;
}
