/* Which job a shortage stops: known situations, and the rule's sentence on random ones. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "core/base/rng.h"
#include "sched/worker/keeper/shortage_rule.h"

#define JOBS_MAX 8u
#define SEEDS    200000u

/* Amounts are in MiB. */
struct situation {
	struct shortage shortage;
	struct shortage_job jobs[JOBS_MAX];
	uint32_t count;
};

static struct situation on_small_worker(uint64_t lost)
{
	return (struct situation){.shortage = {.lost = lost, .margin = 25, .held_by_others = 20}};
}

static struct shortage_job *add_job(struct situation *s, uint64_t held, uint64_t growth)
{
	s->jobs[s->count] = (struct shortage_job){.held = held, .growth = growth};
	return &s->jobs[s->count++];
}

static struct shortage_decision decide(const struct situation *s)
{
	return shortage_decide(&s->shortage, s->jobs, s->count);
}

static void expect_stop(const struct situation *s, enum shortage_action action, uint32_t job)
{
	assert_int_equal(decide(s).action, action);
	assert_int_equal(decide(s).job, job);
}

static void a_job_that_harms_nobody_runs_on(void **state)
{
	struct situation s = on_small_worker(50);

	(void)state;
	add_job(&s, 377, 50)->is_exposed = true;
	assert_int_equal(decide(&s).action, SHORTAGE_WAIT);
	add_job(&s, 1, 0);
	assert_int_equal(decide(&s).action, SHORTAGE_WAIT);
	s.shortage.harms_worker = true;
	expect_stop(&s, SHORTAGE_FAIL, 0);
}

static void a_stall_stops_only_the_job_that_has_caused_it(void **state)
{
	struct situation leak = on_small_worker(50), other_cause = on_small_worker(50);

	(void)state;
	add_job(&leak, 56, 0);
	add_job(&leak, 319, 50)->is_exposed = true;
	assert_int_equal(decide(&leak).action, SHORTAGE_WAIT);
	leak.shortage.stalls_worker = true;
	expect_stop(&leak, SHORTAGE_FAIL, 1);
	leak.jobs[0].is_reserved = leak.jobs[1].is_reserved = true;
	assert_int_equal(decide(&leak).action, SHORTAGE_WAIT);

	add_job(&other_cause, 60, 50);
	other_cause.shortage.held_by_others = 335;
	other_cause.shortage.stalls_worker = true;
	assert_int_equal(decide(&other_cause).action, SHORTAGE_WAIT);
}

static void a_program_that_is_no_job_makes_no_victim(void **state)
{
	struct situation s = on_small_worker(50);

	(void)state;
	s.shortage.held_by_others = 316;
	add_job(&s, 1, 0)->is_exposed = true;
	add_job(&s, 61, 0)->is_exposed = true;
	assert_int_equal(decide(&s).action, SHORTAGE_WAIT);
	s.jobs[1].growth = 50; /* the program came first */
	assert_int_equal(decide(&s).action, SHORTAGE_WAIT);
}

static void a_leak_fails_beside_a_small_job_and_is_requeued_beside_a_large_one(void **state)
{
	struct situation s = on_small_worker(30);

	(void)state;
	add_job(&s, 80, 0)->is_exposed = true;
	add_job(&s, 275, 30);
	expect_stop(&s, SHORTAGE_FAIL, 1);
	s.jobs[0].held = 220;
	s.jobs[1].held = 135;
	expect_stop(&s, SHORTAGE_REQUEUE, 1);
}

static void of_several_growers_the_fastest_repeatable_is_requeued(void **state)
{
	struct situation s = on_small_worker(60);

	(void)state;
	add_job(&s, 120, 0);
	add_job(&s, 120, 20);
	add_job(&s, 115, 40);
	expect_stop(&s, SHORTAGE_REQUEUE, 2);
	s.jobs[2].runs_once = true;
	expect_stop(&s, SHORTAGE_REQUEUE, 1);
	s.jobs[1].runs_once = true;
	assert_int_equal(decide(&s).action, SHORTAGE_WAIT);
	s.jobs[0].is_exposed = true;
	expect_stop(&s, SHORTAGE_REQUEUE, 2);
}

static void a_reservation_gets_its_room_from_a_job_without_one(void **state)
{
	struct situation s = on_small_worker(30);

	(void)state;
	add_job(&s, 255, 30)->is_reserved = true;
	add_job(&s, 100, 0);
	expect_stop(&s, SHORTAGE_REQUEUE, 1);
}

static void a_reservation_that_the_worker_cannot_honour_is_none(void **state)
{
	(void)state;
	assert_false(shortage_honours(0, 400, 15));
	assert_false(shortage_honours(1024, 400, 15));
	assert_false(shortage_honours(400, 400, 15));
	assert_true(shortage_honours(380, 400, 15));
	assert_true(shortage_honours(300, 400, 200)); /* the other program may end */
}

/* Returns the preferred jobs as bits. */
static int preferred_jobs(const struct situation *s)
{
	bool is_preferred[JOBS_MAX] = {0};
	int bits = 0;

	if (!shortage_prefer_growers(&s->shortage, s->jobs, s->count, is_preferred))
		return 0;
	for (uint32_t i = 0; i < s->count; i++)
		bits |= is_preferred[i] << i;
	return bits;
}

static void the_kernel_is_to_take_a_repeatable_grower_before_a_steady_job(void **state)
{
	struct situation s = on_small_worker(60);

	(void)state;
	add_job(&s, 150, 1);
	add_job(&s, 25, 25);
	add_job(&s, 35, 35);
	assert_int_equal(preferred_jobs(&s), 1 << 1 | 1 << 2);
	s.jobs[2].runs_once = true;
	assert_int_equal(preferred_jobs(&s), 1 << 1);
	s.jobs[1].runs_once = true;
	assert_int_equal(preferred_jobs(&s), 1 << 2);
	s.jobs[2].is_reserved = true;
	assert_int_equal(preferred_jobs(&s), 0);
}

static void the_kernel_chooses_freely_unless_jobs_endanger_a_neighbour(void **state)
{
	struct situation s = on_small_worker(60);

	(void)state;
	add_job(&s, 100, 60);
	assert_int_equal(preferred_jobs(&s), 0);
	add_job(&s, 60, 0);
	assert_int_equal(preferred_jobs(&s), 1 << 0);
	s.shortage.lost = 120;
	assert_int_equal(preferred_jobs(&s), 0);
	s.shortage.lost = 60;
	s.shortage.held_by_others = 200;
	assert_int_equal(preferred_jobs(&s), 0);
}

static struct situation random_situation(uint64_t seed)
{
	struct situation s = on_small_worker(0);
	struct rng rng;

	rng_init(&rng, seed);
	for (uint64_t left = rng_below(&rng, JOBS_MAX + 1); left > 0; left--) {
		const uint64_t held = rng_below(&rng, rng_below(&rng, 3) == 0 ? 1000 : 50);
		const uint64_t growth = rng_below(&rng, 2) ? rng_below(&rng, held + 1) : 0;
		struct shortage_job *job = add_job(&s, held, growth);

		job->is_exposed = rng_below(&rng, 3) == 0;
		job->is_reserved = rng_below(&rng, 8) == 0;
		job->runs_once = rng_below(&rng, 8) == 0;
		s.shortage.lost += growth;
	}
	s.shortage.held_by_others = rng_below(&rng, rng_below(&rng, 2) ? 1000 : 20);
	s.shortage.lost += rng_below(&rng, 2) ? rng_below(&rng, s.shortage.held_by_others + 1) : 0;
	s.shortage.harms_worker = rng_below(&rng, 4) == 0;
	return s;
}

static void check_stop(const struct situation *s, struct shortage_decision decision)
{
	const struct shortage_job *stopped = &s->jobs[decision.job];
	bool harms_others = s->shortage.harms_worker, has_growing_reservation = false;
	bool has_faster_job = false;
	uint64_t other_growth = 0, other_held = s->shortage.held_by_others;

	assert_true(decision.job < s->count);
	for (uint32_t i = 0; i < s->count; i++) {
		const struct shortage_job *job = &s->jobs[i];

		if (job == stopped)
			continue;
		harms_others |= job->is_exposed;
		has_growing_reservation |= job->is_reserved && job->growth > 0;
		other_growth += job->growth;
		other_held += job->held;
		if (!job->is_reserved && !job->runs_once && job->growth > stopped->growth)
			has_faster_job = true;
	}
	assert_true(2 * (stopped->growth + other_growth) > s->shortage.lost);
	assert_true(!has_faster_job || has_growing_reservation);
	assert_true(stopped->growth > 0 || has_growing_reservation);
	assert_true(harms_others || !(stopped->runs_once || stopped->is_reserved));
	if (decision.action == SHORTAGE_FAIL) {
		assert_true(harms_others && !stopped->is_reserved);
		assert_true(stopped->growth >= 2 * other_growth);
		assert_true(2 * stopped->growth > s->shortage.lost);
		assert_true(stopped->held > other_held);
	}
}

static void a_job_fails_only_if_its_growth_alone_explains_harm_to_others(void **state)
{
	uint32_t counts[SHORTAGE_FAIL + 1] = {0};

	(void)state;
	for (uint64_t seed = 0; seed < SEEDS; seed++) {
		const struct situation s = random_situation(seed);
		const struct shortage_decision decision = decide(&s);

		counts[decision.action]++;
		if (decision.action != SHORTAGE_WAIT)
			check_stop(&s, decision);
	}
	for (enum shortage_action action = SHORTAGE_WAIT; action <= SHORTAGE_FAIL; action++)
		assert_true(counts[action] > SEEDS / 50);
}

static void jobs_never_take_the_worker_with_them(void **state)
{
	(void)state;
	for (uint64_t seed = 0; seed < SEEDS; seed++) {
		struct situation s = random_situation(seed);

		s.shortage.harms_worker = true;
		s.shortage.lost = 0;
		for (uint32_t i = 0; i < s.count; i++)
			s.shortage.lost += s.jobs[i].growth;
		if (s.shortage.lost >= s.shortage.margin)
			assert_int_not_equal(decide(&s).action, SHORTAGE_WAIT);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_job_that_harms_nobody_runs_on),
		cmocka_unit_test(a_stall_stops_only_the_job_that_has_caused_it),
		cmocka_unit_test(a_program_that_is_no_job_makes_no_victim),
		cmocka_unit_test(
			a_leak_fails_beside_a_small_job_and_is_requeued_beside_a_large_one),
		cmocka_unit_test(of_several_growers_the_fastest_repeatable_is_requeued),
		cmocka_unit_test(a_reservation_gets_its_room_from_a_job_without_one),
		cmocka_unit_test(a_reservation_that_the_worker_cannot_honour_is_none),
		cmocka_unit_test(the_kernel_is_to_take_a_repeatable_grower_before_a_steady_job),
		cmocka_unit_test(the_kernel_chooses_freely_unless_jobs_endanger_a_neighbour),
		cmocka_unit_test(a_job_fails_only_if_its_growth_alone_explains_harm_to_others),
		cmocka_unit_test(jobs_never_take_the_worker_with_them),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
