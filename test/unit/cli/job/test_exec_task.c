#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#include "cli/job/follow/exec_task.h"
#include "core/base/must.h"

static const struct id job = {{1}}, node = {{2}};

/* An errand that keeps its output, its job begun, and a node that hears all and never answers by itself. */
struct stand {
	struct client client;
	int node;
	struct submit_request what;
	struct exec_result is;
	struct exec_task errand;
	struct buffer body;
};

static void answer(struct stand *s, uint64_t request, uint8_t code)
{
	const struct rpc_response a = {.code = code, .body = buffer_bytes(&s->body)};

	assert_true(exec_task_handle_response(&s->errand, request, &a));
	buffer_clear(&s->body);
}

/* All of stdout comes with it, and of stderr nothing. */
static void answer_news(struct stand *s, enum job_state state, const char *out, const char *err)
{
	const struct job_status news = {.job = job,
					.state = state,
					.worker = node,
					.attempt = 1,
					.step_count = 1,
					.cursor = 1,
					.out_size = strlen(out),
					.err_size = strlen(err),
					.out_tail = bytes_str(out)};

	assert_int_equal(job_status_encode(&news, &s->body), OK);
	answer(s, s->errand.job_request_id, EXIT_OK);
}

static void answer_output(struct stand *s, struct bytes out, struct bytes err)
{
	const uint64_t *from = s->errand.output_request.offset;
	const struct output_chunk piece = {.eof = true,
					   .offset = {from[STREAM_OUT], from[STREAM_ERR]},
					   .total = {out.len, err.len},
					   .body = {out, err}};

	assert_int_equal(output_chunk_encode(&piece, &s->body), OK);
	answer(s, s->errand.output_request_id, EXIT_OK);
}

static int begin(void **state)
{
	static struct stand s;
	static const char *const words[] = {"true"};
	static struct buffer command;
	const struct submit_response done = {.job = job};
	int pair[2];

	must(socketpair(AF_UNIX, SOCK_STREAM, 0, pair) == 0);
	s = (struct stand){.client = {.fd = pair[0], .next_request_id = 1}, .node = pair[1]};
	buffer_init(&s.client.out, FRAME_MAX);
	buffer_init(&s.body, FRAME_MAX);
	buffer_init(&command, 256);
	must(string_array_encode(words, 1, &command) == OK);
	s.what.spec.command = buffer_bytes(&command);
	exec_task_init(&s.errand, &s.is, node, &s.what, true);
	exec_task_send(&s.errand, &s.client);
	must(submit_response_encode(&done, &s.body) == OK);
	answer(&s, s.errand.job_request_id, EXIT_OK);
	buffer_fini(&command);
	exec_task_send(&s.errand, &s.client);
	answer_news(&s, JOB_EXECUTING, "", "");
	exec_task_send(&s.errand, &s.client);
	must(s.errand.output_request_id != 0);
	*state = &s;
	return 0;
}

static int end(void **state)
{
	struct stand *s = *state;

	exec_task_fini(&s->errand);
	buffer_fini(&s->body);
	client_close(&s->client);
	close(s->node);
	return 0;
}

static void assert_kept(const struct stand *s, uint32_t stream, struct bytes text)
{
	assert_true(bytes_equal(buffer_bytes(&s->errand.output[stream]), text));
}

static void output_that_came_with_the_result_is_not_taken_again(void **state)
{
	struct stand *s = *state;

	exec_task_send(&s->errand, &s->client);
	answer_news(s, JOB_DONE, "one\n", "wrong\n");
	assert_kept(s, STREAM_OUT, BYTES("one\n"));
	assert_false(s->errand.done);
	answer_output(s, BYTES("one\n"), BYTES("wrong\n"));
	assert_kept(s, STREAM_OUT, BYTES("one\n"));
	assert_kept(s, STREAM_ERR, BYTES("wrong\n"));
	assert_true(s->errand.done);
	assert_int_equal(s->is.code, EXIT_OK);
}

/* A cluster whose clocks differ takes jobs all the same; who may have been accepted is not handed in as another. */
static void a_clock_that_is_off_keeps_no_job_out(void **state)
{
	struct stand *s = *state;

	exec_task_fini(&s->errand);
	s->what.spec.command = BYTES("\x91\xa4true");
	exec_task_init(&s->errand, &s->is, node, &s->what, true);
	exec_task_send(&s->errand, &s->client);
	assert_int_equal(s->errand.key[0], 't');
	answer(s, s->errand.job_request_id, EXIT_CONFIG);
	assert_int_equal(s->errand.key[0], 'k');
	assert_false(s->errand.done);
	exec_task_send(&s->errand, &s->client);
	answer(s, s->errand.job_request_id, EXIT_CONFIG);
	assert_int_equal(s->errand.result->code, EXIT_RUN_FAILED);
}

static void output_is_asked_for_again_while_its_worker_may_come_back(void **state)
{
	struct stand *s = *state;

	exec_task_send(&s->errand, &s->client);
	answer_news(s, JOB_DONE, "", "wrong\n");
	answer(s, s->errand.output_request_id, EXIT_UNAVAILABLE);
	assert_false(s->errand.done);
	s->errand.retry_at_ms = 0;
	exec_task_send(&s->errand, &s->client);
	answer_output(s, BYTES(""), BYTES("wrong\n"));
	assert_kept(s, STREAM_ERR, BYTES("wrong\n"));
	assert_true(s->errand.done);
	assert_int_equal(s->is.code, EXIT_OK);
}

static void a_good_job_without_all_of_its_output_is_no_success(void **state)
{
	struct stand *s = *state;

	exec_task_send(&s->errand, &s->client);
	answer_news(s, JOB_DONE, "", "wrong\n");
	answer(s, s->errand.output_request_id, EXIT_ERROR);
	assert_true(s->errand.done);
	assert_int_equal(s->is.code, EXIT_RUN_FAILED);
}

/* It has a number, and nobody who could be asked for what it wrote. */
static void one_that_its_worker_refused_waits_again(void **state)
{
	struct stand *s = *state;
	const struct job_status refused = {
		.job = job, .state = JOB_QUEUED, .attempt = 1, .step_count = 1, .cursor = 2};

	exec_task_send(&s->errand, &s->client);
	assert_int_equal(job_status_encode(&refused, &s->body), OK);
	answer(s, s->errand.job_request_id, EXIT_OK);
	exec_task_send(&s->errand, &s->client);
	assert_int_equal(s->errand.output_request_id, 0);
	assert_int_equal(s->errand.attempt, 0);
	answer_news(s, JOB_EXECUTING, "", "");
	exec_task_send(&s->errand, &s->client);
	assert_int_not_equal(s->errand.output_request_id, 0);
}

static void output_may_hold_any_byte(void **state)
{
	struct stand *s = *state;

	answer_output(s, BYTES("a\0b"), BYTES(""));
	assert_kept(s, STREAM_OUT, BYTES("a\0b"));
}

static void output_that_is_too_much_to_keep_is_said_to_be_cut(void **state)
{
	static const uint8_t much[OUTPUT_CHUNK_MAX / 2];
	struct stand *s = *state;

	for (size_t len = 0; len <= EXEC_LINE_MAX; len += sizeof(much)) {
		answer_output(s, bytes_of(much, sizeof(much)), BYTES(""));
		s->errand.retry_at_ms = 0;
		exec_task_send(&s->errand, &s->client);
	}
	answer_news(s, JOB_DONE, "", "");
	assert_true(s->errand.done);
	assert_int_equal(s->errand.output[STREAM_OUT].len, EXEC_LINE_MAX);
	assert_non_null(strstr(s->is.reason, "output truncated at"));
	assert_int_equal(s->is.code, EXIT_RUN_FAILED);
}

static void a_gap_fails_a_command_that_succeeded(void **state)
{
	struct stand *s = *state;
	const struct output_chunk after_gap = {.offset = {4, 0}, .body = {BYTES("end\n")}};

	assert_int_equal(output_chunk_encode(&after_gap, &s->body), OK);
	answer(s, s->errand.output_request_id, EXIT_OK);
	answer_news(s, JOB_DONE, "", "");
	assert_true(s->errand.done);
	assert_kept(s, STREAM_OUT, BYTES("end\n"));
	assert_int_equal(s->is.code, EXIT_RUN_FAILED);
}

#define FRESH(test) cmocka_unit_test_setup_teardown(test, begin, end)

int main(void)
{
	const struct CMUnitTest tests[] = {
		FRESH(a_gap_fails_a_command_that_succeeded),
		FRESH(a_clock_that_is_off_keeps_no_job_out),
		FRESH(a_good_job_without_all_of_its_output_is_no_success),
		FRESH(one_that_its_worker_refused_waits_again),
		FRESH(output_is_asked_for_again_while_its_worker_may_come_back),
		FRESH(output_that_came_with_the_result_is_not_taken_again),
		FRESH(output_that_is_too_much_to_keep_is_said_to_be_cut),
		FRESH(output_may_hold_any_byte),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
