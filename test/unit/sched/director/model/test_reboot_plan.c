/* The rules of reboot_plan.h, each checked at every step of random rolling reboots. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "core/base/rng.h"
#include "sched/director/model/reboot_plan.h"

#define SEEDS       2000u
#define CLUSTER_MAX 12u
#define ROUNDS_MAX  2000u

struct cluster {
	struct rng rng;
	struct reboot_candidate workers[CLUSTER_MAX], before[CLUSTER_MAX];
	uint32_t count;
	uint32_t parallel;
	bool has_faults;
};

static bool one_in(struct cluster *c, uint32_t n)
{
	return rng_below(&c->rng, n) == 0;
}

static void cluster_init(struct cluster *c, uint64_t seed, bool has_faults)
{
	*c = (struct cluster){.has_faults = has_faults};
	rng_init(&c->rng, seed);
	c->count = (uint32_t)rng_between(&c->rng, 1, CLUSTER_MAX);
	c->parallel = (uint32_t)rng_between(&c->rng, 1, 4);
	for (uint32_t i = 0; i < c->count; i++)
		c->workers[i] = (struct reboot_candidate){
			.state = REBOOT_QUEUED,
			.parallel = c->parallel,
			.job_count = (uint32_t)rng_below(&c->rng, 4),
			.duty = one_in(c, 3) ? DUTY_SPARE : DUTY_NONE,
			.when_idle = has_faults && one_in(c, 6),
			.is_connected = true,
			.is_healthy = true,
			.is_director = i == 0,
		};
}

/* Without faults, a worker in service gets a new job whenever one ends, so it never becomes idle. */
static void change_worker(struct cluster *c, struct reboot_candidate *w)
{
	if (reboot_state_takes_no_jobs(w->state))
		w->job_count -= w->job_count > 0 && one_in(c, 3);
	else if (one_in(c, 3))
		w->job_count = (uint32_t)rng_between(&c->rng, c->has_faults ? 0 : 1, 4);
	if (w->state == REBOOT_RESTARTING && !w->has_booted && one_in(c, 3)) {
		w->has_booted = true;
		w->is_healthy = false;
	} else if (w->has_booted && one_in(c, 3)) {
		w->is_healthy = true;
	}
	if (!c->has_faults)
		return;
	w->has_failed = one_in(c, 40);
	w->is_connected = !one_in(c, 8);
	w->is_absent = !w->is_connected && one_in(c, 3);
	w->has_uncopied_input = one_in(c, 20);
	w->has_booted |= one_in(c, 300);
	if (w->duty != DUTY_NONE)
		w->duty = one_in(c, 4) ? DUTY_NEEDED : DUTY_SPARE;
}

/* Returns whether any reboot goes on. Finished workers leave the array, as they do in the director. */
static bool step(struct cluster *c)
{
	uint32_t kept = 0;
	bool is_active = false;

	for (uint32_t i = 0; i < c->count; i++)
		if (c->workers[i].state != REBOOT_DONE)
			c->workers[kept++] = c->workers[i];
	c->count = kept;
	for (uint32_t i = 0; i < c->count; i++) {
		is_active |= reboot_state_is_active(c->workers[i].state);
		change_worker(c, &c->workers[i]);
	}
	memcpy(c->before, c->workers, sizeof(c->before));
	reboot_plan(c->workers, c->count);
	return is_active;
}

static bool has_entered(const struct cluster *c, uint32_t i, enum reboot_state state)
{
	return c->workers[i].state == state && c->before[i].state != state;
}

static uint32_t count_state(const struct cluster *c, enum reboot_state state)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < c->count; i++)
		count += c->workers[i].state == state;
	return count;
}

/* `check` returns whether the step was one that its rule is about. */
static void check_every_step(bool (*check)(const struct cluster *c, uint32_t worker))
{
	uint32_t relevant_count = 0;
	struct cluster c;

	for (uint64_t seed = 0; seed < SEEDS; seed++) {
		cluster_init(&c, seed, true);
		for (uint32_t steps = 0; steps < ROUNDS_MAX && step(&c); steps++)
			for (uint32_t i = 0; i < c.count; i++)
				relevant_count += check(&c, i);
	}
	assert_true(relevant_count > SEEDS / 10);
}

static bool check_transition(const struct cluster *c, uint32_t i)
{
	if (c->workers[i].state == c->before[i].state)
		return false;
	assert_true(reboot_state_allows(c->before[i].state, c->workers[i].state));
	return true;
}

static bool check_done(const struct cluster *c, uint32_t i)
{
	const struct reboot_candidate *w = &c->workers[i];

	assert_int_equal(w->state == REBOOT_DONE, w->has_booted && w->is_healthy);
	return w->state == REBOOT_DONE;
}

static bool check_stop(const struct cluster *c, uint32_t i)
{
	if (c->before[i].state == REBOOT_RESTARTING && c->workers[i].has_failed)
		assert_int_not_equal(c->workers[i].state, REBOOT_RESTARTING);
	if (c->workers[i].state != REBOOT_FAILED)
		return false;
	assert_int_equal(count_state(c, REBOOT_QUEUED) + count_state(c, REBOOT_DRAINING), 0);
	for (uint32_t other = 0; other < c->count; other++)
		assert_false(has_entered(c, other, REBOOT_RESTARTING));
	return true;
}

static bool check_limit(const struct cluster *c, uint32_t i)
{
	const uint32_t out = count_state(c, REBOOT_DRAINING) + count_state(c, REBOOT_RESTARTING);

	assert_true(out <= c->parallel);
	assert_false(c->workers[i].when_idle && c->workers[i].state == REBOOT_DRAINING);
	return out == c->parallel;
}

static bool check_idle(const struct cluster *c, uint32_t i)
{
	const struct reboot_candidate *w = &c->workers[i];

	if (!has_entered(c, i, REBOOT_RESTARTING))
		return false;
	assert_true(w->job_count == 0 && w->is_connected && !w->has_booted);
	assert_false(w->has_uncopied_input);
	return true;
}

static bool check_store(const struct cluster *c, uint32_t i)
{
	if (!has_entered(c, i, REBOOT_RESTARTING) || c->workers[i].duty == DUTY_NONE)
		return false;
	assert_int_equal(c->workers[i].duty, DUTY_SPARE);
	for (uint32_t other = 0; other < c->count; other++)
		if (other != i && c->workers[other].state == REBOOT_RESTARTING)
			assert_int_equal(c->workers[other].duty, DUTY_NONE);
	return true;
}

static void only_declared_transitions_happen(void **state)
{
	(void)state;
	check_every_step(check_transition);
}

static void worker_is_done_once_it_has_booted_and_is_healthy(void **state)
{
	(void)state;
	check_every_step(check_done);
}

static void failure_stops_those_that_have_not_begun(void **state)
{
	(void)state;
	check_every_step(check_stop);
}

static void no_more_than_parallel_are_out_of_service(void **state)
{
	(void)state;
	check_every_step(check_limit);
}

static void only_idle_workers_restart(void **state)
{
	(void)state;
	check_every_step(check_idle);
}

static void store_members_restart_alone_and_if_spare(void **state)
{
	(void)state;
	check_every_step(check_store);
}

static void busy_cluster_finishes(void **state)
{
	struct cluster c;

	(void)state;
	for (uint64_t seed = 0; seed < SEEDS; seed++) {
		cluster_init(&c, seed, false);
		for (uint32_t steps = 0; step(&c); steps++)
			assert_true(steps < ROUNDS_MAX);
		assert_int_equal(c.count, 0);
	}
}

static void long_job_delays_no_idle_worker(void **state)
{
	struct reboot_candidate workers[] = {
		{.state = REBOOT_QUEUED, .parallel = 1, .job_count = 2, .is_connected = true},
		{.state = REBOOT_QUEUED, .parallel = 1, .job_count = 1, .is_connected = true},
	};

	(void)state;
	reboot_plan(workers, 2);
	assert_int_equal(workers[1].state, REBOOT_DRAINING);
	workers[0].job_count = 0;
	reboot_plan(workers, 2);
	assert_int_equal(workers[0].state, REBOOT_RESTARTING);
	assert_int_equal(workers[1].state, REBOOT_QUEUED);
}

static void worker_that_has_crashed_and_stays_unhealthy_gives_up_its_turn(void **state)
{
	struct reboot_candidate workers[] = {
		{.state = REBOOT_DRAINING, .parallel = 1, .has_booted = true, .is_connected = true},
		{.state = REBOOT_QUEUED, .parallel = 1, .job_count = 1, .is_connected = true},
	};

	(void)state;
	reboot_plan(workers, 2);
	reboot_plan(workers, 2);
	assert_int_equal(workers[1].state, REBOOT_DRAINING);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_declared_transitions_happen),
		cmocka_unit_test(worker_is_done_once_it_has_booted_and_is_healthy),
		cmocka_unit_test(failure_stops_those_that_have_not_begun),
		cmocka_unit_test(no_more_than_parallel_are_out_of_service),
		cmocka_unit_test(only_idle_workers_restart),
		cmocka_unit_test(store_members_restart_alone_and_if_spare),
		cmocka_unit_test(busy_cluster_finishes),
		cmocka_unit_test(long_job_delays_no_idle_worker),
		cmocka_unit_test(worker_that_has_crashed_and_stays_unhealthy_gives_up_its_turn),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
