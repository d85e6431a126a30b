/* A new timeout counts once the job's workers have confirmed it. */
#include "core/base/rng.h"
#include "sched/director/control/jobs/timeout_changes.h"
#include "test/unit/sched/director_trace.h"

#define HOUR_MS    UINT64_C(3600000)
#define CONFIRM_US (TIMEOUT_CONFIRM_S * (uint64_t)SECOND)

enum { TASKS = 2, UNREAD_MAX = 256, SEEDS = 150, ACTIONS = 60 };

/* What the worker of one task does with FRAME_TIMEOUT. */
static struct keeper_model {
	uint64_t timeout_ms;
	bool is_frozen, has_timed_out;
	struct timeout_change unread[UNREAD_MAX];
	uint32_t unread_count;
} keepers[TASKS];

static struct id job_id;

static void read_changes(struct world *w, struct fake *f)
{
	struct keeper_model *keeper = &keepers[f - w->worker];

	for (uint32_t i = 0; i < keeper->unread_count; i++) {
		const struct timeout_change *change = &keeper->unread[i];
		const struct timeout_answer answer = {change->attempt, change->serial,
						      keeper->has_timed_out};
		struct buffer body = BUFFER_INIT(FRAME_MAX);

		keeper->timeout_ms = change->timeout_ms;
		if (answer.serial != 0)
			fake_say(w, f, FRAME_TIMEOUT_ANSWER, timeout_answer_encode(&answer, &body),
				 &body);
	}
	keeper->unread_count = 0;
}

static void receive_timeout(struct world *w, struct fake *f, struct bytes body)
{
	struct keeper_model *keeper = &keepers[f - w->worker];

	assert_true(keeper->unread_count < UNREAD_MAX);
	struct timeout_change *change = &keeper->unread[keeper->unread_count++];

	assert_int_equal(timeout_change_decode(body, change), OK);
	if (!keeper->is_frozen)
		read_changes(w, f);
}

static void thaw(struct world *w, uint32_t task)
{
	keepers[task].is_frozen = false;
	read_changes(w, &w->worker[task]);
	world_pump(w);
}

static uint64_t recorded_ms(const struct world *w)
{
	const struct state_key key = state_key_job(job_id);
	struct bytes value;
	struct job job;

	assert_int_equal(kv_get(w->kv, state_key_bytes(&key), &value), OK);
	assert_int_equal(job_decode(value, &job), OK);
	return job.spec.timeout_ms;
}

static void check_no_worker_is_early(struct world *w)
{
	for (uint32_t task = 0; task < TASKS; task++)
		assert_true(keepers[task].timeout_ms >= recorded_ms(w));
}

static void expect_everywhere(const struct world *w, uint64_t timeout_ms)
{
	assert_int_equal(recorded_ms(w), timeout_ms);
	for (uint32_t task = 0; task < TASKS; task++)
		assert_int_equal(keepers[task].timeout_ms, timeout_ms);
}

/* A job of two nodes with a timeout of five hours. */
static struct world *world_with_job(void **state)
{
	const struct submit_request request = {.spec = {.command = BYTES("\x91\xa4true"),
							.nodes = TASKS,
							.timeout_ms = 5 * HOUR_MS}};
	struct buffer body = BUFFER_INIT(FRAME_MAX);
	struct world *w = empty_world(state);

	w->receive_timeout = receive_timeout;
	w->observe = NULL;
	for (int task = 0; task < TASKS; task++) {
		keepers[task] = (struct keeper_model){.timeout_ms = request.spec.timeout_ms};
		world_member(w, task, MEMBER_ALIVE);
		world_connect(w, task);
	}
	job_id = submitted_id(w,
			      ask(w, RPC_SUBMIT, 0, submit_request_encode(&request, &body), &body));
	advance(w, SECOND);
	assert_int_equal(w->worker[0].count + w->worker[1].count, TASKS);
	w->observe = check_no_worker_is_early;
	return w;
}

static const struct heard_answer *set_timeout(struct world *w, uint64_t timeout_ms)
{
	struct job_set_request request = {.timeout_ms = timeout_ms};
	struct buffer body = BUFFER_INIT(FRAME_MAX);

	id_format(job_id, request.prefix);
	return answer_of(w, ask(w, RPC_JOB_SET, 0, job_set_request_encode(&request, &body), &body));
}

static void expect_answer(const struct heard_answer *answer, uint8_t code, const char *text)
{
	assert_true(answer->came);
	if (answer->code != code || !strstr(answer->why, text))
		fail_msg("the answer is %u, `%s`", answer->code, answer->why);
}

static void extension_waits_for_every_worker(void **state)
{
	struct world *w = world_with_job(state);

	keepers[1].is_frozen = true;
	const struct heard_answer *answer = set_timeout(w, 9 * HOUR_MS);

	advance(w, SECOND);
	assert_false(answer->came);
	assert_int_equal(recorded_ms(w), 5 * HOUR_MS);
	expect_answer(set_timeout(w, 7 * HOUR_MS), EXIT_NO_DIRECTOR, "an earlier change");
	thaw(w, 1);
	expect_answer(answer, EXIT_OK, "");
	expect_everywhere(w, 9 * HOUR_MS);
}

static void unconfirmed_change_is_withdrawn(void **state)
{
	struct world *w = world_with_job(state);

	for (uint64_t hours = 1; hours <= 9; hours += 8) {
		keepers[1].is_frozen = true;
		const struct heard_answer *answer = set_timeout(w, hours * HOUR_MS);

		advance(w, CONFIRM_US);
		expect_answer(answer, EXIT_ERROR, "the job is unchanged");
		thaw(w, 1);
		expect_everywhere(w, 5 * HOUR_MS);
	}
}

static void extension_after_the_timeout_is_refused(void **state)
{
	struct world *w = world_with_job(state);

	keepers[0].has_timed_out = true;
	expect_answer(set_timeout(w, 9 * HOUR_MS), EXIT_ERROR, "reached its timeout");
	expect_everywhere(w, 5 * HOUR_MS);
}

static void worker_that_attaches_again_keeps_the_offer(void **state)
{
	struct world *w = world_with_job(state);

	keepers[1].is_frozen = true;
	const struct heard_answer *answer = set_timeout(w, 9 * HOUR_MS);

	connect_worker(w, "w1");
	thaw(w, 1);
	expect_answer(answer, EXIT_OK, "");
	expect_everywhere(w, 9 * HOUR_MS);
}

static void shorter_timeout_that_is_lost_after_its_commit_arrives_later(void **state)
{
	struct world *w = world_with_job(state);

	w->store = STORE_SLOW;
	const struct heard_answer *answer = set_timeout(w, HOUR_MS);

	disconnect(w, "w2");
	world_release(w, STORE_GOOD);
	advance(w, CONFIRM_US);
	expect_answer(answer, EXIT_ERROR, "the change is recorded");
	world_fail_over(w);
	connect_worker(w, "w2");
	expect_everywhere(w, HOUR_MS);
}

/* --- Random faults --- */

static struct {
	const struct heard_answer *answer; /* NULL: no request is outstanding */
	uint64_t timeout_ms;
	uint32_t successes, failures;
} client;

static void check_rules(struct world *w)
{
	check_no_worker_is_early(w);
	if (!client.answer || !client.answer->came)
		return;
	if (client.answer->code == EXIT_OK)
		expect_everywhere(w, client.timeout_ms);
	client.successes += client.answer->code == EXIT_OK;
	client.failures += client.answer->code != EXIT_OK;
	client.answer = NULL;
}

static void reconnect(struct world *w, uint32_t task)
{
	keepers[task].unread_count = 0;
	world_connect(w, (int)task);
}

static void act_at_random(struct world *w, struct rng *rng)
{
	static const enum store_mode outcomes[] = {STORE_GOOD, STORE_UNSURE, STORE_FORGETS};
	const uint32_t task = (uint32_t)rng_below(rng, TASKS);

	switch (rng_below(rng, 10)) {
	case 0:
		keepers[task].is_frozen = true;
		break;
	case 1:
	case 2:
		thaw(w, task);
		break;
	case 3:
		reconnect(w, task);
		break;
	case 4:
		w->store = STORE_SLOW;
		break;
	case 5:
		world_release(w, outcomes[rng_below(rng, 3)]);
		break;
	case 6:
		advance(w, rng_below(rng, 2 * CONFIRM_US));
		break;
	case 7:
		/* A successor serves only once the earlier batches are applied or lost. */
		if (rng_below(rng, 2))
			world_release(w, STORE_UNSURE);
		world_lead(w, 1 - w->leader);
		world_release(w, STORE_FORGETS);
		break;
	default:
		if (client.answer)
			break;
		client.timeout_ms = rng_between(rng, 1, 9) * HOUR_MS;
		client.answer = set_timeout(w, client.timeout_ms);
	}
	check_rules(w);
}

/* No worker ever has less time than the record shows. Success means that all have the new timeout.
 * Every request is answered, and once the faults end, all have what the record shows. */
static void rules_hold_under_random_faults(void **state)
{
	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		struct rng rng;

		rng_init(&rng, seed);
		if (seed > 1)
			world_close(*state);
		struct world *w = world_with_job(state);

		w->observe = check_rules;
		for (int i = 0; i < ACTIONS; i++)
			act_at_random(w, &rng);
		world_release(w, STORE_GOOD);
		for (uint32_t task = 0; task < TASKS; task++)
			thaw(w, task);
		advance(w, 2 * CONFIRM_US);
		assert_null(client.answer);
		expect_everywhere(w, recorded_ms(w));
	}
	assert_true(client.successes > SEEDS);
	assert_true(client.failures > SEEDS);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(extension_waits_for_every_worker),
		trace_test(unconfirmed_change_is_withdrawn),
		trace_test(extension_after_the_timeout_is_refused),
		trace_test(worker_that_attaches_again_keeps_the_offer),
		trace_test(shorter_timeout_that_is_lost_after_its_commit_arrives_later),
		trace_test(rules_hold_under_random_faults),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
