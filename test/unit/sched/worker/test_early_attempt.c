/* The command of an early start runs only when, and as, it would have run after waiting for its
 * input. */
#include "sched/shared/proto/end_reason.h"
#include "test/unit/sched/worker_world.h"

#define PART_COUNT   1000u
#define SOCKET_LIMIT 160u /* messages that the keeper can queue for a job */

static struct {
	uint32_t messages; /* that the keeper has passed */
	bool has_last;
} passed;

static bool pass_parts(void *context, int32_t pid, uint32_t count)
{
	(void)context;
	(void)pid;
	passed.messages++;
	passed.has_last = count == KEEPER_ALL_PARTS;
	return true;
}

static struct input_status look_up(void *status, struct id job_id, const struct job_files *files)
{
	(void)job_id;
	(void)files;
	return *(const struct input_status *)status;
}

static void report_input(struct world *w, struct input_status status)
{
	worker_check_inputs(w->worker, w->now_us, w->now_us, look_up, &status, w->outbox);
	worker_does(w);
	keeper_pass_parts(w->keeper, &(struct event){.now_us = w->now_us, .wall_us = w->now_us},
			  pass_parts, NULL, w->keeper_outbox);
	keeper_does(w);
	settle(w);
}

static void complete_input(struct world *w)
{
	report_input(w, (struct input_status){.ready = true});
}

/* Job 1 is unpacking under anna, in term 4. */
static int set_up(void **state)
{
	struct world *w = world_make();

	memset(&passed, 0, sizeof(passed));
	w->can_hold = EXEC_CAP_FILES;
	w->keeper = keeper_open(&(struct keeper_config){
		.now_us = w->now_us, .cgroup = "", .capabilities = w->can_hold});
	join(w, 4);
	SAY(w, anna, FRAME_ASSIGNMENT, assignment_encode,
	    &(struct assignment){.fence = fence_of(4),
				 .serial = w->serial[anna.b[0]],
				 .attempt = job(1),
				 .command = BYTES("\x91\xa4true"),
				 .env = BYTES("\x90"),
				 .options.files.upload = {.size = 100, .parts_size = 1000}});
	report_input(w, (struct input_status){.parts.count = PART_COUNT});
	assert_int_equal(w->spawns, 1);
	/* Parts may have arrived before the start, so the worker asks again at once. */
	assert_true(worker_deadline_us(w->worker) <= w->now_us);
	report_input(w, (struct input_status){.parts.count = PART_COUNT});
	*state = w;
	return 0;
}

static int tear_down(void **state)
{
	world_end(*state);
	return 0;
}

static void attempt_starts_with_the_last_part(void **state)
{
	struct world *w = *state;
	struct attempt_report report;

	report_input(w, (struct input_status){.parts = {PART_COUNT, PART_COUNT / 2}});
	assert_int_equal(passed.messages, 1);
	assert_int_not_equal(reported_kind(w, 1, &report), REPORT_STARTED);
	complete_input(w);
	assert_true(passed.has_last);
	assert_int_equal(w->spawns, 1);
	assert_int_equal(reported_kind(w, 1, &report), REPORT_STARTED);
}

static void new_director_gives_its_epoch(void **state)
{
	struct world *w = *state;

	meet(w, bert, "bert");
	say_direct(w, bert, 5);
	say_attached(w, bert, 5);
	say_lease(w, bert, 5);
	complete_input(w);
	assert_false(passed.has_last);
	assert_int_equal(w->spawns, 2);
	assert_string_equal(w->epoch, "1.5");
}

static void cancel_ends_it_unstarted(void **state)
{
	struct world *w = *state;
	struct attempt_report report;

	say_end(w, anna, 4, 1);
	complete_input(w);
	assert_false(passed.has_last);
	assert_int_equal(w->spawns, 1);
	assert_int_equal(reported_kind(w, 1, &report), REPORT_ENDED);
	assert_true(end_reason_is_unstarted(report.end_reason));
}

static struct attempt_report report_after_fault(struct world *w, enum file_fault fault)
{
	struct attempt_report report;

	complete_input(w);
	keeper_gets(w, &(struct event){.kind = EVENT_EXITED,
				       .exited = {.pid = w->pid,
						  .status = FILES_DAMAGE_SIGNAL,
						  .file_fault = (uint8_t)fault}});
	settle(w);
	(void)reported_kind(w, 1, &report);
	return report;
}

/* These need no message on standard error. */
static void marked_damage_is_a_refusal(void **state)
{
	const struct attempt_report report = report_after_fault(*state, FILE_FAULT_DAMAGED);

	assert_int_equal(report.kind, REPORT_REFUSED);
	assert_int_equal(report.code, REFUSAL_DAMAGED_FILES);
}

static void marked_lack_of_room_is_reported(void **state)
{
	assert_int_equal(report_after_fault(*state, FILE_FAULT_NO_ROOM).end_reason,
			 END_REASON_NO_ROOM);
}

static void signal_without_a_mark_is_the_commands(void **state)
{
	assert_int_equal(report_after_fault(*state, FILE_FAULT_NONE).signal, FILES_DAMAGE_SIGNAL);
}

static void restart_gives_it_back(void **state)
{
	struct world *w = *state;
	struct attempt_report report;

	worker_prepare_restart(w->worker, w->now_us, w->outbox);
	worker_does(w);
	say_lease(w, anna, 4);
	assert_false(worker_can_restart(w->worker));
	report_input(w, (struct input_status){.parts.count = PART_COUNT});
	assert_int_equal(keeper_attempt_count(w->keeper), 0);
	assert_int_equal(reported_kind(w, 1, &report), REPORT_REFUSED);
	assert_int_equal(report.code, REFUSAL_WORKER_FAULT);
	assert_false(worker_can_restart(w->worker));
	say_reported(w, anna, 4, 1);
	assert_true(worker_can_restart(w->worker));
}

/* An earlier director would end a multi-node job for the refusal. */
static void restart_keeps_it_while_another_job_runs(void **state)
{
	struct world *w = *state;
	struct attempt_report report;

	say_order(w, anna, 4, 2);
	worker_prepare_restart(w->worker, w->now_us, w->outbox);
	worker_does(w);
	say_lease(w, anna, 4);
	report_input(w, (struct input_status){.parts.count = PART_COUNT});
	assert_int_not_equal(reported_kind(w, 1, &report), REPORT_REFUSED);
	assert_true(worker_can_restart(w->worker));
	child_exits(w, w->pid, 0);
	assert_int_equal(reported_kind(w, 1, &report), REPORT_REFUSED);
}

/* The keeper's lease is still valid, but the director may have given the job up. */
static void no_command_starts_while_detached(void **state)
{
	struct world *w = *state;

	meet(w, bert, "bert");
	say_direct(w, bert, 5);
	complete_input(w);
	assert_false(passed.has_last);
	assert_int_equal(w->spawns, 1);
	assert_int_equal(keeper_attempt_count(w->keeper), 0);
}

static void keeper_loss_before_the_last_part_costs_nothing(void **state)
{
	struct world *w = *state;
	struct attempt_report report;

	keeper_dies(w);
	pass(w, SECOND);
	complete_input(w);
	assert_int_equal(w->spawns, 2);
	assert_int_equal(reported_kind(w, 1, &report), REPORT_STARTED);
}

static void keeper_loss_after_the_last_part_is_a_loss(void **state)
{
	struct world *w = *state;

	w->keeper_mute = true;
	complete_input(w);
	assert_true(passed.has_last);
	w->keeper_mute = false;
	keeper_dies(w);
	pass(w, SECOND);
	assert_non_null(strstr(w->log, "job lost when the keeper exited"));
	assert_int_equal(w->spawns, 1);
}

/* Their count is unknown while the last parts are only being checked. */
static void parts_take_few_messages(void **state)
{
	struct world *w = *state;

	for (uint32_t ready = 0; ready < PART_COUNT; ready++) {
		const uint32_t count = ready < PART_COUNT / 2 ? PART_COUNT : 0;

		report_input(w, (struct input_status){.parts = {count, ready}});
	}
	complete_input(w);
	assert_true(passed.has_last);
	assert_in_range(passed.messages, 2, SOCKET_LIMIT);
}

#define worker_test(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		worker_test(attempt_starts_with_the_last_part),
		worker_test(new_director_gives_its_epoch),
		worker_test(cancel_ends_it_unstarted),
		worker_test(marked_damage_is_a_refusal),
		worker_test(marked_lack_of_room_is_reported),
		worker_test(signal_without_a_mark_is_the_commands),
		worker_test(restart_gives_it_back),
		worker_test(restart_keeps_it_while_another_job_runs),
		worker_test(no_command_starts_while_detached),
		worker_test(keeper_loss_before_the_last_part_costs_nothing),
		worker_test(keeper_loss_after_the_last_part_is_a_loss),
		worker_test(parts_take_few_messages),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
