/* A worker's orders: spooled, started, ended, reported; over every death in between. */
#include "test/unit/sched/worker_world.h"

static void nobody_is_asked_before_the_keeper_told_all(void **state)
{
	struct world *w = world_make();

	(void)state;
	w->keeper_mute = true;
	meet(w, anna, "anna");
	pass(w, SECOND);
	assert_int_equal(count_posts(w, FRAME_ATTACH), 0);
	w->keeper_mute = false;
	pass(w, SECOND * 2); /* it is asked again */
	assert_int_equal(count_posts(w, FRAME_ATTACH), 1);
	assert_true(last_attach(w).complete);
	world_end(w);
}

static void an_order_of_an_older_epoch_or_another_peer_is_not_taken(void **state)
{
	struct world *w = world_make();

	(void)state;
	join(w, 4);
	say_order(w, anna, 3, 1);
	say_order(w, bert, 4, 2);
	assert_int_equal(w->spawns, 0);
	assert_int_equal(worker_running_count(w->worker), 0);
	world_end(w);
}

static void an_older_director_is_not_obeyed_even_after_a_restart(void **state)
{
	struct world *w = world_make();

	(void)state;
	join(w, 4);
	restart(w);
	join(w, 3);
	say_order(w, anna, 3, 1);
	assert_int_equal(worker_running_count(w->worker), 0);
	world_end(w);
}

static void an_order_waits_for_the_disk_only_after_the_disk_failed(void **state)
{
	struct world *w = world_make();
	struct attempt_report r;

	(void)state;
	join(w, 4);
	w->disk_holds = true;
	say_order(w, anna, 4, 1);
	assert_int_equal(w->spawns, 1);
	child_exits(w, w->pid, 0);
	say_reported(w, anna, 4, 1);
	w->held[0].disk.err = ERR_NO_SPACE;
	release_disk(w);
	w->disk_holds = true;
	say_order(w, anna, 4, 2);
	assert_int_equal(w->spawns, 1);
	w->held[0].disk.err = ERR_NO_SPACE;
	release_disk(w);
	assert_int_equal(reported_kind(w, 2, &r), REPORT_REFUSED);
	assert_string_equal(r.reason, "cannot write the assignment to the spool: no space left on "
				      "the disk or in its quota");
	assert_int_equal(r.code, REFUSAL_WORKER_FAULT);
	say_order(w, anna, 4, 3);
	assert_int_equal(w->spawns, 2);
	world_end(w);
}

static void nothing_is_obeyed_before_the_epoch_is_on_the_disk(void **state)
{
	struct world *w = world_make();
	struct attempt_report r;

	(void)state;
	meet(w, anna, "anna");
	pass(w, SECOND);
	w->disk_holds = true;
	say_attached(w, anna, 4);
	say_lease(w, anna, 4);
	say_order(w, anna, 4, 1);
	w->held[0].disk.err = OK;
	assert_int_equal(w->spawns, 0);
	release_disk(w);
	assert_int_equal(w->spawns, 1);
	assert_int_equal(reported_kind(w, 1, &r), REPORT_STARTED);
	world_end(w);
}

static void on_a_full_disk_the_epoch_is_written_over_the_one_before(void **state)
{
	struct world *w = world_make();
	struct attempt_report r;

	(void)state;
	join(w, 4);
	w->disk_holds = true;
	say_direct(w, anna, 5);
	say_attached(w, anna, 5);
	w->held[0].disk.err = ERR_NO_SPACE;
	release_disk(w);
	say_lease(w, anna, 5);
	say_order(w, anna, 5, 1);
	assert_int_equal(reported_kind(w, 1, &r), REPORT_STARTED);
	restart(w);
	meet(w, anna, "anna");
	pass(w, SECOND);
	assert_int_equal(last_attach(w).highest_fence.epoch.term, 5);
	world_end(w);
}

static void an_epoch_that_can_not_be_written_is_told_once(void **state)
{
	struct world *w = world_make();
	uint32_t told = 0;

	(void)state;
	meet(w, anna, "anna");
	pass(w, SECOND);
	for (uint32_t i = 0; i < 5; i++) {
		w->disk_holds = true;
		say_attached(w, anna, 4);
		w->held[0].disk.err = ERR_IO;
		release_disk(w);
		pass(w, SECOND);
	}
	for (const char *at = w->log; (at = strstr(at, "cannot write the epoch to the spool"));
	     at++)
		told++;
	assert_int_equal(told, 1);
	say_attached(w, anna, 4);
	say_lease(w, anna, 4);
	say_order(w, anna, 4, 1);
	assert_int_equal(w->spawns, 1);
	world_end(w);
}

static void a_result_says_that_its_output_was_removed(void **state)
{
	struct world *w = world_make();
	struct attempt_report r;

	(void)state;
	join(w, 4);
	say_order(w, anna, 4, 1);
	child_writes(w, "spool/c8010000-0000-0000-0000-000000000000.0.1/out", BYTES("abc"));
	file_drop(w, "spool");
	child_exits(w, w->pid, 7);
	assert_int_equal(reported_kind(w, 1, &r), REPORT_ENDED);
	assert_int_equal(r.code, 7);
	assert_string_equal(r.reason, "its output was removed from the spool");
	world_end(w);
}

static void nothing_starts_without_a_lease(void **state)
{
	struct world *w = world_make();

	(void)state;
	meet(w, anna, "anna");
	pass(w, SECOND);
	say_attached(w, anna, 4);
	say_order(w, anna, 4, 1);
	assert_int_equal(worker_running_count(w->worker), 1);
	assert_int_equal(w->spawns, 0);
	say_lease(w, anna, 4);
	assert_int_equal(w->spawns, 1);
	world_end(w);
}

static void the_same_order_twice_starts_once(void **state)
{
	struct world *w = world_make();

	(void)state;
	join(w, 4);
	say_order(w, anna, 4, 1);
	say_order(w, anna, 4, 1);
	assert_int_equal(w->spawns, 1);
	child_exits(w, w->pid, 0);
	say_order(w, anna, 4, 1);
	say_reported(w, anna, 4, 1);
	say_order(w, anna, 4, 1);
	assert_int_equal(w->spawns, 1);
	world_end(w);
}

static void without_a_free_slot_an_order_is_refused_until_that_is_heard(void **state)
{
	struct world *w = world_make();
	struct attempt_report r;

	(void)state;
	join(w, 4);
	for (uint8_t i = 1; i <= 3; i++)
		say_order(w, anna, 4, i);
	assert_int_equal(w->spawns, 2);
	assert_int_equal(reported_kind(w, 3, &r), REPORT_REFUSED);
	assert_string_equal(r.reason, "no free slot");
	assert_int_equal(r.code, REFUSAL_WORKER_FAULT);
	forget_posts(w);
	pass(w, 3 * SECOND);
	assert_int_equal(reported_kind(w, 3, &r), REPORT_REFUSED);
	say_reported(w, anna, 4, 3);
	forget_posts(w);
	pass(w, 3 * SECOND / 2);
	assert_int_equal(reported_kind(w, 3, &r), -1);
	world_end(w);
}

static void a_result_is_repeated_until_it_is_heard(void **state)
{
	struct world *w = world_make();
	struct attempt_report r;

	(void)state;
	join(w, 4);
	say_order(w, anna, 4, 1);
	must(buffer_append(
		     &file_make(w, "spool/c8010000-0000-0000-0000-000000000000.0.1/out")->bytes,
		     BYTES("abc")) == OK);
	child_exits(w, w->pid, 7);
	assert_int_equal(reported_kind(w, 1, &r), REPORT_ENDED);
	assert_int_equal(r.code, 7);
	assert_true(bytes_equal(r.out_tail, BYTES("abc")));
	forget_posts(w);
	pass(w, 3 * SECOND);
	assert_int_equal(reported_kind(w, 1, &r), REPORT_ENDED);
	say_reported(w, anna, 4, 1);
	forget_posts(w);
	pass(w, 3 * SECOND / 2);
	assert_int_equal(reported_kind(w, 1, &r), -1);
	assert_non_null(strstr(w->log,
			       "job ended: job=c8010000-0000-0000-0000-000000000000 attempt=1 "
			       "code=7 seconds="));
	world_end(w);
}

static void a_keeper_remembers_an_end_until_the_spool_has_it(void **state)
{
	struct world *w = world_make();

	(void)state;
	join(w, 4);
	say_order(w, anna, 4, 1);
	child_exits(w, w->pid, 7);
	assert_int_equal(keeper_attempt_count(w->keeper), 1);
	w->disk_holds = true;
	say_reported(w, anna, 4, 1);
	assert_int_equal(keeper_attempt_count(w->keeper), 1);
	release_disk(w);
	assert_int_equal(keeper_attempt_count(w->keeper), 0);
	world_end(w);
}

static void of_who_left_nothing_nothing_is_written(void **state)
{
	struct world *w = world_make();
	struct attempt_report r;

	(void)state;
	join(w, 4);
	uint32_t files = w->files;
	say_order(w, anna, 4, 1);
	keeper_gets(
		w, &(struct event){.kind = EVENT_EXITED, .exited = {.pid = w->pid, .clean = true}});
	settle(w);
	assert_int_equal(reported_kind(w, 1, &r), REPORT_ENDED);
	assert_int_equal(keeper_attempt_count(w->keeper), 1);
	say_reported(w, anna, 4, 1);
	assert_int_equal(keeper_attempt_count(w->keeper), 0);
	assert_int_equal(w->files, files);
	say_order(w, anna, 4, 1); /* it is known all the same */
	assert_int_equal(w->spawns, 1);
	world_end(w);
}

static void a_clean_end_that_nobody_hears_is_written_like_any(void **state)
{
	struct world *w = world_make();
	struct attempt_report r;

	(void)state;
	join(w, 4);
	say_order(w, anna, 4, 1);
	keeper_gets(
		w, &(struct event){.kind = EVENT_EXITED, .exited = {.pid = w->pid, .clean = true}});
	pass(w, 6 * SECOND);
	assert_int_equal(keeper_attempt_count(w->keeper), 0);
	keeper_dies(w);
	restart(w);
	join(w, 4);
	assert_int_equal(reported_kind(w, 1, &r), REPORT_ENDED);
	assert_int_equal(r.code, 0);
	world_end(w);
}

static void the_keeper_remembers_an_end_until_it_is_stored(void **state)
{
	struct world *w = world_make();

	(void)state;
	join(w, 4);
	say_order(w, anna, 4, 1);
	child_exits(w, w->pid, 7);
	w->disk_holds = true;
	say_reported(w, anna, 4, 1);
	assert_int_equal(keeper_attempt_count(w->keeper), 1);
	w->held[0].disk.err = ERR_IO;
	release_disk(w);
	assert_int_equal(keeper_attempt_count(w->keeper), 1);
	pass(w, 2 * SECOND);
	assert_int_equal(keeper_attempt_count(w->keeper), 0);
	world_end(w);
}

/* Nothing else is left to go; its end stays known, and is stored then. */
static void who_filled_the_disk_makes_room_for_his_own_end(void **state)
{
	static const char out[] = "spool/c8010000-0000-0000-0000-000000000000.0.1/out";
	static const char status[] = "spool/c8010000-0000-0000-0000-000000000000.0.1/status";
	struct world *w = world_make();

	(void)state;
	join(w, 4);
	say_order(w, anna, 4, 1);
	must(buffer_append(&file_make(w, out)->bytes, BYTES("abc")) == OK);
	child_exits(w, w->pid, 7);
	pass(w, 6 * SECOND); /* nobody took it: it is stored, and read again */
	restart(w);
	join(w, 4);
	w->disk_holds = true;
	say_reported(w, anna, 4, 1);
	w->held[0].disk.err = ERR_NO_SPACE;
	release_disk(w);
	assert_null(file_find(w, out));
	assert_non_null(strstr(w->log, "a job that filled it"));
	pass(w, SECOND);
	assert_non_null(file_find(w, status));
	say_order(w, anna, 4, 1);
	assert_int_equal(w->spawns, 1);
	world_end(w);
}

static void room_is_made_before_jobs_that_run_find_none(void **state)
{
	static const char out[] = "spool/c8010000-0000-0000-0000-000000000000.0.1/out";
	struct world *w = world_make();

	(void)state;
	join(w, 4);
	say_order(w, anna, 4, 1);
	must(buffer_append(&file_make(w, out)->bytes, BYTES("abc")) == OK);
	child_exits(w, w->pid, 0);
	say_reported(w, anna, 4, 1);
	w->room = 1u << 20;
	pass(w, 5 * SECOND / 2);
	assert_non_null(file_find(w, out)); /* nobody runs */
	w->room = 1u << 30;
	say_lease(w, anna, 4);
	say_order(w, anna, 4, 2);
	pass(w, 5 * SECOND / 2);
	assert_non_null(file_find(w, out));
	w->room = 1u << 20;
	pass(w, 5 * SECOND / 2);
	assert_null(file_find(w, out));
	assert_non_null(strstr(w->log, "disk is nearly full"));
	world_end(w);
}

static void a_job_without_a_process_ends_at_once_and_leaves_nothing(void **state)
{
	struct world *w = world_make();
	struct attempt_report r;

	(void)state;
	join(w, 4);
	uint32_t files = w->files;
	SAY(w, anna, FRAME_ASSIGNMENT, assignment_encode,
	    &(struct assignment){.fence = fence_of(4),
				 .serial = w->serial[anna.b[0]],
				 .attempt = job(1),
				 .noop = true,
				 .command = BYTES("\x91\xa4true"),
				 .env = BYTES("\x90")});
	assert_int_equal(reported_kind(w, 1, &r), REPORT_ENDED);
	assert_int_equal(r.code, 0);
	assert_int_equal(w->spawns, 0);
	say_reported(w, anna, 4, 1);
	pass(w, 3 * SECOND);
	assert_int_equal(w->files, files);
	world_end(w);
}

static void only_a_result_that_nobody_commits_waits_for_the_platter(void **state)
{
	struct world *w = world_make();

	(void)state;
	join(w, 4);
	w->synced = 0;
	say_order(w, anna, 4, 1);
	child_exits(w, w->pid, 7);
	say_reported(w, anna, 4, 1);
	pass(w, 3 * SECOND);
	assert_int_equal(w->synced, 0);
	say_order(w, anna, 4, 2);
	child_exits(w, w->pid, 7);
	pass(w, SECOND / 2);
	assert_int_equal(w->synced, 0);
	pass(w, 5 * SECOND);
	assert_int_equal(w->synced, 1);
	world_end(w);
}

static void a_result_nobody_heard_survives_the_agent(void **state)
{
	struct world *w = world_make();
	struct attempt_report r;

	(void)state;
	join(w, 4);
	say_order(w, anna, 4, 1);
	child_exits(w, w->pid, 7);
	restart(w);
	forget_posts(w);
	join(w, 4);
	assert_int_equal(last_attach(w).held_count, 1);
	assert_int_equal(reported_kind(w, 1, &r), REPORT_ENDED);
	assert_int_equal(r.code, 7);
	world_end(w);
}

static void a_new_agent_finds_what_runs_and_starts_nothing_twice(void **state)
{
	struct world *w = world_make();
	struct attempt_report r;

	(void)state;
	join(w, 4);
	say_order(w, anna, 4, 1);
	restart(w);
	join(w, 4);
	assert_int_equal(last_attach(w).held_count, 1);
	assert_int_equal(last_attach(w).held[0].state, HELD_RUNNING);
	assert_int_equal(w->spawns, 1);
	child_exits(w, w->pid, 0);
	assert_int_equal(reported_kind(w, 1, &r), REPORT_ENDED);
	assert_int_equal(w->spawns, 1);
	world_end(w);
}

/* The agent or its machine stood still. */
static void what_the_keeper_tells_slowly_is_not_lost(void **state)
{
	struct world *w = world_make();

	(void)state;
	join(w, 1);
	say_order(w, anna, 1, 1);
	say_order(w, anna, 1, 2);
	restart(w);
	step(w, &(struct event){.kind = EVENT_WAKE});
	w->now_us += 2 * SECOND; /* its words are on their way, and it would be asked again */
	settle(w);
	meet(w, anna, "anna");
	assert_int_equal(last_attach(w).held_count, 2);
	assert_string_equal(last_attach(w).lost_reason, "");
	world_end(w);
}

static void what_a_job_left_goes_though_another_agent_saw_it_begin(void **state)
{
	struct world *w = world_make();

	(void)state;
	join(w, 4);
	say_order(w, anna, 4, 1);
	file_make(w, "spool/c8010000-0000-0000-0000-000000000000.0.1/out");
	restart(w);
	join(w, 4);
	child_exits(w, w->pid, 0);
	assert_string_equal(w->emptied, "spool/c8010000-0000-0000-0000-000000000000.0.1/work");
	world_end(w);
}

static void what_ended_while_the_agent_was_away_is_reported(void **state)
{
	struct world *w = world_make();
	struct attempt_report r;

	(void)state;
	join(w, 4);
	say_order(w, anna, 4, 1);
	keeper_gets(w, &(struct event){.kind = EVENT_AGENT});
	keeper_gets(w, &(struct event){.kind = EVENT_EXITED,
				       .exited = {.pid = w->pid, .status = 3 << 8}});
	restart(w);
	join(w, 4);
	assert_int_equal(reported_kind(w, 1, &r), REPORT_ENDED);
	assert_int_equal(r.code, 3);
	world_end(w);
}

static void an_order_that_never_reached_the_keeper_starts_after_the_restart(void **state)
{
	struct world *w = world_make();

	(void)state;
	meet(w, anna, "anna");
	pass(w, SECOND);
	say_attached(w, anna, 4);
	say_order(w, anna, 4, 1); /* no lease: only taken */
	restart(w);
	assert_int_equal(w->spawns, 0);
	join(w, 4);
	assert_int_equal(last_attach(w).held[0].state, HELD_ACCEPTED);
	assert_int_equal(w->spawns, 1);
	world_end(w);
}

static void an_order_that_has_begun_never_starts_again_though_its_result_was_torn(void **state)
{
	static const char status[] = "spool/c8010000-0000-0000-0000-000000000000.0.1/status";
	struct world *w = world_make();

	(void)state;
	meet(w, anna, "anna");
	pass(w, SECOND);
	say_attached(w, anna, 4);
	say_order(w, anna, 4, 1); /* no lease: its order is written */
	say_lease(w, anna, 4);
	assert_int_equal(w->spawns, 1);
	child_exits(w, w->pid, 0);
	pass(w, 2 * SECOND); /* nobody took the result: the keeper has left it to the spool */
	assert_non_null(file_find(w, status));
	file_find(w, status)->bytes.len--;
	restart(w);
	join(w, 4);
	assert_int_equal(w->spawns, 1);
	assert_int_equal(last_attach(w).held_count, 0);
	assert_non_null(
		strstr(w->log, "spool was damaged: recovering job state from the keeper files=1"));
	assert_non_null(strstr(w->log, "job ended with no recorded exit status"));
	w->log[0] = '\0';
	restart(w);
	join(w, 4);
	assert_null(strstr(w->log, "job ended with no recorded exit status"));
	world_end(w);
}

static void what_the_keeper_lost_is_not_in_the_inventory_and_never_starts_again(void **state)
{
	struct world *w = world_make();
	struct attempt_report r;

	(void)state;
	join(w, 4);
	say_order(w, anna, 4, 1);
	keeper_dies(w);
	forget_posts(w);
	pass(w, SECOND);
	assert_int_equal(last_attach(w).held_count, 0);
	say_attached(w, anna, 4);
	say_lease(w, anna, 4);
	say_order(w, anna, 4, 1);
	assert_int_equal(w->spawns, 1);
	assert_int_equal(reported_kind(w, 1, &r), REPORT_REFUSED);
	assert_string_equal(r.reason, "lost when the keeper exited");
	forget_posts(w);
	pass(w, 3 * SECOND);
	assert_int_equal(reported_kind(w, 1, &r), REPORT_REFUSED);
	say_reported(w, anna, 4, 1);
	forget_posts(w);
	pass(w, SECOND);
	assert_int_equal(reported_kind(w, 1, &r), -1);
	world_end(w);
}

static void a_keeper_of_an_earlier_agent_keeps_what_runs_and_is_then_let_go(void **state)
{
	struct world *w = world_make();
	struct attempt_report r;

	(void)state;
	join(w, 4);
	say_order(w, anna, 4, 1);
	assert_int_equal(w->spawns, 1);
	restart(w);
	join(w, 4);
	for (int i = 0; i < 5; i++) { /* as long as it runs, and its lease with it */
		pass(w, SECOND);
		say_lease(w, anna, 4);
	}
	assert_int_equal(w->keepers, 1);
	child_exits(w, w->pid, 0);
	assert_int_equal(reported_kind(w, 1, &r), REPORT_ENDED);
	say_reported(w, anna, 4, 1);
	say_order(w, anna, 4, 2); /* comes at once, and is kept there, too */
	assert_int_equal(w->spawns, 2);
	pass(w, SECOND * 3);
	assert_int_equal(w->keepers, 1);
	child_exits(w, w->pid, 0);
	say_reported(w, anna, 4, 2);
	pass(w, SECOND / 2);
	assert_int_equal(w->keepers, 1);
	pass(w, SECOND);
	assert_int_equal(w->keepers, 2);
	say_lease(w, anna, 4);
	say_order(w, anna, 4, 3);
	assert_int_equal(w->spawns, 3);
	assert_int_equal(reported_kind(w, 3, &r), REPORT_STARTED);
	assert_non_null(strstr(w->log, "stopping the previous keeper"));
	world_end(w);
}

static void an_order_that_comes_while_the_keeper_is_changed_starts_once(void **state)
{
	struct world *w = world_make();
	struct attempt_report r;

	(void)state;
	join(w, 4);
	say_order(w, anna, 4, 1);
	restart(w);
	join(w, 4);
	child_exits(w, w->pid, 0);
	for (int i = 0; i < 200 && strstr(w->log, "stopping the previous keeper") == NULL; i++)
		pass(w, SECOND / 100);
	assert_int_equal(w->keepers, 1);
	say_lease(w, anna, 4);
	say_order(w, anna, 4, 2);
	assert_int_equal(w->spawns, 1);
	pass(w, SECOND);
	assert_int_equal(w->keepers, 2);
	assert_int_equal(w->spawns, 2);
	assert_int_equal(reported_kind(w, 2, &r), REPORT_STARTED);
	world_end(w);
}

static void agent_and_keeper_both_killed_is_a_loss_too(void **state)
{
	struct world *w = world_make();

	(void)state;
	join(w, 4);
	say_order(w, anna, 4, 1);
	keeper_close(w->keeper);
	w->keeper = NULL;
	restart(w);
	join(w, 4);
	assert_int_equal(last_attach(w).held_count, 0);
	assert_int_equal(w->spawns, 1);
	world_end(w);
}

static void after_the_machine_began_again_nothing_unfinished_is_held(void **state)
{
	struct world *w = world_make();

	(void)state;
	join(w, 4);
	say_order(w, anna, 4, 1);
	keeper_close(w->keeper);
	w->keeper = NULL;
	w->machine_boot++;
	file_make(w, "spool/c8010000-0000-0000-0000-000000000000.0.1/out");
	restart(w);
	join(w, 4);
	assert_string_equal(w->emptied, "spool/c8010000-0000-0000-0000-000000000000.0.1/work");
	assert_int_equal(last_attach(w).held_count, 0);
	assert_int_equal(w->spawns, 1);
	world_end(w);
}

static void what_only_the_keeper_knows_is_shown_and_the_director_decides(void **state)
{
	struct world *w = world_make();
	struct attempt_report r;

	(void)state;
	join(w, 4);
	say_order(w, anna, 4, 1);
	file_drop(w, "spool/c8");
	restart(w);
	w->signal = 0;
	forget_posts(w);
	join(w, 4);
	assert_int_equal(last_attach(w).held_count, 1);
	assert_int_equal(last_attach(w).held[0].state, HELD_RUNNING);
	assert_int_equal(w->signal, 0);
	child_exits(w, w->pid, 5);
	assert_int_equal(reported_kind(w, 1, &r), REPORT_ENDED);
	assert_int_equal(r.code, 5);
	world_end(w);
}

/* A new keeper was long in coming, and was asked twice: the second answer is older than what it was given meanwhile. */
static void what_began_since_the_keeper_told_all_is_not_lost_when_it_tells_again(void **state)
{
	struct world *w = world_make();
	struct attempt_report r;

	(void)state;
	join(w, 4);
	keeper_dies(w);
	say_order(w, anna, 4, 1);
	for (int i = 0; i < 2; i++) { /* its answers are still on their way */
		w->now_us += 2 * SECOND;
		step(w, &(struct event){.kind = EVENT_WAKE});
	}
	settle(w);
	assert_int_equal(w->spawns, 1);
	assert_int_equal(reported_kind(w, 1, &r), REPORT_STARTED);
	assert_int_equal(worker_running_count(w->worker), 1);
	world_end(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(nobody_is_asked_before_the_keeper_told_all),
		cmocka_unit_test(an_order_of_an_older_epoch_or_another_peer_is_not_taken),
		cmocka_unit_test(an_older_director_is_not_obeyed_even_after_a_restart),
		cmocka_unit_test(an_order_waits_for_the_disk_only_after_the_disk_failed),
		cmocka_unit_test(nothing_is_obeyed_before_the_epoch_is_on_the_disk),
		cmocka_unit_test(on_a_full_disk_the_epoch_is_written_over_the_one_before),
		cmocka_unit_test(an_epoch_that_can_not_be_written_is_told_once),
		cmocka_unit_test(a_result_says_that_its_output_was_removed),
		cmocka_unit_test(nothing_starts_without_a_lease),
		cmocka_unit_test(the_same_order_twice_starts_once),
		cmocka_unit_test(without_a_free_slot_an_order_is_refused_until_that_is_heard),
		cmocka_unit_test(a_result_is_repeated_until_it_is_heard),
		cmocka_unit_test(a_keeper_remembers_an_end_until_the_spool_has_it),
		cmocka_unit_test(of_who_left_nothing_nothing_is_written),
		cmocka_unit_test(a_clean_end_that_nobody_hears_is_written_like_any),
		cmocka_unit_test(the_keeper_remembers_an_end_until_it_is_stored),
		cmocka_unit_test(who_filled_the_disk_makes_room_for_his_own_end),
		cmocka_unit_test(room_is_made_before_jobs_that_run_find_none),
		cmocka_unit_test(a_job_without_a_process_ends_at_once_and_leaves_nothing),
		cmocka_unit_test(only_a_result_that_nobody_commits_waits_for_the_platter),
		cmocka_unit_test(a_result_nobody_heard_survives_the_agent),
		cmocka_unit_test(a_new_agent_finds_what_runs_and_starts_nothing_twice),
		cmocka_unit_test(what_the_keeper_tells_slowly_is_not_lost),
		cmocka_unit_test(what_a_job_left_goes_though_another_agent_saw_it_begin),
		cmocka_unit_test(what_ended_while_the_agent_was_away_is_reported),
		cmocka_unit_test(an_order_that_never_reached_the_keeper_starts_after_the_restart),
		cmocka_unit_test(
			an_order_that_has_begun_never_starts_again_though_its_result_was_torn),
		cmocka_unit_test(
			what_the_keeper_lost_is_not_in_the_inventory_and_never_starts_again),
		cmocka_unit_test(a_keeper_of_an_earlier_agent_keeps_what_runs_and_is_then_let_go),
		cmocka_unit_test(an_order_that_comes_while_the_keeper_is_changed_starts_once),
		cmocka_unit_test(agent_and_keeper_both_killed_is_a_loss_too),
		cmocka_unit_test(after_the_machine_began_again_nothing_unfinished_is_held),
		cmocka_unit_test(what_only_the_keeper_knows_is_shown_and_the_director_decides),
		cmocka_unit_test(
			what_began_since_the_keeper_told_all_is_not_lost_when_it_tells_again),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
