/* A reader that does not follow, whose job's status no longer tells what the worker has. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/base/must.h"
#include "sched/shared/api/job_output.h"

struct world {
	struct job_status status; /* the driver's */
	struct job_status latest; /* the director's */
	uint8_t director_code;
	uint64_t now_us;
	uint64_t received, lost_count;
};

static void on_data(void *context, uint32_t, uint64_t, struct bytes data)
{
	((struct world *)context)->received += data.len;
}

static void on_gap(void *, uint32_t, uint64_t)
{
	fail();
}

static void on_loss(void *context, const struct output_loss *)
{
	((struct world *)context)->lost_count++;
}

static struct world running_job(void)
{
	const struct job_status status = {.job = {{9}},
					  .state = JOB_EXECUTING,
					  .worker = {{1}},
					  .attempt = 1,
					  .step_count = 1};

	return (struct world){.status = status, .latest = status, .now_us = 1};
}

/* The worker knows no attempt. */
static void respond(struct world *w, struct job_output *r, const struct job_output_request *request)
{
	AUTO_BUFFER body = BUFFER_INIT(FRAME_MAX);
	struct rpc_response response = {.code = EXIT_ERROR};

	if (request->method == RPC_JOB_WAIT) {
		must_ok(job_status_encode(&w->latest, &body));
		response = (struct rpc_response){.code = w->director_code,
						 .body = buffer_bytes(&body)};
	}
	if (job_output_handle_response(r, w->now_us, request, &response))
		w->now_us += 200000;
}

static void read_to_end(struct world *w)
{
	const struct output_selection selection = {.step = ""};
	const struct output_sink sink = {{w, on_data, on_gap}, on_loss};
	enum job_output_action action = OUTPUT_WAIT;
	struct job_output_request request;
	struct job_output r;

	assert_int_equal(job_output_init(&r, &selection, &w->status, sink), OUTPUT_ACCEPTED);
	for (uint32_t i = 0; action != OUTPUT_END; i++) {
		assert_true(i < 1000);
		action = job_output_next(&r, w->now_us, 0, &request);
		if (action == OUTPUT_SEND)
			respond(w, &r, &request);
	}
	job_output_fini(&r);
}

static void attempt_that_has_yet_to_start_loses_nothing(void **)
{
	struct world w = running_job();

	read_to_end(&w);
	assert_int_equal(w.lost_count, 0);
}

static void attempt_that_was_evicted_meanwhile_is_lost(void **)
{
	struct world w = running_job();

	w.latest.state = JOB_DONE;
	w.latest.out_size = 100000;
	read_to_end(&w);
	assert_int_equal(w.lost_count, 1);
}

static void newer_record_delivers_short_output(void **)
{
	struct world w = running_job();

	w.latest.state = JOB_DONE;
	w.latest.out_tail = BYTES("hello");
	w.latest.out_size = w.latest.out_tail.len;
	read_to_end(&w);
	assert_int_equal(w.received, w.latest.out_size);
	assert_int_equal(w.lost_count, 0);
}

static void reader_fails_without_a_newer_status(void **)
{
	static const uint8_t codes[] = {EXIT_ERROR, EXIT_NO_DIRECTOR};

	for (size_t i = 0; i < sizeof(codes); i++) {
		struct world w = running_job();

		w.director_code = codes[i];
		read_to_end(&w);
		assert_int_equal(w.lost_count, 1);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(attempt_that_has_yet_to_start_loses_nothing),
		cmocka_unit_test(attempt_that_was_evicted_meanwhile_is_lost),
		cmocka_unit_test(newer_record_delivers_short_output),
		cmocka_unit_test(reader_fails_without_a_newer_status),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
