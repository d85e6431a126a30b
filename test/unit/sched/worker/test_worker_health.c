/* A full disk, and the timing of health checks. test/lab/workers/health-check runs real ones. */
#include "core/proto/fetch.h"
#include "sched/worker/internal.h"
#include "test/unit/sched/worker_world.h"

static struct world *worker_with_free_bytes(uint64_t bytes)
{
	struct world *w = world_make();

	w->worker->space.disk_size = UINT64_C(1) << 40;
	w->room = bytes;
	join(w, 4);
	return w;
}

static void disk_that_filled_while_idle_starts_no_job(void **state)
{
	struct world *w = worker_with_free_bytes(1u << 30);
	struct attempt_report report;

	(void)state;
	say_order(w, anna, 4, 1);
	assert_int_equal(w->spawns, 1);
	child_exits(w, w->pid, 0);
	pass(w, SECOND / 2);
	w->room = 4096;
	say_order(w, anna, 4, 2);
	assert_int_equal(w->spawns, 1);
	assert_int_equal(reported_kind(w, 2, &report), REPORT_REFUSED);
	assert_int_equal(report.code, REFUSAL_WORKER_FAULT);
	assert_int_equal(last_attach(w).slots, 0);
	assert_string_equal(last_attach(w).self_test.detail, DISK_FULL_REASON);
	assert_true(last_attach(w).self_test.finishes_jobs);
	assert_int_equal(last_attach(w).self_test.finishing_slots, 2);

	say_attached(w, anna, 4);
	say_lease(w, anna, 4);
	w->room = 1u << 30;
	pass(w, 2 * SECOND);
	assert_int_equal(last_attach(w).slots, 2);
	world_end(w);
}

static void idle_worker_reports_its_full_disk(void **state)
{
	struct world *w = worker_with_free_bytes(1u << 30);

	(void)state;
	pass(w, SECOND);
	w->room = 4096;
	for (int i = 0; i < 30 && last_attach(w).slots > 0; i++) {
		say_lease(w, anna, 4);
		pass(w, SECOND);
	}
	assert_string_equal(last_attach(w).self_test.detail, DISK_FULL_REASON);
	world_end(w);
}

static void unknown_free_space_is_not_full(void **state)
{
	struct world *w = worker_with_free_bytes(0);

	(void)state;
	say_order(w, anna, 4, 1);
	assert_int_equal(w->spawns, 1);
	world_end(w);
}

static void run_check(struct health_check *check, uint64_t now_us, struct outbox *outbox)
{
	outbox_clear(outbox);
	health_check_turn(check, "w1", "/data", now_us, outbox);
	assert_int_equal(outbox_count(outbox), 1);
	assert_int_equal(health_check_deadline_us(check), UINT64_MAX);
}

static void end_check(struct health_check *check, uint32_t code, uint64_t now_us,
		      struct outbox *outbox)
{
	struct buffer body;

	buffer_init(&body, 256);
	assert_int_equal(fetch_response_encode(&(struct fetch_response){.status = code}, 0,
					       BYTES(""), &body),
			 OK);
	const struct event event = {
		.kind = EVENT_FETCHED,
		.now_us = now_us,
		.fetched = {.token = check->token, .body = buffer_bytes(&body)}};

	health_check_handle_result(check, &event, outbox);
	buffer_fini(&body);
}

static void failure_during_a_check_causes_another(void **state)
{
	struct outbox *outbox = outbox_open();
	struct health_check check;

	(void)state;
	health_check_init(&check, &(struct health_check_config){"true", 60, 30});
	assert_string_equal(check.problem, "waiting for its first health check");
	run_check(&check, SECOND, outbox);
	check.job_failed = true;
	end_check(&check, 0, 5 * SECOND, outbox);
	assert_string_equal(check.problem, "");
	assert_int_equal(health_check_deadline_us(&check), 7 * SECOND);
	run_check(&check, 7 * SECOND, outbox);
	end_check(&check, 0, 8 * SECOND, outbox);
	assert_int_equal(health_check_deadline_us(&check), 68 * SECOND);
	health_check_fini(&check);
	outbox_close(outbox);
}

static void result_of_a_replaced_command_is_ignored(void **state)
{
	struct outbox *outbox = outbox_open();
	struct health_check check = {0};

	(void)state;
	health_check_configure(&check, &(struct health_check_config){"false", 60, 30});
	run_check(&check, SECOND, outbox);
	health_check_configure(&check, &(struct health_check_config){"true", 60, 30});
	end_check(&check, 1, SECOND, outbox);
	assert_string_equal(check.problem, "");
	run_check(&check, SECOND, outbox);
	health_check_configure(&check, &(struct health_check_config){"", 60, 30});
	end_check(&check, 1, SECOND, outbox);
	assert_string_equal(check.problem, "");
	assert_int_equal(health_check_deadline_us(&check), UINT64_MAX);
	outbox_close(outbox);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(disk_that_filled_while_idle_starts_no_job),
		cmocka_unit_test(idle_worker_reports_its_full_disk),
		cmocka_unit_test(unknown_free_space_is_not_full),
		cmocka_unit_test(failure_during_a_check_causes_another),
		cmocka_unit_test(result_of_a_replaced_command_is_ignored),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
