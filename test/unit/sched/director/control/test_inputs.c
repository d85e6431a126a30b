/* Inputs and the copies of their results: retention, failover and the schema gate. */
#include "sched/director/control/context.h"
#include "sched/director/control/results/result_copies.h"
#include "sched/shared/api/files.h"
#include "sched/shared/job/records/result_copy.h"
#include "test/unit/sched/director_talk.h"

#define MINUTE  (60 * (uint64_t)SECOND)
#define HISTORY 4u

static enum copy_state next_outcome;
static uint32_t task_count;
static bool reads_worker;
static copy_lookup *lookup;

static struct copy_outcome copy_at_once(void *context, const struct copy_task *task)
{
	(void)context;
	task_count++;
	return (struct copy_outcome){.state = next_outcome,
				     .reads_worker = reads_worker,
				     .may_improve = next_outcome == COPY_UNREACHABLE,
				     .blob = {.size = 2000, .uid = task->uid}};
}

/* The world has no transfer core. Lets four seconds pass. */
static void settle(struct world *w)
{
	struct outbox *outbox = outbox_open();

	for (int i = 0; i < 4; i++) {
		director_copy_results(w->director[w->leader], w->now_us, w->wall_us, lookup, NULL,
				      outbox);
		w->now_us += SECOND;
		w->wall_us += SECOND;
		world_pump(w);
	}
	outbox_close(outbox);
}

static struct copy_outcome count_task(void *context, const struct copy_task *task)
{
	uint32_t *count = context;

	(void)task;
	++*count;
	return (struct copy_outcome){.state = COPY_PENDING, .reads_worker = reads_worker};
}

static uint32_t count_pending_tasks(struct world *w)
{
	struct outbox *outbox = outbox_open();
	uint32_t count = 0;

	director_copy_results(w->director[w->leader], w->now_us, w->wall_us, count_task, &count,
			      outbox);
	outbox_close(outbox);
	return count;
}

static int open_world(void **state)
{
	struct world *w = *state = world_open(1000);
	const struct director_config config = {.self = world_id(0xd1),
					       .boot = 1,
					       .lease_ms = LEASE_MS,
					       .history_max = HISTORY,
					       .history_keep_s = 600,
					       .output_keep_s = 600};

	director_close(w->director[1]);
	w->director[1] = director_open(&config, w->kv);
	w->level = SCHEMA_LATEST;
	world_lead(w, 1);
	w->worker[0].can_hold = EXEC_CAP_FILES;
	world_connect(w, 0);
	next_outcome = COPY_REPLICATED;
	task_count = 0;
	reads_worker = false;
	lookup = copy_at_once;
	return 0;
}

static int close_world(void **state)
{
	world_close(*state);
	return 0;
}

static struct id submit_spec(struct world *w, struct job_spec spec)
{
	struct buffer b;

	spec.command = BYTES("\x91\xa4true");
	buffer_init(&b, JOB_SIZE_MAX);
	return submitted_id(
		w, ask(w, RPC_SUBMIT, 1000,
		       submit_request_encode(&(struct submit_request){.spec = spec}, &b), &b));
}

static struct id submit_producer(struct world *w, uint32_t elements)
{
	return submit_spec(
		w, (struct job_spec){
			   .exec_options.files.download = BYTES("f\n"),
			   .array = {elements > 0, elements, elements > 0, elements > 0, {0}}});
}

/* It waits for a worker with a label that none has. */
static struct id submit_dependent(struct world *w, struct id input)
{
	char text[ID_TEXT_LEN + 2];

	snprintf(text, sizeof(text), "%s\n", id_text(input).s);
	return submit_spec(w, (struct job_spec){.constraints = BYTES("\x91\xa3k=v"),
						.exec_options.files.inputs.text = bytes_str(text)});
}

/* After this, only a dependent keeps the job's copies. */
static void confirm_results(struct world *w, struct id job)
{
	struct results_release_request request = {0};
	struct buffer b;

	id_format(job, request.prefix);
	buffer_init(&b, FILE_MESSAGE_MAX);
	(void)ask(w, RPC_RESULTS_CONFIRM, 1000, results_release_request_encode(&request, &b), &b);
	assert_int_equal(job_index_find(&w->director[1]->jobs, job)->results_fate,
			 RESULTS_CONFIRMED);
}

static uint32_t count_rows(const struct world *w, enum state_kind kind)
{
	struct bytes key = state_key_prefix(kind), value, name;
	uint32_t count = 0;

	while (kv_next(w->kv, key, &key, &value) == OK && state_key_kind(key, &name) == kind)
		count++;
	return count;
}

static void pass_minutes(struct world *w, uint32_t minutes)
{
	for (const uint64_t end_us = w->now_us + minutes * MINUTE; w->now_us < end_us;)
		settle(w);
}

static void an_input_outlasts_the_history_until_its_dependent_ends(void **state)
{
	struct world *w = *state;
	const uint32_t elements = 3 * HISTORY;
	const struct id array = submit_producer(w, elements),
			dependent = submit_dependent(w, array);

	for (uint32_t i = 1; i <= elements; i++)
		end_job(w, 0, job_array_element_id(array, i), 0);
	assert_int_equal(look(w, dependent).state, JOB_PENDING);
	settle(w);
	assert_int_equal(look(w, dependent).state, JOB_QUEUED);
	pass_minutes(w, 12);
	assert_int_equal(count_rows(w, STATE_JOB), elements + 2);
	assert_int_equal(count_rows(w, STATE_RESULT_COPY), elements);
	cancel(w, dependent);
	pass_minutes(w, 14);
	assert_int_equal(count_rows(w, STATE_JOB), 0);
	assert_int_equal(count_rows(w, STATE_RESULT_COPY), 0);
}

static void a_dependent_waits_until_its_failed_input_expires(void **state)
{
	struct world *w = *state;
	const struct id input = submit_producer(w, 0), dependent = submit_dependent(w, input);

	end_job(w, 0, input, 1);
	pass_minutes(w, 8);
	assert_int_equal(look(w, dependent).state, JOB_PENDING);
	pass_minutes(w, 3);
	assert_int_equal(look(w, dependent).state, JOB_CANCELLED);
	assert_non_null(strstr(look(w, dependent).reason, "has expired"));
	assert_int_equal(task_count, 0);
}

static void a_dependent_stops_naming_a_worker_that_has_returned(void **state)
{
	struct world *w = *state;
	const struct id input = submit_producer(w, 0), dependent = submit_dependent(w, input);

	next_outcome = COPY_UNREACHABLE;
	end_job(w, 0, input, 0);
	world_cut(w, 0);
	settle(w);
	assert_non_null(strstr(look(w, dependent).reason, "waits for worker"));
	world_connect(w, 0);
	settle(w);
	assert_non_null(strstr(look(w, dependent).reason, "no node that has the files"));
}

static void a_copy_committed_between_two_terms_releases_the_dependent(void **state)
{
	struct world *w = *state;
	const struct id input = submit_producer(w, 0), dependent = submit_dependent(w, input);
	const struct notification no_leader = {.kind = NOTIFY_LEADER, .leader.epoch = {1, w->term}};

	end_job(w, 0, input, 0);
	world_pass(w, SECOND);
	w->store = STORE_SLOW;
	settle(w);
	world_tell(w, 1, &no_leader);
	for (size_t i = 0; i < w->slow_count; i++)
		world_commit(w, &w->slow[i], STORE_UNSURE);
	assert_int_equal(count_rows(w, STATE_RESULT_COPY), 1);
	w->store = STORE_GOOD;
	world_lead(w, 1);
	settle(w);
	assert_int_equal(look(w, dependent).state, JOB_QUEUED);
}

static void a_start_whose_commit_was_in_doubt_releases_the_dependent(void **state)
{
	struct world *w = *state;
	struct job_dependency after = {.condition = DEPENDENCY_STARTED};
	AUTO_BUFFER encoded = BUFFER_INIT(JOB_RECORD_MAX);
	const struct id blocker = submit_producer(w, 0);

	submit_producer(w, 0); /* takes the other slot */
	const struct id awaited = submit_producer(w, 0);

	id_format(awaited, after.job);
	assert_int_equal(dependencies_encode(&after, 1, &encoded), OK);
	const struct id dependent =
		submit_spec(w, (struct job_spec){.dependencies = buffer_bytes(&encoded)});

	w->store = STORE_UNSURE;
	end_job(w, 0, blocker, 0);
	settle(w);
	w->store = STORE_GOOD;
	settle(w);
	assert_int_equal(look(w, awaited).state, JOB_EXECUTING);
	assert_int_equal(look(w, dependent).state, JOB_QUEUED);
}

static void an_idle_worker_stays_while_copies_wait_for_their_turn(void **state)
{
	struct world *w = *state;
	const struct director *d = w->director[1];
	const struct id input = submit_producer(w, 0);

	submit_dependent(w, input);
	end_job(w, 0, input, 0);
	assert_true(result_copies_may_need(d, worker_table_find(&d->workers, w->worker[0].id)));
	settle(w);
	assert_false(result_copies_may_need(d, worker_table_find(&d->workers, w->worker[0].id)));
}

static void an_audit_of_a_stored_input_does_not_keep_its_worker(void **state)
{
	struct world *w = *state;
	struct director *d = w->director[1];
	const struct id input = submit_producer(w, 0);

	submit_dependent(w, input);
	end_job(w, 0, input, 0);
	settle(w);
	next_outcome = COPY_PENDING;
	result_copies_audit_soon(d);
	settle(w);
	assert_int_equal(count_pending_tasks(w), 1);
	assert_false(result_copies_may_need(d, worker_table_find(&d->workers, w->worker[0].id)));
	reads_worker = true; /* to repair the copy */
	settle(w);
	assert_true(result_copies_may_need(d, worker_table_find(&d->workers, w->worker[0].id)));
}

static void a_new_director_checks_every_copy(void **state)
{
	struct world *w = *state;
	const struct id job =
		submit_spec(w, (struct job_spec){.replicate = true,
						 .exec_options.files.download = BYTES("f\n")});
	struct result_copy copy = {0};

	end_job(w, 0, job, 0);
	settle(w);
	assert_true(result_copy_find(w->kv, (struct attempt){job, 0, 1}, &copy));
	assert_int_equal(copy.state, COPY_REPLICATED);
	next_outcome = COPY_SINGLE;
	world_fail_over(w);
	settle(w);
	assert_true(result_copy_find(w->kv, (struct attempt){job, 0, 1}, &copy));
	assert_int_equal(copy.state, COPY_SINGLE);
}

static void a_copy_is_not_checked_before_its_record_is_committed(void **state)
{
	struct world *w = *state;
	const struct id job = submit_producer(w, 0);

	submit_dependent(w, job);
	end_job(w, 0, job, 0);
	w->store = STORE_SLOW;
	settle(w);
	assert_int_equal(task_count, 1);
	result_copies_audit_soon(w->director[1]);
	settle(w);
	assert_int_equal(task_count, 1);
	world_release(w, STORE_GOOD);
	settle(w);
	assert_int_equal(task_count, 2);
}

static void retry(struct world *w, struct id job)
{
	struct job_action_request request = {.action = JOB_ACTION_RETRY};
	struct buffer b = BUFFER_INIT(FRAME_MAX);

	id_format(job, request.prefix);
	ask(w, RPC_JOB_ACTION, 1000, job_action_request_encode(&request, &b), &b);
}

static void a_retry_cancels_the_copy_of_the_previous_attempt(void **state)
{
	struct world *w = *state;
	const struct id job =
		submit_spec(w, (struct job_spec){.replicate = true,
						 .exec_options.files.download = BYTES("f\n")});

	next_outcome = COPY_PENDING;
	end_job(w, 0, job, 1);
	settle(w);
	assert_int_equal(count_pending_tasks(w), 1);
	retry(w, job);
	settle(w);
	assert_int_equal(count_pending_tasks(w), 0);
}

static void a_copy_that_is_no_longer_wanted_ends_at_once(void **state)
{
	struct world *w = *state;
	const struct director *d = w->director[1];
	const struct id job =
		submit_spec(w, (struct job_spec){.replicate = true,
						 .exec_options.files.download = BYTES("f\n")});

	next_outcome = COPY_PENDING;
	end_job(w, 0, job, 1);
	settle(w);
	assert_true(result_copies_deadline_us(d) > w->now_us);
	retry(w, job);
	assert_int_equal(result_copies_deadline_us(d), w->now_us);
	settle(w);
	assert_true(result_copies_deadline_us(d) > w->now_us);

	end_job(w, 0, job, 1);
	settle(w);
	world_lead(w, 0);
	assert_true(director_deadline_us(d) <= w->now_us);
}

static void an_input_that_is_needed_again_during_an_audit_is_recorded(void **state)
{
	struct world *w = *state;
	const struct id job = submit_producer(w, 0), dependent = submit_dependent(w, job);
	struct result_copy copy = {0};

	end_job(w, 0, job, 0);
	settle(w);
	confirm_results(w, job);
	next_outcome = COPY_PENDING;
	result_copies_audit_soon(w->director[1]);
	settle(w);
	cancel(w, dependent);
	settle(w);
	assert_int_equal(look(w, dependent).state, JOB_CANCELLED);
	assert_true(result_copy_find(w->kv, (struct attempt){job, 0, 1}, &copy) && !copy.needed);
	submit_dependent(w, job);
	settle(w);
	next_outcome = COPY_REPLICATED;
	settle(w);
	assert_true(result_copy_find(w->kv, (struct attempt){job, 0, 1}, &copy) && copy.needed);
}

static struct copy_outcome copy_only_first_step(void *context, const struct copy_task *task)
{
	next_outcome = task->copy.attempt.step == 0 ? COPY_REPLICATED : COPY_PENDING;
	return copy_at_once(context, task);
}

static void releasing_one_step_keeps_the_task_of_another(void **state)
{
	struct world *w = *state;
	struct result_copy copy = {0};

	w->worker[1].can_hold = UINT32_MAX;
	w->worker[1].slots = 2;
	world_member(w, 1, MEMBER_ALIVE);
	world_connect(w, 1);
	const struct id job =
		submit_spec(w, (struct job_spec){.nodes = 1,
						 .tasks_per_node = 2,
						 .exec_options.files.download = BYTES("f\n")});
	const struct id dependent = submit_dependent(w, job);

	lookup = copy_only_first_step;
	end_job(w, 1, job, 0);
	end_job(w, 1, job, 0);
	settle(w);
	assert_int_equal(count_pending_tasks(w), 1);
	confirm_results(w, job);
	cancel(w, dependent);
	settle(w);
	assert_true(result_copy_find(w->kv, (struct attempt){job, 0, 1}, &copy) && !copy.needed);
	assert_int_equal(count_pending_tasks(w), 1);
}

static void other_results_are_not_copied(void **state)
{
	struct world *w = *state;

	end_job(w, 0, submit_producer(w, 0), 0);
	pass_minutes(w, 2);
	assert_int_equal(task_count, 0);
}

static struct id late_element;
static struct attempt last_copied;

static struct copy_outcome copy_all_but_late_element(void *context, const struct copy_task *task)
{
	if (id_equal(task->copy.attempt.job, late_element))
		return (struct copy_outcome){.state = COPY_PENDING};
	last_copied = task->copy.attempt;
	return copy_at_once(context, task);
}

static void the_search_for_copies_resumes_and_checks_all_at_the_end(void **state)
{
	struct world *w = *state;
	struct dependency_index *inputs = &w->director[1]->jobs.inputs;
	const struct id array = submit_producer(w, 3), dependent = submit_dependent(w, array);

	late_element = job_array_element_id(array, 3);
	lookup = copy_all_but_late_element;
	for (uint32_t i = 1; i <= 3; i++)
		end_job(w, 0, job_array_element_id(array, i), 0);
	settle(w);
	const struct state_key earlier_copy = result_copy_key(last_copied);

	kv_delete(w->kv, state_key_bytes(&earlier_copy));
	dependency_index_mark_dirty(inputs, dependent);
	settle(w);
	assert_int_equal(dependency_index_find(inputs, dependent)->unready_input.index, 3);
	late_element = id_none;
	settle(w);
	assert_int_equal(look(w, dependent).state, JOB_PENDING);
	pass_minutes(w, 2); /* an audit copies it again */
	assert_int_equal(look(w, dependent).state, JOB_QUEUED);
}

#define world_test(name) cmocka_unit_test_setup_teardown(name, open_world, close_world)

int main(void)
{
	const struct CMUnitTest tests[] = {
		world_test(an_input_outlasts_the_history_until_its_dependent_ends),
		world_test(a_dependent_waits_until_its_failed_input_expires),
		world_test(a_dependent_stops_naming_a_worker_that_has_returned),
		world_test(a_copy_committed_between_two_terms_releases_the_dependent),
		world_test(a_start_whose_commit_was_in_doubt_releases_the_dependent),
		world_test(an_idle_worker_stays_while_copies_wait_for_their_turn),
		world_test(an_audit_of_a_stored_input_does_not_keep_its_worker),
		world_test(a_new_director_checks_every_copy),
		world_test(a_copy_is_not_checked_before_its_record_is_committed),
		world_test(a_retry_cancels_the_copy_of_the_previous_attempt),
		world_test(a_copy_that_is_no_longer_wanted_ends_at_once),
		world_test(an_input_that_is_needed_again_during_an_audit_is_recorded),
		world_test(releasing_one_step_keeps_the_task_of_another),
		world_test(the_search_for_copies_resumes_and_checks_all_at_the_end),
		world_test(other_results_are_not_copied),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
