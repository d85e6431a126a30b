/* The director's world under everything at once: cut links, dead directors, commits of unknown outcome, workers that
 * restart or lose their machine, cancels. The promises of director_world.h are checked at every word; here, after
 * every step, that what ended once never changes, and at last that every accepted job ended. */
#include "core/base/rng.h"
#include "test/unit/sched/director_fate.h"

enum { JOBS = 60, STEPS = 600, SEEDS = 60 };

struct known {
	struct id id;
	enum on_lost on_lost;
	struct job end; /* state JOB_NONE: not yet */
};

struct walk {
	struct world *w;
	struct rng rng;
	struct known job[JOBS];
	uint32_t count;
};

static void check_ends(struct walk *k)
{
	for (uint32_t i = 0; i < k->count; i++) {
		struct known *known = &k->job[i];
		struct job job;

		assert_true(read_job(k->w, known->id, &job)); /* accepted means durable */
		if (known->on_lost == ON_LOST_FAIL)
			assert_true(job.attempt <= 1);
		if (known->end.state != JOB_NONE) {
			assert_int_equal(job.state, known->end.state);
			assert_int_equal(job.attempt, known->end.attempt);
			assert_int_equal(job.exit_code, known->end.exit_code);
		} else if (job_state_is_ended(job.state)) {
			known->end = job;
		}
	}
}

static void end_some(struct walk *k, int i)
{
	struct fake *f = &k->w->worker[i];
	struct held_attempt *held = f->count ? &f->held[rng_below(&k->rng, f->count)] : NULL;

	if (!held || held->state != HELD_RUNNING)
		return;
	held->state = HELD_ENDED;
	fake_report(k->w, f, held->attempt, REPORT_ENDED, (int32_t)rng_below(&k->rng, 2));
	world_pump(k->w);
}

static void submit_one(struct walk *k)
{
	enum on_lost on_lost = rng_below(&k->rng, 2) ? ON_LOST_RESTART : ON_LOST_FAIL;
	uint64_t request;
	char key[32];

	if (k->count == JOBS)
		return;
	snprintf(key, sizeof(key), "key-%u", k->count);
	request = submit(k->w, (struct wanted){.key = key,
					       .on_lost = on_lost,
					       .priority = (uint32_t)rng_below(&k->rng, 3)});
	if (answer_of(k->w, request)->came && answer_of(k->w, request)->code == EXIT_OK)
		k->job[k->count++] =
			(struct known){.id = submitted_id(k->w, request), .on_lost = on_lost};
}

static void lead_again(struct walk *k)
{
	struct world *w = k->w;
	uint8_t old = (uint8_t)w->leader;

	if (rng_below(&k->rng, 2)) {
		world_fail_over(w);
		w->director[old] = world_director(w, old, 100);
	} else {
		world_lead(w, w->leader == 0 ? 1 : 0);
	}
	for (int i = 0; i < WORKERS; i++)
		if (w->worker[i].connected && rng_below(&k->rng, 4))
			world_connect(w, i);
}

static void step(struct walk *k)
{
	int i = (int)rng_below(&k->rng, WORKERS);
	struct world *w = k->w;

	switch (rng_below(&k->rng, 16)) {
	case 0:
	case 1:
	case 2:
		submit_one(k);
		break;
	case 3:
		world_connect(w, i);
		break;
	case 4:
		world_cut(w, i);
		break;
	case 5:
		restart(k->w, i, rng_below(&k->rng, 2));
		break;
	case 6:
		lead_again(k);
		break;
	case 7:
		pass(k->w, rng_below(&k->rng, 14) * SECOND);
		break;
	case 8:
		w->store = rng_below(&k->rng, 2) ? STORE_UNSURE : STORE_FORGETS;
		end_some(k, i);
		submit_one(k);
		w->store = STORE_GOOD;
		break;
	case 9:
		if (k->count && rng_below(&k->rng, 3) == 0)
			cancel(w, k->job[rng_below(&k->rng, k->count)].id);
		break;
	case 10:
		repeat_reports(w, false);
		break;
	default:
		end_some(k, i);
		pass(k->w, SECOND / 5);
		break;
	}
}

/* Nothing fails any more: everything comes to its end. */
static void heal(struct walk *k)
{
	struct world *w = k->w;

	for (int i = 0; i < WORKERS; i++)
		world_connect(w, i);
	for (int round = 0; round < 200; round++) {
		pass(k->w, 2 * SECOND);
		end_all(w);
		repeat_reports(w, false);
		check_ends(k);
	}
}

static void walk(uint64_t seed)
{
	struct walk k = {.w = world_open(100)};

	rng_init(&k.rng, seed);
	k.w->leases = true;
	for (uint8_t i = 0; i < DIRECTORS; i++) { /* nothing is forgotten while we look */
		director_close(k.w->director[i]);
		k.w->director[i] = NULL;
	}
	k.w->leader = 0;
	k.w->history_max = 1000;
	for (uint8_t i = 0; i < DIRECTORS; i++)
		k.w->director[i] = world_director(k.w, i, 100);
	world_lead(k.w, 0);
	for (int i = 0; i < STEPS; i++) {
		step(&k);
		check_ends(&k);
	}
	heal(&k);
	assert_true(k.count > 20);
	for (uint32_t i = 0; i < k.count; i++)
		assert_int_not_equal(k.job[i].end.state, JOB_NONE);
	for (int i = 0; i < WORKERS; i++)
		assert_int_equal(k.w->worker[i].count, 0); /* all acknowledged */
	world_close(k.w);
}

static void whatever_happens_every_accepted_job_ends_once(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		print_message("seed %llu\n", (unsigned long long)seed);
		walk(seed);
	}
}

/* A job's whole life, whose director dies at the word `at`; false when it had no more words than that. */
static bool dies_at(uint32_t at)
{
	struct world *w = world_open(100);
	struct fake *f = &w->worker[0];
	struct job job;

	world_connect(w, 0);
	world_connect(w, 1);
	w->dies_at = at;
	uint64_t request = submit(w, (struct wanted){.key = "once"});
	for (uint32_t i = 0; i < 3; i++) {
		if (f->count > 0 && f->held[0].state == HELD_RUNNING) {
			f->held[0].state = HELD_ENDED;
			fake_report(w, f, f->held[0].attempt, REPORT_ENDED, 1);
			world_pump(w);
		}
		if (w->director[0] != NULL)
			continue;
		world_connect(w, 0);
		world_connect(w, 1);
		if (!answer_of(w, request)->came)
			request = submit(w, (struct wanted){.key = "once"});
		repeat_reports(w, false);
	}
	bool died = w->dies_at == 0;
	assert_true(read_job(w, submitted_id(w, request), &job));
	assert_int_equal(job.state, JOB_FAILED);
	assert_int_equal(job.exit_code, 1);
	assert_int_equal(job.attempt, 1);
	assert_int_equal(f->begun + w->worker[1].begun, 1);
	assert_int_equal(f->count, 0);
	world_close(w);
	return died;
}

static void whenever_its_director_dies_a_job_runs_once_and_has_its_result(void **state)
{
	uint32_t at = 1;

	(void)state;
	while (dies_at(at))
		at++;
	assert_int_equal(
		at - 1,
		5); /* accepted and assigned, answered, ordered, its result recorded, acknowledged */
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(whatever_happens_every_accepted_job_ends_once),
		cmocka_unit_test(whenever_its_director_dies_a_job_runs_once_and_has_its_result),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
