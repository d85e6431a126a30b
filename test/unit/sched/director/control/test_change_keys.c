/* A change that is sent again with its idempotency key takes effect once. */
#include "core/base/rng.h"
#include "sched/shared/job/spec/idempotency.h"
#include "test/unit/sched/director_trace.h"

#define SEEDS 200

static uint64_t send_retry(struct world *w, const char *key, uint32_t uid)
{
	const struct peer peer = {.id = world_id(0xcc), .link = 900};
	AUTO_BUFFER arguments = BUFFER_INIT(FRAME_MAX);
	AUTO_BUFFER body = BUFFER_INIT(FRAME_MAX);
	struct rpc_request request = {.method = RPC_JOB_ACTION, .uid = uid};
	const uint64_t id = ++w->request;

	assert_int_equal(job_action_encode(JOB_ACTION_RETRY, id_text(trace.job[0]).s, &arguments),
			 OK);
	request.arguments = buffer_bytes(&arguments);
	snprintf(request.key, sizeof(request.key), "%s", key);
	assert_int_equal(rpc_request_encode(&request, &body), OK);
	*answer_of(w, id) = (struct heard_answer){0};
	world_frame(w, w->leader, &peer, FRAME_REQUEST, id, &body);
	world_pump(w);
	return id;
}

static bool has_succeeded(struct world *w, uint64_t request)
{
	return answer_of(w, request)->came && answer_of(w, request)->code == EXIT_OK;
}

static struct job stored_job(struct world *w)
{
	struct job job;

	assert_true(job_record_read(w->kv, trace.job[0], &job));
	return job;
}

/* Let a retry, if there was one, fail again. Returns the number of attempts so far. */
static uint32_t settle(struct world *w)
{
	advance(w, 4 * SECOND);
	if (stored_job(w).state == JOB_EXECUTING)
		exit_job(w, 1, "w1", 1);
	assert_int_equal(stored_job(w).state, JOB_FAILED);
	return stored_job(w).attempt;
}

static struct world *world_with_failed_job(void **state)
{
	struct world *w = world_with_running_job(state, "w1", (struct wanted){0});

	w->observe = NULL;
	assert_int_equal(settle(w), 1);
	return w;
}

static void repeated_retry_takes_effect_once_whatever_the_store_does(void **state)
{
	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		struct world *w = world_with_failed_job(state);
		struct rng rng;

		rng_init(&rng, seed);
		const uint64_t failover_try = rng_below(&rng, 6);

		for (uint64_t i = 0; i < 4; i++) {
			w->store = (enum store_mode)rng_below(&rng, STORE_FULL + 1);
			const uint64_t request = send_retry(w, "key", 0);

			if (i == failover_try) {
				world_fail_over(w);
				connect_worker(w, "w1");
			}
			w->store = STORE_GOOD;
			world_release(w, STORE_GOOD);
			const uint32_t attempts = settle(w);

			assert_in_range(attempts, has_succeeded(w, request) ? 2 : 1, 2);
		}
		assert_true(has_succeeded(w, send_retry(w, "key", 0)));
		assert_int_equal(settle(w), 2);
		world_close(w);
	}
}

static void repetition_waits_for_the_first_try(void **state)
{
	struct world *w = world_with_failed_job(state);

	w->store = STORE_SLOW;
	const uint64_t first = send_retry(w, "key", 0), second = send_retry(w, "key", 0);

	assert_true(answer_of(w, second)->came);
	assert_int_equal(answer_of(w, second)->code, EXIT_NO_DIRECTOR);
	w->store = STORE_GOOD;
	world_release(w, STORE_GOOD);
	assert_true(has_succeeded(w, first));
}

static void key_belongs_to_its_caller(void **state)
{
	struct world *w = world_with_failed_job(state);

	assert_true(has_succeeded(w, send_retry(w, "key", 0)));
	assert_int_equal(settle(w), 2);
	assert_true(has_succeeded(w, send_retry(w, "key", stored_job(w).uid)));
	assert_int_equal(settle(w), 3);
}

static void generated_key_expires_before_a_chosen_one(void **state)
{
	struct world *w = world_with_failed_job(state);
	char generated[JOB_KEY_MAX + 1];

	idempotency_key_generate(0, world_id(1).b, generated); /* the client's clock is ignored */
	for (int round = 0; round < 2; round++) {
		assert_true(has_succeeded(w, send_retry(w, generated, 0)));
		(void)settle(w);
		assert_true(has_succeeded(w, send_retry(w, "chosen", 0)));
		assert_int_equal(settle(w), 3);
	}
	for (uint32_t minute = 0; minute < GENERATED_KEY_TTL_S / 60 + 2; minute++)
		advance(w, 60 * SECOND);
	assert_true(has_succeeded(w, send_retry(w, "chosen", 0)));
	assert_int_equal(settle(w), 3);
	assert_true(has_succeeded(w, send_retry(w, generated, 0)));
	assert_int_equal(settle(w), 4);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(repeated_retry_takes_effect_once_whatever_the_store_does),
		trace_test(repetition_waits_for_the_first_try),
		trace_test(key_belongs_to_its_caller),
		trace_test(generated_key_expires_before_a_chosen_one),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
