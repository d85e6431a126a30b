/* How a worker's agent ends: its jobs go on without it, or end before it does. */
#include "sched/shared/proto/messages/keeper_protocol.h"
#include "test/unit/sched/worker_world.h"

static struct lease_request last_ask(struct world *w)
{
	struct lease_request ask;
	const struct said *s = last_post(w, FRAME_LEASE_REQUEST);

	must(s != NULL);
	must(lease_request_decode(buffer_bytes(&s->body), &ask) == OK);
	return ask;
}

static void a_restart_is_granted_by_an_answer_to_a_question_that_says_so(void **state)
{
	struct world *w = world_make();

	(void)state;
	join(w, 4);
	assert_false(last_ask(w).restarting);
	pass(w, SECOND);
	worker_prepare_restart(w->worker, w->now_us, w->outbox);
	worker_does(w);
	assert_true(last_ask(w).restarting);
	assert_false(worker_can_restart(w->worker));
	say_lease(w, anna, 4);
	assert_true(worker_can_restart(w->worker));
	world_end(w);
}

static void an_order_that_nobody_else_knows_of_is_written_first(void **state)
{
	struct world *w = world_make();

	(void)state;
	join(w, 4);
	w->disk_holds = true;
	keeper_dies(w); /* so it does not begin */
	say_order(w, anna, 4, 1);
	worker_prepare_restart(w->worker, w->now_us, w->outbox);
	worker_does(w);
	say_lease(w, anna, 4);
	assert_false(worker_can_restart(w->worker));
	release_disk(w);
	assert_true(worker_can_restart(w->worker));
	world_end(w);
}

static void who_is_started_again_offers_nothing_to_a_new_director(void **state)
{
	struct world *w = world_make();

	(void)state;
	join(w, 4);
	worker_prepare_restart(w->worker, w->now_us, w->outbox);
	worker_does(w);
	meet(w, bert, "bert");
	say_direct(w, bert, 5);
	assert_int_equal(last_attach(w).slots, 0);
	say_attached(w, bert, 5);
	assert_true(last_ask(w).restarting); /* and it is told as well */
	world_end(w);
}

static void what_runs_at_the_deadline_is_ended_and_missing_with_the_reason(void **state)
{
	struct world *w = world_make();
	struct attempt_report r;

	(void)state;
	join(w, 4);
	say_order(w, anna, 4, 1);
	assert_int_equal(worker_running_count(w->worker), 1);
	worker_stop_jobs(w->worker, w->now_us, w->outbox);
	worker_does(w);
	settle(w);
	assert_int_equal(w->signal, SIGTERM);
	assert_false(worker_is_drained(w->worker));
	child_exits(w, w->pid, 0);
	pass(w, SECOND);
	assert_int_not_equal(reported_kind(w, 1, &r), REPORT_ENDED); /* its on_lost decides */
	assert_int_equal(last_attach(w).held_count, 0);
	assert_string_equal(last_attach(w).lost_reason,
			    end_reason_wire_text(END_REASON_WORKER_STOPPED));
	assert_false(worker_is_drained(w->worker));
	say_attached(w, anna, 4);
	assert_true(worker_is_drained(w->worker));
	world_end(w);
}

static void what_has_not_begun_is_given_back(void **state)
{
	struct world *w = world_make();
	struct attempt_report r;

	(void)state;
	meet(w, anna, "anna");
	pass(w, SECOND);
	say_attached(w, anna, 4); /* no lease yet: nothing begins */
	say_order(w, anna, 4, 1);
	worker_stop_jobs(w->worker, w->now_us, w->outbox);
	worker_does(w);
	settle(w);
	assert_int_equal(reported_kind(w, 1, &r), REPORT_REFUSED);
	assert_string_equal(r.reason, "the worker is shutting down");
	assert_false(worker_is_drained(w->worker));
	say_reported(w, anna, 4, 1);
	assert_true(worker_is_drained(w->worker));
	assert_int_equal(w->spawns, 0);
	world_end(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_restart_is_granted_by_an_answer_to_a_question_that_says_so),
		cmocka_unit_test(an_order_that_nobody_else_knows_of_is_written_first),
		cmocka_unit_test(who_is_started_again_offers_nothing_to_a_new_director),
		cmocka_unit_test(what_runs_at_the_deadline_is_ended_and_missing_with_the_reason),
		cmocka_unit_test(what_has_not_begun_is_given_back),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
