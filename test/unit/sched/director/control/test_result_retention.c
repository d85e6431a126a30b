/* The rule for keeping results, in jobs that run more than once. */
#include "sched/director/control/context.h"
#include "sched/director/control/results/result_records.h"
#include "sched/shared/api/files.h"
#include "sched/shared/job/records/result_copy.h"
#include "sched/shared/proto/messages/output_protocol.h"
#include "sched/shared/proto/results/result_checks.h"
#include "test/unit/sched/director_talk.h"

#define HOUR (UINT64_C(3600) * SECOND)

static int open_world(void **state)
{
	struct world *w = *state = world_open(1000);

	w->level = SCHEMA_LATEST;
	world_lead(w, 1);
	w->worker[0].can_hold = EXEC_CAP_FILES;
	world_connect(w, 0);
	return 0;
}

static int close_world(void **state)
{
	world_close(*state);
	return 0;
}

static struct copy_outcome copy_at_once(void *context, const struct copy_task *task)
{
	(void)context;
	return (struct copy_outcome){.state = COPY_REPLICATED,
				     .blob = {.size = 2000, .uid = task->uid}};
}

static void pass_seconds(struct world *w, uint32_t seconds)
{
	struct outbox *outbox = outbox_open();

	for (uint32_t i = 0; i < seconds; i++) {
		director_copy_results(w->director[1], w->now_us, w->wall_us, copy_at_once, NULL,
				      outbox);
		w->now_us += SECOND;
		w->wall_us += SECOND;
		world_pump(w);
	}
	outbox_close(outbox);
}

static struct id submit_spec(struct world *w, struct job_spec spec)
{
	struct buffer b;

	if (spec.steps.len == 0)
		spec.command = BYTES("\x91\xa4true");
	spec.exec_options.files.download = BYTES("f\n");
	buffer_init(&b, JOB_SIZE_MAX);
	return submitted_id(
		w, ask(w, RPC_SUBMIT, 1000,
		       submit_request_encode(&(struct submit_request){.spec = spec}, &b), &b));
}

static void act_on(struct world *w, struct id job, enum job_action action)
{
	struct job_action_request request = {.action = action};
	struct buffer b;

	id_format(job, request.prefix);
	buffer_init(&b, FILE_MESSAGE_MAX);
	(void)ask(w, RPC_JOB_ACTION, 1000, job_action_request_encode(&request, &b), &b);
}

static void delete_results(struct world *w, struct id job)
{
	struct results_release_request request = {0};
	struct buffer b;

	id_format(job, request.prefix);
	buffer_init(&b, FILE_MESSAGE_MAX);
	(void)ask(w, RPC_RESULTS_DELETE, 1000, results_release_request_encode(&request, &b), &b);
}

static enum results_fate fate_of(const struct world *w, struct id job)
{
	const struct director *d = w->director[1];

	return results_fate(d, job_index_find(&d->jobs, job));
}

static void a_skipped_dependent_confirms_nothing(void **state)
{
	struct world *w = *state;
	const struct id input = submit_spec(w, (struct job_spec){0});
	char text[ID_TEXT_LEN + 2];

	snprintf(text, sizeof(text), "%s\n", id_text(input).s);
	const struct job_spec dependent = {.exec_options.files.inputs.text = bytes_str(text)};
	const struct id skipped = submit_spec(w, dependent);

	end_job(w, 0, input, 0);
	pass_seconds(w, 4);
	end_job(w, 0, skipped, EXIT_RUN_FAILED);
	act_on(w, skipped, JOB_ACTION_SKIP);
	pass_seconds(w, 1);
	assert_int_equal(look(w, skipped).state, JOB_DONE);
	assert_int_equal(fate_of(w, input), RESULTS_UNCLAIMED);
	const struct id succeeding = submit_spec(w, dependent);

	pass_seconds(w, 4);
	end_job(w, 0, succeeding, 0);
	pass_seconds(w, 1);
	assert_int_equal(fate_of(w, input), RESULTS_CONFIRMED);
}

static void a_deletion_covers_the_right_elements_if_the_clock_is_set_back(void **state)
{
	struct world *w = *state;
	const struct id array = submit_spec(w, (struct job_spec){.array = {1, 2, 1, 1, {0}}});
	const struct id first = job_array_element_id(array, 1);
	const struct id second = job_array_element_id(array, 2);

	end_job(w, 0, first, 0);
	w->wall_us -= 48 * HOUR;
	pass_seconds(w, 2);
	end_job(w, 0, second, 1);
	delete_results(w, array);
	assert_int_equal(fate_of(w, first), RESULTS_DELETED);
	assert_int_equal(fate_of(w, second), RESULTS_DELETED);
	w->wall_us -= 48 * HOUR;
	pass_seconds(w, 2);
	act_on(w, array, JOB_ACTION_RETRY);
	end_job(w, 0, second, 0);
	assert_int_equal(look(w, array).state, JOB_DONE);
	assert_int_equal(fate_of(w, second), RESULTS_UNCLAIMED);
	assert_int_equal(fate_of(w, array), RESULTS_UNCLAIMED);
}

/* Its worker may have dropped the archive, or be gone. */
static void a_retry_keeps_the_copy_of_a_step_that_has_succeeded(void **state)
{
	struct world *w = *state;
	const struct bytes command = BYTES("\x91\xa4true"), anywhere = BYTES("\x91\xa4k!=v");
	const struct job_step list[] = {{.name = "a", .command = command, .constraints = anywhere},
					{.name = "b", .command = command, .constraints = anywhere}};
	AUTO_BUFFER steps = BUFFER_INIT(JOB_SIZE_MAX);
	struct result_copy copy;

	assert_int_equal(job_steps_encode(list, 2, &steps), OK);
	world_member(w, 0, MEMBER_ALIVE);
	const struct id job =
		submit_spec(w, (struct job_spec){.steps = buffer_bytes(&steps), .replicate = true});
	const struct attempt succeeded = {job, 0, 1};

	end_job(w, 0, job, 0);
	end_job(w, 0, job, 1);
	assert_int_equal(look(w, job).state, JOB_FAILED);
	pass_seconds(w, 2);
	world_cut(w, 0);
	act_on(w, job, JOB_ACTION_RETRY);
	pass_seconds(w, 120);
	assert_false(job_state_is_ended(look(w, job).state));
	assert_true(result_copy_find(w->kv, succeeded, &copy));
	assert_true(copy.needed);
	cancel(w, job);
	delete_results(w, job);
	pass_seconds(w, 4);
	assert_true(result_copy_find(w->kv, succeeded, &copy));
	assert_false(copy.needed);
}

static struct attempt kept; /* the last archive that a worker was asked to keep */

static void observe_keep_requests(struct world *w)
{
	for (size_t i = w->first; i < w->last; i++) {
		const struct effect *effect = &w->note[i % NOTES].effect;
		struct output_request arguments;
		struct rpc_request request;

		if (effect->kind != EFFECT_FRAME || effect->frame.type != FRAME_REQUEST)
			continue;
		assert_int_equal(rpc_request_decode(effect->frame.body, &request), OK);
		assert_int_equal(output_request_decode(request.arguments, &arguments), OK);
		if (arguments.use == RESULTS_KEEP)
			kept = arguments.attempt;
	}
}

/* The worker has released the first step's archive for that of the second step's first attempt. */
static void a_lost_retry_keeps_the_previous_step_again(void **state)
{
	struct world *w = *state;
	struct fake *worker = &w->worker[0];
	const struct bytes command = BYTES("\x91\xa4true");
	const struct job_step list[] = {{.name = "a", .command = command},
					{.name = "b", .command = command, .retries = 1}};
	AUTO_BUFFER steps = BUFFER_INIT(JOB_SIZE_MAX);

	assert_int_equal(job_steps_encode(list, 2, &steps), OK);
	const struct id job = submit_spec(
		w, (struct job_spec){.steps = buffer_bytes(&steps), .on_lost = ON_LOST_FAIL});
	const struct attempt previous = {job, 0, 1}, failed = {job, 1, 1}, lost = {job, 1, 2};

	w->observe = observe_keep_requests;
	end_job(w, 0, job, 0);
	end_job(w, 0, job, 1);
	pass_seconds(w, 1);
	assert_true(attempt_equal(worker->ordered, lost));
	fake_report(w, worker, lost, REPORT_REFUSED, CODE_LOST);
	world_pump(w);
	assert_int_equal(look(w, job).state, JOB_FAILED);
	assert_true(attempt_equal(kept, previous));

	/* A worker that has missed the request checks its needed archives when it attaches. */
	const struct result_checks checks = {
		.count = 1, .items = {{.attempt = failed, .state = RESULT_NEEDED}}};
	struct buffer frame = BUFFER_INIT(FRAME_MAX);

	kept = (struct attempt){0};
	fake_say(w, worker, FRAME_RESULT_CHECKS, result_checks_encode(&checks, &frame), &frame);
	observe_keep_requests(w);
	assert_true(attempt_equal(kept, previous));
}

/* If it is lost, no report will correct that. */
static void an_attempt_does_not_inherit_the_report_of_the_last(void **state)
{
	struct job job = {.state = JOB_QUEUED,
			  .attempt = 1,
			  .spec.command = BYTES("\x91\xa4true"),
			  .results = {.keep_s = 600, .bytes = 0}};

	(void)state;
	job_assign(&job, world_id(1), 1, SECOND);
	assert_int_equal(job.results.keep_s, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(a_skipped_dependent_confirms_nothing, open_world,
						close_world),
		cmocka_unit_test_setup_teardown(
			a_deletion_covers_the_right_elements_if_the_clock_is_set_back, open_world,
			close_world),
		cmocka_unit_test_setup_teardown(a_retry_keeps_the_copy_of_a_step_that_has_succeeded,
						open_world, close_world),
		cmocka_unit_test_setup_teardown(a_lost_retry_keeps_the_previous_step_again,
						open_world, close_world),
		cmocka_unit_test(an_attempt_does_not_inherit_the_report_of_the_last)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
