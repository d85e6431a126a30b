/* The copy of a job's interim results, while the job's end is being committed. */
#include "sched/director/control/context.h"
#include "sched/director/control/results/copy_records.h"
#include "sched/director/control/results/result_copies.h"
#include "test/unit/sched/director_talk.h"

static struct copy_outcome copy_at_once(void *context, const struct copy_task *task)
{
	(void)context;
	return (struct copy_outcome){.state = COPY_REPLICATED,
				     .blob = {.size = 2000, .uid = task->uid}};
}

/* The world has no transfer core. */
static void run_copies(struct world *w)
{
	struct outbox *outbox = outbox_open();

	director_copy_results(w->director[w->leader], w->now_us, w->wall_us, copy_at_once, NULL,
			      outbox);
	outbox_close(outbox);
	world_pump(w);
}

static void end_with_results(struct world *w, struct attempt attempt, int32_t code)
{
	struct fake *worker = &w->worker[0];
	const struct attempt_report report = {.node = worker->id,
					      .attempt = attempt,
					      .kind = REPORT_ENDED,
					      .code = code,
					      .started_wall_us = w->wall_us,
					      .ended_wall_us = w->wall_us + SECOND,
					      .results_keep_s = 1000,
					      .results_bytes = 2000};

	assert_non_null(fake_find(worker, attempt));
	fake_find(worker, attempt)->state = HELD_ENDED;
	for (int i = 0; i < 2; i++) { /* a report is repeated once its checkpoint is stored */
		struct buffer body = BUFFER_INIT(FRAME_MAX);

		fake_say(w, worker, FRAME_REPORT, attempt_report_encode(&report, &body), &body);
		world_pump(w);
		run_copies(w);
	}
}

static bool has_pinned_copy(const struct world *w, struct attempt attempt)
{
	struct result_copy copy;

	return result_copy_find(w->kv, attempt, &copy) && result_copy_is_pinned(&copy);
}

/* The job waits for its second attempt, and the schedulers have the results of its first. */
static struct world *world_with_interim_copy(struct id *job)
{
	const struct submit_request request = {
		.spec = {.command = BYTES("\x91\xa4true"),
			 .checkpoint = "state",
			 .exec_options.files.download = BYTES("f\n")}};
	struct buffer body = BUFFER_INIT(JOB_SIZE_MAX);
	struct world *w = world_open(10);

	for (int i = 0; i < DIRECTORS; i++) {
		w->director[i]->config.output_keep_s = 1000;
		w->director[i]->config.history_max = 10;
	}
	w->level = SCHEMA_LATEST;
	world_lead(w, 0);
	w->worker[0].can_hold = UINT32_MAX;
	world_connect(w, 0);
	world_member(w, 0, MEMBER_ALIVE);
	*job = submitted_id(
		w, ask(w, RPC_SUBMIT, 1000, submit_request_encode(&request, &body), &body));
	assert_int_equal(decide(w, "disable", "w0")->code, EXIT_OK);
	assert_int_equal(answer_of(w, by_prefix(w, RPC_JOB_REQUEUE, id_text(*job).s))->code,
			 EXIT_OK);
	end_with_results(w, (struct attempt){*job, 0, 1}, 143);
	assert_int_equal(look(w, *job).state, JOB_QUEUED);

	struct director *d = w->director[w->leader];

	result_copies_move_interim(d, job_index_find(&d->jobs, *job));
	run_copies(w);
	assert_true(has_pinned_copy(w, (struct attempt){*job, 0, 1}));
	return w;
}

static void sweep_and_commit(struct world *w)
{
	copy_records_sweep_soon(w->director[w->leader]);
	world_pass(w, 2 * SECOND);
	world_release(w, STORE_GOOD);
}

static void final_results_are_not_copied_unasked(void **state)
{
	struct id job;
	struct world *w = world_with_interim_copy(&job);

	(void)state;
	assert_int_equal(decide(w, "enable", "w0")->code, EXIT_OK);
	fake_ask(w, &w->worker[0]);
	world_pump(w);
	w->store = STORE_SLOW;
	end_with_results(w, (struct attempt){job, 0, 2}, 0);
	sweep_and_commit(w);
	run_copies(w);
	assert_true(job_state_is_ended(look(w, job).state));
	assert_false(has_pinned_copy(w, (struct attempt){job, 0, 2}));
	world_close(w);
}

static void cancelled_job_keeps_its_copy(void **state)
{
	struct id job;
	struct world *w = world_with_interim_copy(&job);

	(void)state;
	w->store = STORE_SLOW;
	(void)cancel(w, job);
	sweep_and_commit(w);
	assert_int_equal(look(w, job).state, JOB_CANCELLED);
	assert_true(has_pinned_copy(w, (struct attempt){job, 0, 1}));
	world_close(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(final_results_are_not_copied_unasked),
		cmocka_unit_test(cancelled_job_keeps_its_copy),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
