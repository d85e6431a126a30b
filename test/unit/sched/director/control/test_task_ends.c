/* A task that succeeds while others of its job run, with each outcome of the commit. */
#define WORLD_WORKERS 3

#include "sched/director/control/txn.h"
#include "sched/shared/job/records/attempt_history.h"
#include "test/unit/sched/director_queue.h"

static void end_task(struct world *w, struct id job, uint32_t rank)
{
	end_attempt(w, (struct attempt){job, rank, 1}, 0);
	world_pump(w);
}

/* In the record, and in the index of the director and of each standby. */
static void expect_running_tasks(struct world *w, struct id id, uint32_t count)
{
	struct past_attempt attempts[ATTEMPT_HISTORY_MAX];
	struct parallel_step tasks[STEPS_MAX];
	struct job job;

	assert_true(job_record_read(w->kv, id, &job));
	assert_int_equal(parallel_steps_list(&job, tasks), WORKERS);
	assert_int_equal(attempt_history_list(job.history, attempts), WORKERS - count);
	for (int i = 0; i < DIRECTORS; i++) {
		const struct job_entry *entry = job_index_find(&w->director[i]->jobs, id);

		assert_true(job_entry_is_committed(entry));
		assert_int_equal(director_stats(w->director[i]).running, count);
		for (entry = entry->next_step; entry; entry = entry->next_step)
			assert_int_equal(entry->state, tasks[entry->step].state);
	}
}

static void each_success_frees_its_slot(void **state)
{
	struct world *w = world_with_workers(state, WORKERS, 1);
	const struct id id = SUBMIT(ALICE, .nodes = WORKERS)->id;

	end_task(w, id, 1);
	expect_running_tasks(w, id, 2);
	end_task(w, id, 0);
	expect_running_tasks(w, id, 1);
	end_task(w, id, 2);
	assert_int_equal(find_job(w, id)->state, JOB_DONE);
}

static struct id end_task_with_outcome(struct world *w, enum store_mode outcome)
{
	const struct id id = SUBMIT(ALICE, .nodes = WORKERS)->id;

	w->store = STORE_SLOW;
	end_task(w, id, 1);
	world_release(w, outcome);
	return id;
}

static void task_runs_on_if_its_success_is_not_committed(void **state)
{
	struct world *w = world_with_workers(state, WORKERS, 1);

	expect_running_tasks(w, end_task_with_outcome(w, STORE_FORGETS), WORKERS);
}

static void success_counts_if_it_commits_after_its_rollback(void **state)
{
	struct world *w = world_with_workers(state, WORKERS, 1);

	expect_running_tasks(w, end_task_with_outcome(w, STORE_UNSURE), WORKERS - 1);
}

/* As from a bug, or a later version. The entry stays, and its record must be validated again. */
static void unreadable_record_is_not_trusted(void **state)
{
	struct world *w = world_with_workers(state, WORKERS, 1);
	const struct id id = SUBMIT(ALICE, .nodes = WORKERS)->id;
	const struct state_key key = state_key_job(id);
	AUTO_BUFFER record = BUFFER_INIT(JOB_RECORD_MAX);
	AUTO_BUFFER encoded = BUFFER_INIT(2 * JOB_RECORD_MAX);
	struct batch batch;
	struct job job;

	assert_true(job_record_read(w->kv, id, &job));
	job.step_results = BYTES("\x91\x91\x63"); /* one result that is too short */
	assert_int_equal(job_encode(&job, &record), OK);
	batch_init(&batch);
	assert_int_equal(batch_put(&batch, state_key_bytes(&key), buffer_bytes(&record)), OK);
	assert_int_equal(batch_encode(&batch, 1, &encoded), OK);
	batch_fini(&batch);
	assert_int_equal(batch_apply(buffer_bytes(&encoded), w->kv), OK);
	const struct notification applied = {
		.kind = NOTIFY_APPLIED,
		.batch = {.batch = buffer_bytes(&encoded), .position = ++w->position}};

	for (int i = 0; i < DIRECTORS; i++) {
		world_tell(w, i, &applied);
		assert_int_equal(txn_read_job(w->director[i],
					      job_index_find(&w->director[i]->jobs, id), &job),
				 ERR_MALFORMED);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(each_success_frees_its_slot),
		trace_test(unreadable_record_is_not_trusted),
		trace_test(task_runs_on_if_its_success_is_not_committed),
		trace_test(success_counts_if_it_commits_after_its_rollback),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
