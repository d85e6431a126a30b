/* Nodes with the only copy of a result: their expiry. */
#include "sched/director/control/context.h"
#include "sched/shared/api/files.h"
#include "sched/shared/api/workers.h"
#include "test/unit/sched/director_talk.h"

#define EXPIRY_US (UINT64_C(100) * SECOND)
#define KEEP_US   (10 * EXPIRY_US)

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

static void expect_no_expiry(struct world *w)
{
	depart(w);
	pass(w, 2 * KEEP_US);
	assert_true(is_registered(w));
}

static void worker_stays_while_its_results_are_needed(void **state)
{
	(void)save_result(*state, (struct job_spec){0});
	expect_no_expiry(*state);
}

static void input_of_a_waiting_dependent_keeps_its_worker(void **state)
{
	struct world *w = *state;
	char text[ID_TEXT_LEN + 2];

	snprintf(text, sizeof(text), "%s\n", id_text(save_result(w, (struct job_spec){0})).s);
	next_outcome = COPY_UNREACHABLE;
	(void)submit_saving(w,
			    (struct job_spec){.exec_options.files.inputs.text = bytes_str(text)});
	expect_no_expiry(w);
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
	expect_no_expiry(w);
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

#define TEST(name) cmocka_unit_test_setup_teardown(name, open_world, close_world)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(worker_stays_while_its_results_are_needed),
		TEST(input_of_a_waiting_dependent_keeps_its_worker),
		TEST(earlier_step_keeps_its_worker),
		TEST(worker_expires_once_its_results_are_deleted),
		TEST(copied_result_keeps_no_worker),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
