/* Jobs with several tasks or parallel steps: their results, their place and their size. */
#define WORLD_WORKERS 4

#include "sched/shared/job/records/attempt_history.h"
#include "test/unit/sched/director_queue.h"

static struct submit_response response_to(struct world *w, uint64_t call)
{
	const struct heard_answer *answer = answer_of(w, call);
	struct submit_response response;

	assert_int_equal(answer->code, EXIT_OK);
	assert_int_equal(submit_response_decode(bytes_of(answer->body, answer->len), &response),
			 OK);
	return response;
}

#define WARNING(uid, ...) response_to(w, SEND(RPC_SUBMIT, uid, __VA_ARGS__)).warning

static void end_task(struct world *w, struct id job, uint32_t rank, int32_t code)
{
	end_attempt(w, (struct attempt){job, rank, 1}, code);
}

static struct job read_job(struct world *w, struct id id)
{
	struct job job;

	assert_true(job_record_read(w->kv, id, &job));
	return job;
}

static void expect_exit_codes(const struct job *job, const int32_t *codes, uint32_t count)
{
	struct past_attempt attempts[ATTEMPT_HISTORY_MAX];

	assert_int_equal(attempt_history_list(job->history, attempts), count);
	for (uint32_t i = 0; i < count; i++) {
		assert_int_equal(attempts[i].exit_code, codes[attempts[i].step]);
		assert_int_equal(step_results_at(job->step_results, i).attempt, 1);
		assert_int_equal(step_results_at(job->step_results, i).exit_code, codes[i]);
	}
}

static void results_that_arrive_during_a_commit_share_the_next(void **state)
{
	struct world *w = world_with_workers(state, 4, 2);
	const struct id id = SUBMIT(ALICE, .nodes = 4, .tasks_per_node = 2)->id;
	const uint32_t commits = w->commits;
	const int32_t codes[8] = {0};

	for (uint32_t rank = 0; rank < 8; rank++) {
		end_task(w, id, rank, 0);
		if (rank == 3)
			end_task(w, id, rank, 0); /* a worker resends its results */
	}
	world_pump(w);
	const struct job job = read_job(w, id);

	assert_int_equal(job.state, JOB_DONE);
	assert_int_equal(w->commits - commits, 2);
	expect_exit_codes(&job, codes, 8);
	for (int i = 0; i < 4; i++)
		assert_int_equal(w->worker[i].count, 0); /* all were acknowledged */
}

static void first_failure_decides_among_results_that_arrive_together(void **state)
{
	struct world *w = world_with_workers(state, 3, 2);
	const struct id id = SUBMIT(ALICE, .nodes = 3, .tasks_per_node = 2)->id;
	const int32_t codes[] = {0, 7, 0, 9, 143, 0};
	const uint32_t commits = w->commits;

	for (uint32_t rank = 0; rank < 6; rank++)
		end_task(w, id, rank, codes[rank]);
	world_pump(w);
	const struct job job = read_job(w, id);

	assert_int_equal(job.state, JOB_FAILED);
	assert_int_equal(job.exit_code, 7);
	assert_int_equal(w->commits - commits, 3);
	expect_exit_codes(&job, codes, 6);
}

static uint64_t reserved_percent_ms(struct world *w)
{
	struct bytes key = state_key_prefix(STATE_USAGE), name, value;
	struct usage_row row;
	uint64_t sum = 0;

	while (kv_next(w->kv, key, &key, &value) == OK && state_key_kind(key, &name) == STATE_USAGE)
		while (name.data[0] != USAGE_COUNTS && usage_row_take(&value, &row))
			sum += row.totals.cpu_reserved_percent_ms;
	return sum;
}

static void exclusive_worker_is_charged_once_until_its_last_task_ends(void **state)
{
	struct world *w = world_with_workers(state, 1, 4);
	const struct id id = SUBMIT(ALICE, .nodes = 1, .tasks_per_node = 4, .exclusive = true)->id;

	advance(w, 5 * SECOND);
	for (uint32_t rank = 0; rank < 4; rank++) {
		w->brief = rank != 2; /* a millisecond, or else a second */
		end_task(w, id, rank, 0);
	}
	world_pump(w);
	assert_int_equal(reserved_percent_ms(w), 400 * 1000);
}

static void element_with_parallel_steps_keeps_the_place_of_its_array(void **state)
{
	const struct job_step both[] = {{.command = BYTES("\x91\xa4true")},
					{.command = BYTES("\x91\xa4true"), .with_previous = true}};
	AUTO_BUFFER steps = BUFFER_INIT(FRAME_MAX);
	struct world *w = world_with_workers(state, 1, 1);
	const struct id running = SUBMIT(CAROL, .priority = 0)->id;

	assert_int_equal(job_steps_encode(both, 2, &steps), OK);
	const struct id array = SUBMIT(ALICE, .steps = buffer_bytes(&steps),
				       .array = {.first = 1, .last = 2, .step = 1})
					->id;
	const struct id own_later = SUBMIT(ALICE, .priority = 0)->id;
	const struct id other_later = SUBMIT(BOB, .priority = 0)->id;

	end_task(w, running, 0, 0);
	world_pump(w);
	assert_int_equal(read_job(w, job_array_element_id(array, 1)).state, JOB_EXECUTING);
	assert_int_equal(read_job(w, own_later).state, JOB_QUEUED);
	assert_int_equal(read_job(w, other_later).state, JOB_QUEUED);
}

static void job_that_can_never_fit_gets_a_warning(void **state)
{
	struct world *w = world_with_workers(state, 2, 4);

	assert_string_equal(WARNING(ALICE, .nodes = 2, .reserved_cpu_percent = 400), "");
	assert_string_equal(WARNING(ALICE, .nodes = 2, .tasks_per_node = 4), "");
	assert_string_equal(
		WARNING(ALICE, .nodes = 3),
		"the job waits until more workers join: it needs 3, and only 2 can run it");
	assert_non_null(strstr(WARNING(ALICE, .nodes = 2, .reserved_cpu_percent = 500),
			       "no eligible worker is large enough (w1: needs 5 CPU, has 4)"));
	assert_non_null(
		strstr(WARNING(ALICE, .nodes = 2, .tasks_per_node = 5), "needs 5 slots, has 4"));
	assert_non_null(strstr(WARNING(ALICE, .reserved_cpu_percent = 500), "runs there alone"));
	assert_string_equal(
		WARNING(ALICE, .layouts = {8, 1, 3, false}, .reserved_cpu_percent = 800), "");
	assert_non_null(
		strstr(WARNING(ALICE, .layouts = {9, 1, 3, false}, .reserved_cpu_percent = 900),
		       "waits until more workers join"));
}

static void set_labels(struct world *w, int i, const char *labels)
{
	struct node_info info = {.id = w->worker[i].id, .roles = ROLE_WORKER};
	const struct notification update = {
		.kind = NOTIFY_MEMBER,
		.member = {.view = VIEW_ALL, .state = MEMBER_ALIVE, .info = &info}};

	snprintf(info.name, sizeof(info.name), "w%d", i);
	snprintf(info.labels, sizeof(info.labels), "%s", labels);
	for (int d = 0; d < DIRECTORS; d++)
		world_tell(w, d, &update);
	world_pump(w);
}

static void job_that_needs_a_gpu_only_worker_gets_a_warning(void **state)
{
	struct world *w = world_with_workers(state, 2, 4);

	set_labels(w, 0, "gpu_only=yes");
	assert_string_equal(WARNING(ALICE, .priority = 0), "");
	assert_non_null(strstr(WARNING(ALICE, .nodes = 2),
			       "it needs 2, and only 1 can run it (w0: kept for GPU jobs)"));
	assert_non_null(
		strstr(WARNING(ALICE, .layouts = {8, 1, 3, false}, .reserved_cpu_percent = 800),
		       "waits until more workers join"));
	set_labels(w, 1, "gpu_only=yes");
	assert_non_null(strstr(WARNING(ALICE, .priority = 0),
			       "no eligible worker can run it (w1: kept for GPU jobs)"));
}

static void gpu_only_takes_any_value_but_a_no(void **state)
{
	const char *const kept[] = {"gpu_only=true", "a=b,gpu_only=On", "gpu_only=1",
				    "gpu_only=ture"};
	const char *const open[] = {"gpu_only=no", "gpu_only=FALSE", "gpu_only=0", "gpu_only2=yes"};
	struct world *w = world_with_workers(state, 1, 4);

	for (size_t i = 0; i < sizeof(kept) / sizeof(*kept); i++) {
		set_labels(w, 0, kept[i]);
		assert_non_null(strstr(WARNING(ALICE, .priority = 0), "kept for GPU jobs"));
		set_labels(w, 0, open[i]);
		assert_string_equal(WARNING(ALICE, .priority = 0), "");
	}
}

static bool why_says(struct world *w, struct id job, const char *text)
{
	return says(why(w, find_job(w, job)), text);
}

static void why_counts_the_tasks_for_each_worker(void **state)
{
	struct world *w = world_with_workers(state, 2, 4);

	SUBMIT(ALICE, .nodes = 2, .exclusive = true);
	assert_true(why_says(
		w,
		SUBMIT(ALICE, .nodes = 2, .layouts = {7, 2, 7, false}, .reserved_cpu_percent = 400)
			->id,
		"needs 2 workers with room for 4 tasks each;"));
	assert_true(why_says(w, SUBMIT(ALICE, .nodes = 2, .tasks_per_node = 3)->id,
			     "needs 2 workers with room for 3 tasks each;"));
	assert_true(why_says(w, SUBMIT(ALICE, .nodes = 2)->id, "needs 2 workers with room;"));
}

static void why_counts_the_workers_that_are_out_of_service(void **state)
{
	struct world *w = world_with_workers(state, 2, 4);

	world_cut(w, 1);
	assert_true(why_says(w, SUBMIT(ALICE, .nodes = 2)->id,
			     "large enough: 1, with room now: 1; out of service: 1"));
}

static void exclusive_job_gets_no_preassigned_neighbour(void **state)
{
	struct world *w = world_with_workers(state, 1, 2);

	w->brief = true;
	for (int i = 0; i < 2; i++) {
		end_task(w, SUBMIT(ALICE, .on_lost = ON_LOST_RESTART)->id, 0, 0);
		world_pump(w);
	}
	const struct id exclusive = SUBMIT(ALICE, .exclusive = true)->id;
	const struct id small = SUBMIT(ALICE, .on_lost = ON_LOST_RESTART)->id;

	assert_int_equal(read_job(w, exclusive).state, JOB_EXECUTING);
	assert_int_equal(read_job(w, small).state, JOB_QUEUED);
}

static void why_names_each_task_by_its_rank(void **state)
{
	const char *expected = "it is executing, with task 0 on w0, task 1 on w0";
	struct world *w = world_with_workers(state, 1, 2);
	const struct id id = SUBMIT(ALICE, .nodes = 1, .tasks_per_node = 2)->id;

	assert_true(why_says(w, id, expected));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(results_that_arrive_during_a_commit_share_the_next),
		trace_test(first_failure_decides_among_results_that_arrive_together),
		trace_test(exclusive_worker_is_charged_once_until_its_last_task_ends),
		trace_test(element_with_parallel_steps_keeps_the_place_of_its_array),
		trace_test(job_that_can_never_fit_gets_a_warning),
		trace_test(job_that_needs_a_gpu_only_worker_gets_a_warning),
		trace_test(gpu_only_takes_any_value_but_a_no),
		trace_test(why_counts_the_tasks_for_each_worker),
		trace_test(why_counts_the_workers_that_are_out_of_service),
		trace_test(exclusive_job_gets_no_preassigned_neighbour),
		trace_test(why_names_each_task_by_its_rank),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
