/* Steps that wait for the worker with their job's workdir, together with reservations and limits. */
#include "sched/shared/api/groups.h"
#include "sched/shared/api/limits.h"
#include "test/unit/sched/director_trace.h"

#define MINUTE_MS 60000u
#define HOUR_MS   3600000u
#define COMMAND   BYTES("\x91\xa4true")
/* The world numbers its node names from 0. */
#define ON_W1 BYTES("\x91\xa7node=w0")
#define ON_W2 BYTES("\x91\xa7node=w1")

enum { ALICE = 1000, BOB };

static struct world *world_with_four_core_workers(void **state)
{
	struct world *w = empty_world(state);

	for (int i = 0; i < 2; i++) {
		w->worker[i].slots = 4;
		w->worker[i].capacity.cpu_percent = 400;
		world_member(w, i, MEMBER_ALIVE);
		world_connect(w, i);
	}
	advance(w, 10 * (uint64_t)SECOND);
	return w;
}

static void limit_cpu_of_alice(struct world *w, uint64_t percent)
{
	struct limit_set_request request = {.owner = "1000", .change = owner_limits_empty()};
	struct buffer body;

	request.change.values[LIMIT_CPU] = percent;
	buffer_init(&body, FRAME_MAX);
	const uint64_t call =
		ask(w, RPC_LIMIT_SET, 0, limit_set_request_encode(&request, &body), &body);

	assert_int_equal(answer_of(w, call)->code, EXIT_OK);
}

static struct job_entry *submit_spec(struct world *w, uint32_t uid, const struct job_spec *spec)
{
	const struct submit_request request = {.spec = *spec};
	struct buffer body;

	buffer_init(&body, FRAME_MAX);
	const uint64_t call =
		ask(w, RPC_SUBMIT, uid, submit_request_encode(&request, &body), &body);

	return job_index_find(&w->director[w->leader]->jobs, submitted_id(w, call));
}

#define SUBMIT(uid, ...) submit_spec(w, uid, &(struct job_spec){.command = COMMAND, __VA_ARGS__})

static struct job_entry *submit_steps(struct world *w, uint32_t cpu_percent,
				      const struct job_step *steps, uint32_t count)
{
	struct job_spec spec = {.reserved_cpu_percent = cpu_percent, .timeout_ms = HOUR_MS};
	struct buffer encoded;

	buffer_init(&encoded, JOB_TEXT_MAX);
	assert_int_equal(job_steps_encode(steps, count, &encoded), OK);
	spec.steps = buffer_bytes(&encoded);
	struct job_entry *job = submit_spec(w, ALICE, &spec);

	buffer_fini(&encoded);
	return job;
}

static void finish(struct world *w, const struct job_entry *job)
{
	assert_int_equal(job->state, JOB_EXECUTING);
	for (int i = 0; i < WORKERS; i++)
		if (id_equal(w->worker[i].id, job->worker_id))
			fake_report(w, &w->worker[i], job_entry_attempt(job), REPORT_ENDED, 0);
	world_pump(w);
}

/* A job of Alice's that has run its first step. Once resumed, it is pinned to that worker. */
static struct job_entry *paused_job(struct world *w, uint32_t cpu_percent)
{
	const struct job_step steps[] = {
		{.name = "first", .command = COMMAND},
		{.name = "second", .command = COMMAND, .pause_before = true},
	};
	struct job_entry *job = submit_steps(w, cpu_percent, steps, 2);

	finish(w, job);
	return job;
}

/* Unlike advance(), this gives the director no turn that it has not asked for. */
static void run_next_turn(struct world *w)
{
	const uint64_t deadline_us = director_deadline_us(w->director[w->leader]);

	world_pass(w, deadline_us > w->now_us ? deadline_us - w->now_us : 1);
}

static void run_due_turns(struct world *w)
{
	for (int i = 0; director_deadline_us(w->director[w->leader]) <= w->now_us; i++) {
		assert_true(i < 10);
		run_next_turn(w);
	}
}

/* Alice's pinned job waits for three cores of w1, and keeps the two free ones from the returned
 * job. w2 is full for five seconds. Her limit has no room for a second job of that size. */
static struct job_entry *job_behind_pinned(struct world *w, const struct job_entry **pinned)
{
	limit_cpu_of_alice(w, 400);
	SUBMIT(BOB, .reserved_cpu_percent = 400, .constraints = ON_W2, .timeout_ms = 5000);
	*pinned = paused_job(w, 300);
	SUBMIT(BOB, .reserved_cpu_percent = 200, .timeout_ms = HOUR_MS);
	act_good(w, (*pinned)->id, JOB_ACTION_RESUME, "");
	return SUBMIT(BOB, .reserved_cpu_percent = 200, .constraints = ON_W1);
}

static void room_is_used_when_an_urgent_job_takes_the_limit(void **state)
{
	struct world *w = world_with_four_core_workers(state);
	const struct job_entry *pinned;
	const struct job_entry *small = job_behind_pinned(w, &pinned);

	/* No commit follows its arrival. */
	SUBMIT(ALICE, .reserved_cpu_percent = 300, .constraints = ON_W2, .priority = 5,
	       .not_before_us = w->wall_us + SECOND);
	assert_int_equal(small->state, JOB_QUEUED);
	world_pass(w, SECOND);
	run_due_turns(w);
	assert_int_equal(small->state, JOB_EXECUTING);
}

/* Alice's limit has room for the pinned job beside the wide one, but not beside the large one.
 */
static void plan_settles_when_two_jobs_could_reserve_the_limit(void **state)
{
	struct world *w = world_with_four_core_workers(state);

	limit_cpu_of_alice(w, 600);
	const struct job_entry *pinned = paused_job(w, 400);
	const struct job_entry *on_w1 = SUBMIT(BOB, .reserved_cpu_percent = 400,
					       .constraints = ON_W1, .timeout_ms = MINUTE_MS);

	SUBMIT(BOB, .reserved_cpu_percent = 400, .constraints = ON_W2, .timeout_ms = MINUTE_MS);
	SUBMIT(ALICE, .reserved_cpu_percent = 100, .nodes = 2);
	SUBMIT(ALICE, .reserved_cpu_percent = 300);
	/* This one gives the jobs without a timeout an estimate. */
	const struct job_entry *long_job = SUBMIT(BOB, .priority = 5);

	advance(w, 40 * (uint64_t)SECOND);
	finish(w, long_job);
	act_good(w, pinned->id, JOB_ACTION_RESUME, "");
	run_due_turns(w);
	finish(w, on_w1);
	assert_int_equal(pinned->state, JOB_EXECUTING);
}

static void preemptible_job_is_not_stopped_without_end(void **state)
{
	struct world *w = world_with_four_core_workers(state);

	limit_cpu_of_alice(w, 400);
	const struct job_entry *pinned = paused_job(w, 400);

	SUBMIT(BOB, .reserved_cpu_percent = 200, .constraints = ON_W1);
	SUBMIT(ALICE, .reserved_cpu_percent = 400, .preemptible = true);
	act_good(w, pinned->id, JOB_ACTION_RESUME, "");
	SUBMIT(BOB, .reserved_cpu_percent = 100, .nodes = 2);
	assert_int_equal(w->ends, 1);
	advance(w, 61 * (uint64_t)SECOND);
	assert_int_equal(w->ends, 1);
}

static void add_group_for_one_job(struct world *w)
{
	const struct group_record record = {.constraints = BYTES("\x91\xa4x!=y"), .max_active = 1};
	struct group_set_request request = {.name = "single", .fields = GROUP_FIELDS_ALL};
	struct buffer encoded = BUFFER_INIT(FRAME_MAX), body = BUFFER_INIT(FRAME_MAX);

	assert_int_equal(group_record_encode(&record, &encoded), OK);
	request.record = buffer_bytes(&encoded);
	ask(w, RPC_GROUP_SET, 0, group_set_request_encode(&request, &body), &body);
	buffer_fini(&encoded);
}

static void pinned_job_of_a_full_group_keeps_no_room(void **state)
{
	const struct job_step steps[] = {
		{.name = "first", .command = COMMAND},
		{.name = "second", .command = COMMAND, .pause_before = true},
	};
	struct job_spec spec = {
		.group = "single", .constraints = ON_W1, .reserved_cpu_percent = 400};
	struct world *w = world_with_four_core_workers(state);
	struct buffer encoded = BUFFER_INIT(JOB_TEXT_MAX);

	add_group_for_one_job(w);
	assert_int_equal(job_steps_encode(steps, 2, &encoded), OK);
	spec.steps = buffer_bytes(&encoded);
	const struct job_entry *pinned = submit_spec(w, ALICE, &spec);

	buffer_fini(&encoded);
	finish(w, pinned);
	SUBMIT(BOB, .group = "single");
	act_good(w, pinned->id, JOB_ACTION_RESUME, "");
	assert_int_equal(SUBMIT(BOB, .reserved_cpu_percent = 400, .nodes = 2)->state,
			 JOB_EXECUTING);
}

static uint32_t below(struct rng *rng, uint32_t bound)
{
	return (uint32_t)rng_below(rng, bound);
}

static void submit_random_job(struct world *w, struct rng *rng)
{
	struct job_spec spec = {.command = COMMAND};

	spec.reserved_cpu_percent = 100 * below(rng, 5);
	spec.priority = below(rng, 5) == 0 ? below(rng, 3) : 0;
	spec.timeout_ms = below(rng, 2) ? 0 : 1000 + below(rng, MINUTE_MS);
	spec.preemptible = below(rng, 3) == 0;
	if (spec.reserved_cpu_percent <= 200 && below(rng, 2))
		spec.nodes = 2;
	else if (below(rng, 8) == 0)
		spec.exclusive = true;
	else if (below(rng, 3) == 0)
		spec.constraints = below(rng, 2) ? ON_W1 : ON_W2;
	submit_spec(w, below(rng, 3) ? ALICE : BOB, &spec);
}

static void run_random_events(struct world *w, struct rng *rng)
{
	const struct worker_table *workers = &w->director[w->leader]->workers;
	const struct job_entry *paused[3];
	uint32_t paused_count = below(rng, 4);

	limit_cpu_of_alice(w, 400 + 100 * below(rng, 5));
	for (uint32_t i = 0; i < paused_count; i++)
		paused[i] = paused_job(w, 100 + 100 * below(rng, 4));
	for (int event = 0; event < 30; event++) {
		const struct job_entry *running =
			worker_jobs_first(workers->entries[below(rng, 2)]);
		const uint32_t kind = below(rng, 8);

		if (kind < 4)
			submit_random_job(w, rng);
		else if (kind == 4 && paused_count > 0)
			act_good(w, paused[--paused_count]->id, JOB_ACTION_RESUME, "");
		else if (kind == 5 && running && running->state == JOB_EXECUTING)
			finish(w, running);
		else
			advance(w, below(rng, 5) * (uint64_t)SECOND);
		run_due_turns(w);
	}
}

/* The world fails the test if commits or turns follow each other without end. $SEEDS runs more. */
static void director_settles_after_random_events(void **state)
{
	const char *count = getenv("SEEDS");
	struct rng rng;

	for (uint64_t seed = 1; seed <= strtoull(count ? count : "300", NULL, 10); seed++) {
		if (count)
			print_message("seed %llu\n", (unsigned long long)seed);
		if (seed > 1)
			world_close(*state);
		struct world *w = world_with_four_core_workers(state);

		w->observe = NULL;
		rng_init(&rng, seed);
		run_random_events(w, &rng);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(room_is_used_when_an_urgent_job_takes_the_limit),
		trace_test(plan_settles_when_two_jobs_could_reserve_the_limit),
		trace_test(preemptible_job_is_not_stopped_without_end),
		trace_test(pinned_job_of_a_full_group_keeps_no_room),
		trace_test(director_settles_after_random_events),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
