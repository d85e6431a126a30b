/* Nodes with the only copy of a result: their expiry, and the audit for a scheduler's leave. */
#include "sched/api/files.h"
#include "sched/api/workers.h"
#include "sched/director/control/context.h"
#include "sched/director/control/results/copy_queue.h"
#include "sched/proto/results/held_results.h"
#include "sched/proto/results/result_moves.h"
#include "test/unit/sched/director_talk.h"

#define EXPIRY_US (UINT64_C(100) * SECOND)
#define KEEP_US   (10 * EXPIRY_US)
#define SAFE      MOVE_DONE

static enum copy_state next_outcome;

static int open_world(void **state)
{
	struct world *w = *state = world_open(1000);

	for (int i = 0; i < DIRECTORS; i++) {
		w->director[i]->config.worker_expiry_s = EXPIRY_US / SECOND;
		w->director[i]->config.output_keep_s = KEEP_US / SECOND;
		w->director[i]->config.history_max = 1000;
	}
	w->level = SCHEMA_LATEST;
	world_lead(w, 0);
	for (int i = 0; i < WORKERS; i++)
		w->worker[i].can_hold = EXEC_CAP_FILES;
	world_connect(w, 0);
	next_outcome = COPY_REPLICATED;
	return 0;
}

static int close_world(void **state)
{
	world_close(*state);
	return 0;
}

static struct id submit_saving(struct world *w, struct job_spec spec)
{
	struct buffer body = BUFFER_INIT(JOB_SIZE_MAX);

	if (spec.steps.len == 0)
		spec.command = BYTES("\x91\xa4true");
	spec.exec_options.files.download = BYTES("f\n");
	const struct submit_request request = {.spec = spec};

	return submitted_id(
		w, ask(w, RPC_SUBMIT, 1000, submit_request_encode(&request, &body), &body));
}

static struct id save_result(struct world *w, struct job_spec spec)
{
	const struct id job = submit_saving(w, spec);

	fake_ask(w, &w->worker[0]);
	end_job(w, 0, job, 0);
	return job;
}

/* Takes a second. The world has no transfer core. */
static void run_copies(struct world *w, copy_lookup *lookup)
{
	struct outbox *outbox = outbox_open();

	director_copy_results(w->director[w->leader], w->now_us, w->wall_us, lookup, NULL, outbox);
	outbox_close(outbox);
	w->now_us += SECOND;
	w->wall_us += SECOND;
	world_pump(w);
}

static struct copy_outcome copy_at_once(void *context, const struct copy_task *task)
{
	(void)context;
	return (struct copy_outcome){.state = next_outcome,
				     .blob = {.size = 2000, .uid = task->uid}};
}

static void pass(struct world *w, uint64_t us)
{
	for (const uint64_t end_us = w->now_us + us; w->now_us < end_us;)
		run_copies(w, copy_at_once);
}

/* --- Expiry --- */

static void depart(struct world *w)
{
	world_cut(w, 0);
	world_member(w, 0, MEMBER_DEAD);
	pass(w, LEASE_OVER_US);
}

static bool is_registered(const struct world *w)
{
	return state_find(w->kv, state_key_worker(w->worker[0].id), &(struct bytes){0});
}

static void expect_expiry_after_keeping_time(struct world *w)
{
	depart(w);
	pass(w, KEEP_US - EXPIRY_US);
	assert_true(is_registered(w));
	pass(w, 2 * EXPIRY_US);
	assert_false(is_registered(w));
}

static void worker_stays_for_the_keeping_time(void **state)
{
	(void)save_result(*state, (struct job_spec){0});
	expect_expiry_after_keeping_time(*state);
}

static void waiting_dependent_does_not_keep_a_worker_for_ever(void **state)
{
	struct world *w = *state;
	char text[ID_TEXT_LEN + 2];

	snprintf(text, sizeof(text), "%s\n", id_text(save_result(w, (struct job_spec){0})).s);
	next_outcome = COPY_UNREACHABLE;
	(void)submit_saving(w,
			    (struct job_spec){.exec_options.files.inputs.text = bytes_str(text)});
	expect_expiry_after_keeping_time(w);
}

static void earlier_step_keeps_its_worker(void **state)
{
	struct world *w = *state;
	const struct job_step steps[] = {{.name = "a",
					  .command = BYTES("\x91\xa4true"),
					  .constraints = BYTES("\x91\xa7node=w0")},
					 {.name = "b",
					  .command = BYTES("\x91\xa4true"),
					  .constraints = BYTES("\x91\xa7node=w1")}};
	AUTO_BUFFER encoded = BUFFER_INIT(JOB_SIZE_MAX);

	world_connect(w, 1);
	world_member(w, 0, MEMBER_ALIVE);
	world_member(w, 1, MEMBER_ALIVE);
	assert_int_equal(job_steps_encode(steps, 2, &encoded), OK);
	end_job(w, 1, save_result(w, (struct job_spec){.steps = buffer_bytes(&encoded)}), 0);
	expect_expiry_after_keeping_time(w);
}

static void worker_expires_once_its_results_are_deleted(void **state)
{
	struct world *w = *state;
	struct results_release_request request = {0};
	struct buffer body = BUFFER_INIT(FILE_MESSAGE_MAX);

	id_format(save_result(w, (struct job_spec){0}), request.prefix);
	depart(w);
	pass(w, 2 * EXPIRY_US);
	assert_true(is_registered(w));
	(void)ask(w, RPC_RESULTS_DELETE, 1000, results_release_request_encode(&request, &body),
		  &body);
	pass(w, EXPIRY_US / 2);
	assert_false(is_registered(w));
}

static void copied_result_keeps_no_worker(void **state)
{
	struct world *w = *state;

	(void)save_result(w, (struct job_spec){.replicate = true});
	run_copies(w, copy_at_once);
	depart(w);
	pass(w, EXPIRY_US + 2 * SECOND);
	assert_false(is_registered(w));
}

/* --- A scheduler's leave --- */

static void add_scheduler(struct world *w)
{
	const struct node_info info = {.id = world_id(0x77), .roles = ROLE_SCHEDULER, .name = "s"};

	world_tell(w, w->leader,
		   &(struct notification){
			   .kind = NOTIFY_MEMBER,
			   .member = {.view = VIEW_ALL, .state = MEMBER_ALIVE, .info = &info}});
	pass(w, 4 * SECOND);
}

static bool has_no_blob(void *context, const struct blob_id *id)
{
	(void)context;
	(void)id;
	return false;
}

/* The state of the first job that the director lists, or SAFE. */
static uint32_t check_leave(struct world *w, uint64_t round)
{
	const struct worker_admin_request request = {
		.action = WORKER_ACTION_LEAVE, .node = "s", .leave_round = round};
	struct buffer body = BUFFER_INIT(FRAME_MAX);
	const struct heard_answer *answer =
		answer_of(w, ask(w, RPC_WORKER_RESULTS, 0,
				 worker_admin_request_encode(&request, &body), &body));
	const struct bytes response =
		answer->len > 0 ? bytes_of(answer->body, answer->len) : buffer_bytes(&w->large);
	struct held_results results;

	assert_int_equal(answer->code, EXIT_OK);
	assert_int_equal(held_results_decode(response, &results), OK);
	return held_results_count(&results) > 0 ? held_results_state(&results, 0) : SAFE;
}

static void leave_does_not_rely_on_an_earlier_audit(void **state)
{
	struct world *w = *state;

	w->director[0]->config.has_blob = has_no_blob;
	(void)save_result(w, (struct job_spec){.replicate = true});
	add_scheduler(w);
	next_outcome = COPY_SINGLE; /* the other holder is leaving too */
	assert_int_equal(check_leave(w, 1), MOVE_PENDING);
	pass(w, 4 * SECOND);
	assert_int_equal(check_leave(w, 1), MOVE_NO_SCHEDULER);
}

static void leave_waits_for_the_record_of_a_new_copy(void **state)
{
	struct world *w = *state;

	w->director[0]->config.has_blob = has_no_blob;
	add_scheduler(w);
	(void)save_result(w, (struct job_spec){.replicate = true});
	w->store = STORE_SLOW;
	next_outcome = COPY_SINGLE;
	run_copies(w, copy_at_once);
	assert_int_equal(check_leave(w, 1), MOVE_PENDING);
	world_release(w, STORE_GOOD);
	pass(w, 4 * SECOND);
	assert_int_equal(check_leave(w, 1), MOVE_NO_SCHEDULER);
}

static bool has_finished_copy;

/* Finishes one new copy in each run, and every check of an existing one. */
static struct copy_outcome copy_slowly(void *context, const struct copy_task *task)
{
	if (task->copy.state == COPY_PENDING) {
		if (has_finished_copy)
			return (struct copy_outcome){.state = COPY_PENDING};
		has_finished_copy = true;
	}
	return copy_at_once(context, task);
}

static void backlog_of_new_copies_does_not_delay_a_leave(void **state)
{
	struct world *w = *state;
	uint32_t answer = MOVE_PENDING;

	for (int i = 0; i < 20; i++)
		(void)save_result(w, (struct job_spec){.replicate = true});
	add_scheduler(w);
	for (uint32_t i = 0; i < 2 * COPY_TASKS_MAX; i++)
		(void)save_result(w, (struct job_spec){.replicate = true});
	for (int i = 0; i < 200 && answer == MOVE_PENDING; i++) {
		(void)save_result(w, (struct job_spec){.replicate = true});
		has_finished_copy = false;
		run_copies(w, copy_slowly);
		answer = check_leave(w, 1);
	}
	assert_int_equal(answer, SAFE);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, open_world, close_world)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(worker_stays_for_the_keeping_time),
		TEST(waiting_dependent_does_not_keep_a_worker_for_ever),
		TEST(earlier_step_keeps_its_worker),
		TEST(worker_expires_once_its_results_are_deleted),
		TEST(copied_result_keeps_no_worker),
		TEST(leave_does_not_rely_on_an_earlier_audit),
		TEST(leave_waits_for_the_record_of_a_new_copy),
		TEST(backlog_of_new_copies_does_not_delay_a_leave),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
