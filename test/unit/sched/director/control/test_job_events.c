/* The log of job events, as a watcher reads it. */
#include "sched/director/control/jobs/event_log.h"
#include "test/unit/sched/director_trace.h"

#define DAY_US (86400 * UINT64_C(1000000))

static const struct wanted restartable = {.on_lost = ON_LOST_RESTART};
static struct job_event_cursor cursor;
static struct job_event last_event;

static struct heard_answer *request_events(struct world *w)
{
	struct buffer arguments;

	buffer_init(&arguments, 64);
	const enum err err = job_event_cursor_encode(&cursor, &arguments);

	return answer_of(w, ask(w, RPC_JOB_EVENTS, 0, err, &arguments));
}

/* The names of the events since the last call, separated by spaces. */
static const char *read_events(struct world *w)
{
	static char names[1024];
	struct job_events_page page = {0};

	names[0] = '\0';
	for (int i = 0; i < 2 && page.next.log == 0; i++) {
		const struct heard_answer *answer = request_events(w);

		assert_int_equal(answer->code, EXIT_OK);
		assert_int_equal(job_events_page_decode(bytes_of(answer->body, answer->len), &page),
				 OK);
	}
	assert_int_not_equal(page.next.log, 0);
	cursor = page.next;
	while (page.events.len > 0) {
		const size_t len = strlen(names);

		assert_int_equal(job_event_take(&page.events, &last_event), OK);
		snprintf(names + len, sizeof(names) - len, "%s%s", len ? " " : "",
			 job_event_names[last_event.type]);
	}
	return names;
}

#define expect_events(w, names) assert_string_equal(read_events(w), names)

static struct world *unwatched_world(void **state)
{
	struct world *w = empty_world(state);

	w->observe = NULL;
	cursor = (struct job_event_cursor){0};
	connect_worker(w, "w1");
	return w;
}

static struct world *watched_world(void **state)
{
	struct world *w = unwatched_world(state);

	expect_events(w, "");
	return w;
}

static struct id run_job(struct world *w, int32_t code)
{
	const struct id job = submit_good(w, ON_LOST_RESTART);

	end_job(w, 0, job, code);
	return job;
}

static struct id submit_spec(struct world *w, struct job_spec spec)
{
	struct submit_request request = {.spec = spec};
	struct buffer arguments;

	if (spec.command.len == 0)
		request.spec.command = BYTES("\x91\xa4true");
	buffer_init(&arguments, JOB_TEXT_MAX);
	const enum err err = submit_request_encode(&request, &arguments);

	return submitted_id(w, ask(w, RPC_SUBMIT, 1000, err, &arguments));
}

static uint32_t count_rows(const struct world *w, enum state_kind kind)
{
	struct bytes key = {0}, value, name;
	uint32_t count = 0;

	while (kv_next(w->kv, key, &key, &value) == OK)
		count += state_key_kind(key, &name) == kind;
	return count;
}

/* Both clocks advance, so that it is not a step of the wall clock. */
static void skip_days(struct world *w, uint32_t days)
{
	w->now_us += days * DAY_US;
	w->wall_us += days * DAY_US;
	world_pump(w);
}

static void nothing_is_recorded_without_a_watcher(void **state)
{
	struct world *w = unwatched_world(state);

	run_job(w, 1);
	assert_int_equal(count_rows(w, STATE_EVENT) + count_rows(w, STATE_EVENT_HEAD), 0);
	assert_int_equal(director_stats(w->director[0]).failed, 1);
}

static void new_watcher_starts_at_the_end(void **state)
{
	struct world *w = watched_world(state);

	run_job(w, 0);
	cursor = (struct job_event_cursor){0};
	expect_events(w, "");
	run_job(w, 1);
	expect_events(w, "start fail");
}

static void retried_job_fails_again(void **state)
{
	struct world *w = watched_world(state);
	const struct id job = run_job(w, 1);

	act_good(w, job, JOB_ACTION_RETRY, "");
	end_job(w, 0, job, 1);
	act_good(w, job, JOB_ACTION_ARCHIVE, "");
	expect_events(w, "start fail requeue start fail");
	assert_int_equal(director_stats(w->director[0]).failed, 2);
}

static void steps_and_their_retries_are_no_events(void **state)
{
	static const struct job_step steps[] = {{.name = "a", .retries = 1, .backoff_ms = 100},
						{.name = "b", .pause_before = true}};
	struct world *w = watched_world(state);
	const struct id job = submitted_id(w, hand_in(w, (struct plan){.step = steps, .steps = 2}));

	end_job(w, 0, job, 1);
	advance(w, SECOND);
	end_job(w, 0, job, 0);
	act_good(w, job, JOB_ACTION_RESUME, "");
	expect_events(w, "start");
	end_job(w, 0, job, 1);
	act_good(w, job, JOB_ACTION_SKIP, "b");
	expect_events(w, "fail succeed");
}

static void lost_job_is_requeued_and_starts_again(void **state)
{
	struct world *w = watched_world(state);

	submit_job(w, restartable);
	connect_worker(w, "w2");
	disconnect(w, "w1");
	advance(w, LEASE_US * 3);
	expect_events(w, "start requeue start");
}

static void lost_job_that_fails_has_a_start_time(void **state)
{
	struct world *w = watched_world(state);
	const uint64_t started_us = w->wall_us;

	submit_job(w, (struct wanted){.on_lost = ON_LOST_FAIL});
	disconnect(w, "w1");
	advance(w, LEASE_US * 3);
	expect_events(w, "start fail");
	assert_in_range(last_event.started_us, started_us, started_us + SECOND);
}

static void add_second_node(struct world *w)
{
	connect_worker(w, "w2");
	world_member(w, 0, MEMBER_ALIVE);
	world_member(w, 1, MEMBER_ALIVE);
}

static void refuse_task(struct world *w, int worker)
{
	struct fake *f = &w->worker[worker];

	assert_int_equal(f->count, 1);
	f->count = 0;
	fake_report(w, f, f->ordered, REPORT_REFUSED, REFUSAL_WORKER_FAULT);
	world_pump(w);
}

static void refused_task_is_no_requeue(void **state)
{
	struct world *w = watched_world(state);

	add_second_node(w);
	const struct id job = submit_spec(w, (struct job_spec){.nodes = 2});

	refuse_task(w, 1);
	advance(w, 2 * (uint64_t)SECOND);
	end_job(w, 0, job, 0);
	end_job(w, 1, job, 0);
	expect_events(w, "start succeed");
}

static void lost_task_is_a_requeue_even_if_the_other_never_started(void **state)
{
	struct world *w = watched_world(state);

	add_second_node(w);
	submit_spec(w, (struct job_spec){.nodes = 2});
	w->worker[0].count = 0;
	w->worker[1].count = 0; /* its assignment never arrived, so it refuses the abort */
	fake_report(w, &w->worker[0], w->worker[0].ordered, REPORT_REFUSED, CODE_LOST);
	advance(w, 2 * (uint64_t)SECOND);
	expect_events(w, "start requeue start");
}

static void job_without_a_command_is_named_by_its_image(void **state)
{
	const struct job_spec spec = {.command = IMAGE_COMMAND,
				      .exec_options.image.reference = "registry.test/app:1"};
	struct world *w = watched_world(state);

	(void)cancel(w, submit_spec(w, spec));
	expect_events(w, "cancel");
	assert_string_equal(last_event.command, "registry.test/app:1");
}

static void job_that_waits_for_a_slot_has_not_started(void **state)
{
	struct world *w = watched_world(state);

	w->brief = true;
	run_job(w, 0);
	run_job(w, 0);
	(void)read_events(w);
	submit_good(w, ON_LOST_RESTART);
	submit_good(w, ON_LOST_RESTART);
	const struct id third = submit_good(w, ON_LOST_RESTART);

	advance(w, SECOND);
	(void)cancel(w, third);
	expect_events(w, "start start cancel");
}

static void array_that_waits_for_a_slot_has_not_started(void **state)
{
	const struct job_spec array = {.on_lost = ON_LOST_RESTART,
				       .array = {.first = 1, .last = 3, .step = 1}};
	struct world *w = watched_world(state);

	w->brief = true;
	run_job(w, 0);
	run_job(w, 0);
	const struct id running = submit_good(w, ON_LOST_RESTART);

	submit_good(w, ON_LOST_RESTART);
	(void)read_events(w);
	submit_spec(w, array);
	advance(w, SECOND);
	expect_events(w, "");
	end_job(w, 0, running, 0);
	expect_events(w, "succeed start");
	assert_int_equal(last_event.array_total, 3);
}

static void submitted_job_is_no_run_of_a_calendar_entry(void **state)
{
	struct world *w = watched_world(state);

	submit_spec(w, (struct job_spec){.calendar = "nightly"});
	expect_events(w, "start");
	assert_string_equal(last_event.calendar, "");
}

static void events_survive_a_failover_and_the_deletion_of_their_jobs(void **state)
{
	struct world *w = watched_world(state);

	w->director[0]->config.history_max = 1;
	run_job(w, 0);
	run_job(w, 0);
	advance(w, SECOND);
	assert_int_equal(count_rows(w, STATE_JOB), 1);
	world_fail_over(w);
	advance(w, SECOND);
	run_job(w, 1);
	expect_events(w, "start succeed start succeed start fail");
}

static void events_outlast_a_short_history(void **state)
{
	struct world *w = watched_world(state);

	w->director[0]->config.history_keep_s = 60;
	run_job(w, 1);
	skip_days(w, 6);
	expect_events(w, "start fail");
}

static void only_committed_changes_are_events(void **state)
{
	struct world *w = watched_world(state);
	const struct id job = submit_good(w, ON_LOST_RESTART);

	w->store = STORE_SLOW;
	end_job(w, 0, job, 1);
	expect_events(w, "start");
	world_release(w, STORE_FORGETS);
	advance(w, SECOND);
	(void)cancel(w,
		     submitted_id(w, hand_in(w, (struct plan){three, 3,
							      .not_before_us = UINT64_MAX / 2})));
	const char *names = read_events(w);

	assert_non_null(strstr(names, "cancel"));
	assert_int_equal(strstr(names, "fail") != NULL, look(w, job).state == JOB_FAILED);
	assert_int_equal(director_stats(w->director[0]).failed, look(w, job).state == JOB_FAILED);
}

static void change_that_commits_after_its_rollback_is_an_event(void **state)
{
	struct world *w = watched_world(state);
	const struct id job = submit_good(w, ON_LOST_RESTART);

	w->store = STORE_SLOW;
	end_job(w, 0, job, 1);
	world_release(w, STORE_UNSURE);
	advance(w, SECOND);
	run_job(w, 0);
	expect_events(w, "start fail start succeed");
}

static void clock_that_steps_back_hides_no_event(void **state)
{
	struct world *w = watched_world(state);

	run_job(w, 0);
	expect_events(w, "start succeed");
	w->wall_us -= 30 * DAY_US;
	advance(w, SECOND); /* the director accepts no job while it adjusts */
	run_job(w, 1);
	expect_events(w, "start fail");
}

static void clock_that_steps_forward_deletes_no_event(void **state)
{
	struct world *w = watched_world(state);

	run_job(w, 0);
	w->wall_us += 30 * DAY_US;
	advance(w, 120 * SECOND);
	expect_events(w, "start succeed");
}

static void watcher_that_falls_behind_is_told(void **state)
{
	struct world *w = watched_world(state);

	w->director[0]->config.events_max = 3;
	run_job(w, 0);
	run_job(w, 1);
	run_job(w, 0);
	advance(w, SECOND);
	assert_int_equal(count_rows(w, STATE_EVENT), 3);
	expect_events(w, "gap fail start succeed");
	expect_events(w, "");
}

static void old_events_expire_without_a_gap_for_their_reader(void **state)
{
	struct world *w = watched_world(state);

	run_job(w, 0);
	skip_days(w, 4);
	expect_events(w, "start succeed");
	skip_days(w, 4);
	assert_int_equal(count_rows(w, STATE_EVENT), 0);
	expect_events(w, "");
}

static void recording_ends_without_a_watcher_and_the_next_is_told(void **state)
{
	struct world *w = watched_world(state);

	run_job(w, 0);
	expect_events(w, "start succeed");
	skip_days(w, 8);
	(void)cancel(w,
		     submitted_id(w, hand_in(w, (struct plan){three, 3,
							      .not_before_us = UINT64_MAX / 2})));
	assert_int_equal(count_rows(w, STATE_EVENT), 0);
	expect_events(w, "gap");
}

/* A scheduler that returns to a snapshot of its disk has the same log, but a shorter one. */
static void watcher_that_is_ahead_of_the_log_is_told(void **state)
{
	struct world *w = watched_world(state);

	cursor.position += 100;
	expect_events(w, "gap");
	assert_non_null(strstr(last_event.reason, "another cluster or state"));
	run_job(w, 1);
	expect_events(w, "start fail");
}

/* By the time that the watcher returns, that scheduler's log may have passed its position. */
static void watcher_gets_the_events_that_reuse_its_positions(void **state)
{
	struct world *w = watched_world(state);

	run_job(w, 0);
	expect_events(w, "start succeed");
	/* As if it had read another job, which the snapshot lacks. */
	cursor.position += 2;
	advance(w, SECOND_US);
	run_job(w, 1);
	run_job(w, 0);
	expect_events(w, "gap start fail start succeed");
	expect_events(w, "");
}

static void reader_finds_its_place_in_a_restored_log(void **state)
{
	const struct event_log_head head = {
		.id = 30, .previous_id = 10, .began_after = 50, .last = 70, .dropped = 5};
	static const struct {
		struct job_event_cursor from;
		uint64_t position;
		bool is_complete;
	} cases[] = {
		{{10, 40, 0}, 40, true},  /* it was behind the backup */
		{{10, 60, 0}, 50, true},  /* it has seen positions that are now used again */
		{{10, 2, 0}, 5, false},   /* its events are deleted */
		{{20, 60, 0}, 50, false}, /* it followed an earlier restore of the same backup */
		{{40, 1, 0}, 70, false},  /* it followed another cluster */
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		struct job_event_cursor moved = cases[i].from;

		assert_int_equal(event_log_seek(&head, &moved), cases[i].is_complete);
		assert_int_equal(moved.log, head.id);
		assert_int_equal(moved.position, cases[i].position);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(nothing_is_recorded_without_a_watcher),
		trace_test(new_watcher_starts_at_the_end),
		trace_test(retried_job_fails_again),
		trace_test(steps_and_their_retries_are_no_events),
		trace_test(lost_job_is_requeued_and_starts_again),
		trace_test(lost_job_that_fails_has_a_start_time),
		trace_test(refused_task_is_no_requeue),
		trace_test(lost_task_is_a_requeue_even_if_the_other_never_started),
		trace_test(job_without_a_command_is_named_by_its_image),
		trace_test(job_that_waits_for_a_slot_has_not_started),
		trace_test(array_that_waits_for_a_slot_has_not_started),
		trace_test(submitted_job_is_no_run_of_a_calendar_entry),
		trace_test(events_survive_a_failover_and_the_deletion_of_their_jobs),
		trace_test(events_outlast_a_short_history),
		trace_test(only_committed_changes_are_events),
		trace_test(change_that_commits_after_its_rollback_is_an_event),
		trace_test(clock_that_steps_back_hides_no_event),
		trace_test(clock_that_steps_forward_deletes_no_event),
		trace_test(watcher_that_falls_behind_is_told),
		trace_test(old_events_expire_without_a_gap_for_their_reader),
		trace_test(recording_ends_without_a_watcher_and_the_next_is_told),
		trace_test(watcher_gets_the_events_that_reuse_its_positions),
		trace_test(watcher_that_is_ahead_of_the_log_is_told),
		cmocka_unit_test(reader_finds_its_place_in_a_restored_log),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
