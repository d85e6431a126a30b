/* The deadline that a worker lists in an outage is when its keeper stops the job. */
#include "core/base/rng.h"
#include "core/proto/fetch.h"
#include "sched/shared/api/problem.h"
#include "test/unit/sched/worker_world.h"

#define TERM  4u
#define SEEDS 100u

static uint64_t prolog_token;

static void start_prolog(struct world *w, const struct effect *effect)
{
	(void)w;
	prolog_token = effect->fetch.token;
}

static void end_prolog(struct world *w)
{
	AUTO_BUFFER body = BUFFER_INIT(FRAME_MAX);

	must_ok(fetch_response_encode(&(struct fetch_response){0}, 0, BYTES(""), &body));
	step(w, &(struct event){.kind = EVENT_FETCHED,
				.fetched = {prolog_token, buffer_bytes(&body)}});
	settle(w);
}

static void grant_grace(struct world *w, uint32_t grace_ms)
{
	AUTO_BUFFER graces = BUFFER_INIT(ATTEMPT_GRACES_BYTES);
	struct lease_request request;

	pass(w, 2 * SECOND);
	must_ok(lease_request_decode(buffer_bytes(&last_post(w, FRAME_LEASE_REQUEST)->body),
				     &request));
	if (grace_ms > 0)
		must_ok(attempt_graces_append(
			&graces, &(struct attempt_grace){.attempt = job(1), .grace_ms = grace_ms}));
	SAY(w, anna, FRAME_LEASE_GRANT, lease_grant_encode,
	    &(struct lease_grant){.fence = fence_of(TERM),
				  .sent_us = request.sent_us,
				  .lease_ms = LEASE_MS,
				  .terms.graces = buffer_bytes(&graces)});
}

static uint64_t listed_deadline_us(const struct world *w)
{
	AUTO_PROBLEMS list = {0};

	worker_list_problems(w->worker, w->now_us, w->now_us, true, &list);
	assert_int_equal(list.count, 1);
	assert_int_equal(list.items[0].kind, PROBLEM_JOBS_AT_RISK);
	return list.items[0].deadline_us;
}

/* The last grant may come during the prolog, when the keeper does not have the attempt yet. */
static void job_is_stopped_at_the_listed_deadline(void **state)
{
	(void)state;
	for (uint64_t seed = 0; seed < SEEDS; seed++) {
		struct world *w = world_make();
		struct rng rng;

		rng_init(&rng, seed);
		if (rng_below(&rng, 2))
			w->hooks = (struct hooks_config){.prolog = "before", .timeout_s = 60};
		w->on_fetch = start_prolog;
		restart(w);
		join(w, TERM);
		say_order(w, anna, TERM, 1);
		grant_grace(w,
			    rng_below(&rng, 4) ? LEASE_MS + (uint32_t)rng_below(&rng, 60000) : 0);
		if (!w->alive[1])
			end_prolog(w);
		assert_true(w->alive[1]);
		if (rng_below(&rng, 2)) {
			restart(w);
			pass(w, SECOND);
		}
		const uint64_t deadline_us = listed_deadline_us(w);

		pass(w, deadline_us - 1 - w->now_us);
		assert_int_equal(w->signal, 0);
		pass(w, SECOND); /* the deadline is rounded down */
		assert_int_equal(w->signal, SIGTERM);
		world_end(w);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(job_is_stopped_at_the_listed_deadline),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
