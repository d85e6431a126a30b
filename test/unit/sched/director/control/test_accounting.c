/* Usage totals: how attempts are counted, and what merging and listing do with them. */
#include "core/proto/listing_query.h"
#include "sched/shared/api/column_reader.h"
#include "sched/shared/api/usage.h"
#include "sched/shared/job/records/attempt_history.h"
#include "test/unit/sched/director_trace.h"

#define DAY_US  (USAGE_DAY_MS * 1000)
#define TODAY   ((uint32_t)(WALL / DAY_US))
#define JANUARY 19358u /* 2023-01-01 */

static const struct wanted restartable = {.on_lost = ON_LOST_RESTART};

static void add_row(void *sum, const struct usage_row *row)
{
	usage_totals_add(sum, &row->totals);
}

static struct usage_totals totals_of(struct world *w, uint32_t first_day, uint32_t end_day)
{
	struct usage_totals sum = {0};

	usage_ledger_scan(w->kv, first_day, end_day, add_row, &sum);
	return sum;
}

static struct usage_totals totals(struct world *w)
{
	return totals_of(w, 0, UINT32_MAX);
}

static void report_end(struct world *w, uint32_t job, uint64_t started_us, uint64_t ended_us)
{
	struct fake *worker = &w->worker[0];
	const struct attempt_report report = {.node = worker->id,
					      .attempt = {.job = trace.job[job - 1], .number = 1},
					      .kind = REPORT_ENDED,
					      .started_wall_us = started_us,
					      .ended_wall_us = ended_us,
					      .usage = {.cpu_us = 8001, .peak_memory = 5 << 20}};
	struct buffer body;

	buffer_init(&body, FRAME_MAX);
	fake_say(w, worker, FRAME_REPORT, attempt_report_encode(&report, &body), &body);
	world_pump(w);
}

static void attempt_over_midnight_is_split(void **state)
{
	const uint64_t midnight_us = (TODAY + 1) * DAY_US;
	struct world *w = world_with_running_job(state, "w1", restartable);

	advance(w, midnight_us + 4 * SECOND - w->wall_us);
	report_end(w, 1, midnight_us - SECOND, midnight_us + 3 * SECOND);
	const struct usage_totals first = totals_of(w, TODAY, TODAY + 1);
	const struct usage_totals second = totals_of(w, TODAY + 1, TODAY + 2);

	assert_true(first.jobs == 1 && first.attempts == 1 && second.jobs + second.attempts == 0);
	assert_in_range(first.wait_ms, (midnight_us - WALL) / 1000 - 2000,
			(midnight_us - WALL) / 1000 - 1000);
	assert_true(first.run_ms == 1000 && second.run_ms == 3000);
	assert_true(first.cpu_used_us == 2000 && second.cpu_used_us == 6001);
	assert_true(first.memory_used_mib_ms == 5000 && second.memory_used_mib_ms == 15000);
}

static void late_report_keeps_the_real_end(void **state)
{
	struct world *w = world_with_running_job(state, "w1", restartable);
	const uint64_t end_us = w->wall_us;
	struct job job;

	advance(w, 60 * SECOND);
	report_end(w, 1, end_us - SECOND / 2, end_us);
	assert_true(job_record_read(w->kv, trace.job[0], &job));
	assert_int_equal(job_ended_us(&job), end_us);
	assert_true(job.ended_us >= w->wall_us);
}

static void wrong_worker_clock_keeps_duration_and_day(void **state)
{
	struct world *w = world_with_running_job(state, "w1", restartable);

	advance(w, 5 * SECOND);
	report_end(w, 1, WALL + 400 * DAY_US, WALL + 400 * DAY_US + 2 * SECOND);
	assert_int_equal(totals_of(w, TODAY, TODAY + 1).run_ms, 2000);
}

static void result_counts_once_whatever_the_store_does(void **state)
{
	struct world *w = world_with_running_job(state, "w1", restartable);
	static const enum store_mode modes[] = {STORE_FULL, STORE_FORGETS, STORE_UNSURE,
						STORE_GOOD};

	for (size_t i = 0; i < sizeof(modes) / sizeof(*modes); i++) {
		w->store = modes[i];
		report_end(w, 1, WALL, WALL + SECOND);
		w->store = STORE_GOOD;
		advance(w, 2 * SECOND);
		assert_int_equal(totals(w).cpu_used_us, i < 2 ? 0 : 8001);
	}
	world_fail_over(w);
	report_end(w, 1, WALL, WALL + SECOND);
	assert_int_equal(totals(w).attempts, 1);
}

static void lost_attempt_counts_until_it_is_given_up(void **state)
{
	struct world *w = world_with_running_job(state, "w1", restartable);
	const struct state_key key = state_key_job(trace.job[0]);
	struct past_attempt history[ATTEMPT_HISTORY_MAX];
	struct bytes record;
	struct job job;

	connect_worker(w, "w2");
	disconnect(w, "w1");
	advance(w, LEASE_US * 2);
	assert_in_range(totals(w).run_ms, LEASE_MS, 2 * LEASE_MS);
	exit_job(w, 1, "w2", 3);
	assert_true(totals(w).jobs == 1 && totals(w).attempts == 2);
	assert_int_equal(kv_get(w->kv, state_key_bytes(&key), &record), OK);
	assert_int_equal(job_decode(record, &job), OK);
	assert_int_equal(attempt_history_list(job.history, history), 2);
	assert_true(history[0].cause == ATTEMPT_LOST && history[0].exit_code == -1);
	assert_true(history[1].cause == ATTEMPT_EXIT_CODE && history[1].exit_code == 3);
	assert_true(id_equal(history[1].worker, w->worker[1].id));
}

static void whole_worker_is_charged_at_its_latest_size(void **state)
{
	struct world *w = empty_world(state);

	w->worker[0].can_hold = EXEC_CAP_MEMORY | EXEC_CAP_CPU | EXEC_CAP_PROCESSES;
	w->worker[0].capacity = (struct resources){.cpu_percent = 100, .memory = 1u << 30};
	connect_worker(w, "w1");
	submit_job(w, (struct wanted){.memory = UINT64_C(4) << 30});
	advance(w, 60 * SECOND);
	w->worker[0].capacity.cpu_percent = 400;
	connect_worker(w, "w1");
	report_end(w, 1, w->wall_us - SECOND, w->wall_us);
	assert_int_equal(totals(w).cpu_reserved_percent_ms, 400 * 1000);
}

static void shrinking_a_worker_does_not_charge_a_job_for_all_of_it(void **state)
{
	struct world *w = empty_world(state);

	w->worker[0].can_hold = EXEC_CAP_MEMORY | EXEC_CAP_CPU | EXEC_CAP_PROCESSES;
	w->worker[0].capacity = (struct resources){.cpu_percent = 400, .memory = 1u << 30};
	connect_worker(w, "w1");
	submit_job(w, (struct wanted){.memory = 1u << 29});
	advance(w, 60 * SECOND);
	w->worker[0].capacity.memory = 1u << 28;
	connect_worker(w, "w1");
	director_close(w->director[1]);
	w->director[1] = world_director(w, 1, 100); /* it never saw the earlier size */
	world_fail_over(w);
	connect_worker(w, "w1");
	report_end(w, 1, w->wall_us - SECOND, w->wall_us);
	assert_int_equal(totals(w).run_ms, 1000);
	assert_int_equal(totals(w).cpu_reserved_percent_ms, 0);
}

static void refused_attempt_does_not_count_but_one_cancelled_at_its_start_does(void **state)
{
	struct world *w = world_with_running_job(state, "w1", restartable);
	struct fake *worker = &w->worker[0];
	struct attempt_report report = {.node = worker->id,
					.attempt = {.job = trace.job[0], .number = 2},
					.kind = REPORT_ENDED,
					.code = 143,
					.started_wall_us = WALL,
					.ended_wall_us = WALL};
	struct buffer body;

	fake_report(w, worker, (struct attempt){.job = trace.job[0], .number = 1}, REPORT_REFUSED,
		    0);
	advance(w, 5 * SECOND);
	worker->mute = true;
	(void)cancel(w, trace.job[0]);
	worker->mute = false;
	buffer_init(&body, FRAME_MAX);
	fake_say(w, worker, FRAME_REPORT, attempt_report_encode(&report, &body), &body);
	world_pump(w);
	assert_string_equal(trace.job_line[0], "cancelled");
	assert_int_equal(totals(w).attempts, 1);
	assert_int_equal(totals(w).run_ms, 0);
}

static void attempt_that_a_restarted_worker_has_forgotten_counts(void **state)
{
	struct world *w = world_with_running_job(state, "w1", restartable);
	struct fake *worker = &w->worker[0];

	advance(w, 5 * SECOND);
	worker->boot++;
	worker->count = 0;
	worker->whole = false; /* so only its answer to the kill request reveals the loss */
	fake_attach(w, worker);
	world_pump(w);
	(void)cancel(w, trace.job[0]);
	assert_string_equal(trace.job_line[0], "cancelled");
	assert_int_equal(totals(w).attempts, 1);
}

static void history_keeps_the_latest_attempts(void **state)
{
	struct past_attempt attempts[ATTEMPT_HISTORY_MAX];
	struct bytes history = {0};
	struct buffer scratch;

	(void)empty_world(state);
	buffer_init(&scratch, ATTEMPT_HISTORY_SIZE_MAX);
	for (uint32_t i = 0; i < 100; i++) {
		const struct past_attempt largest = {.number = UINT32_MAX - i,
						     .step = UINT32_MAX,
						     .started_us = UINT64_MAX,
						     .ended_us = UINT64_MAX,
						     .exit_code = INT32_MAX};

		history = attempt_history_append(history, &largest, &scratch);
	}
	assert_int_equal(attempt_history_list(history, attempts), ATTEMPT_HISTORY_MAX);
	assert_int_equal(attempts[ATTEMPT_HISTORY_MAX - 1].number, UINT32_MAX - 99);
	buffer_fini(&scratch);
}

/* --- Merging and listing --- */

/* One attempt for each of the days, 5 owners and 10 workers, with the longest names. */
static void add_days(struct world *w, uint32_t days)
{
	struct director *d = w->director[w->leader];

	for (uint32_t i = 0; i < days * 50; i++) {
		struct usage_row row = {.day = JANUARY + i / 50, .totals.attempts = 1};

		snprintf(row.owner, sizeof(row.owner), "account:a%030u", i % 5);
		snprintf(row.worker, sizeof(row.worker), "%064u", i / 5 % 10);
		usage_ledger_add(&d->usage, &d->batches, pending_batches_current(&d->batches),
				 &row);
		if (i % 10 == 9)
			advance(w, 20000);
	}
}

/* Returns the exit code, and counts the rows and attempts of all pages. */
static int list_usage(struct world *w, uint32_t by, struct listing_query query, uint64_t *rows,
		      uint64_t *attempts)
{
	*rows = *attempts = 0;
	do {
		struct buffer request, arguments;
		struct table page;

		buffer_init(&request, FRAME_MAX);
		buffer_init(&arguments, FRAME_MAX);
		assert_int_equal(usage_request_encode(&(struct usage_request){.by = by}, &request),
				 OK);
		const enum err err =
			listing_query_encode(RPC_USAGE, buffer_bytes(&request), &query, &arguments);
		const struct heard_answer *answer =
			answer_of(w, ask(w, RPC_USAGE, 0, err, &arguments));

		buffer_fini(&request);
		if (answer->code != EXIT_OK)
			return answer->code;
		assert_int_equal(table_decode(answer->len ? bytes_of(answer->body, answer->len)
							  : buffer_bytes(&w->large),
					      &page),
				 OK);
		*rows += page.row_count;
		for (uint32_t i = 0; i < page.row_count; i++)
			*attempts += column_read(&page, i, &usage_columns[USAGE_ATTEMPTS]).number;
		snprintf(query.cursor, sizeof(query.cursor), "%.*s", (int)page.next.len,
			 page.next.len ? (const char *)page.next.data : "");
		table_fini(&page);
	} while (query.cursor[0]);
	return EXIT_OK;
}

static void pages_list_each_group_once(void **state)
{
	struct world *w = empty_world(state);
	const struct listing_query all = {0};
	uint64_t rows, attempts;

	add_days(w, 70);
	assert_int_equal(list_usage(w, USAGE_BY_DAY | USAGE_BY_OWNER | USAGE_BY_WORKER, all, &rows,
				    &attempts),
			 EXIT_OK);
	assert_true(rows == 3500 && attempts == 3500);
	assert_int_equal(
		list_usage(w, USAGE_BY_OWNER, (struct listing_query){.limit = 2}, &rows, &attempts),
		EXIT_OK);
	assert_true(rows == 5 && attempts == 3500);
}

static void old_rows_are_combined_without_changing_the_total(void **state)
{
	struct world *w = empty_world(state);
	struct listing_query query = {0};
	uint64_t rows, attempts;

	w->director[w->leader]->usage.limits = (struct usage_counts){{100, 50, 10}};
	add_days(w, 200);
	assert_in_range(kv_count(w->kv), 160, 160 + 64 * 11);
	assert_int_equal(list_usage(w, USAGE_BY_DAY, query, &rows, &attempts), EXIT_OK);
	assert_true(rows < 60 && attempts == 10000);

	query.until_us = (JANUARY + 31) * DAY_US;
	assert_int_equal(list_usage(w, 0, query, &rows, &attempts), EXIT_OK);
	assert_int_equal(attempts, 31 * 50);
	query.since_us = (JANUARY + 1) * DAY_US;
	assert_int_equal(list_usage(w, 0, query, &rows, &attempts), EXIT_USAGE);

	query = (struct listing_query){0};
	snprintf(query.worker, sizeof(query.worker), "%064d", 3);
	assert_int_equal(list_usage(w, 0, query, &rows, &attempts), EXIT_USAGE);
	query.since_us = (JANUARY + 199) * DAY_US;
	assert_int_equal(list_usage(w, 0, query, &rows, &attempts), EXIT_OK);
	assert_int_equal(attempts, 5);
}

static void failed_merge_is_repeated_and_drops_deleted_arrays(void **state)
{
	struct world *w = empty_world(state);
	struct director *d = w->director[w->leader];
	struct usage_row row = usage_array_row(world_id(9));

	row.totals.attempts = 1;
	usage_ledger_add(&d->usage, &d->batches, pending_batches_current(&d->batches), &row);
	add_days(w, 4);
	assert_int_equal(usage_ledger_array_totals(w->kv, world_id(9)).attempts, 1);
	w->store = STORE_FULL;
	d->usage.unmerged = UINT16_MAX;
	advance(w, 20000);
	w->store = STORE_GOOD;
	advance(w, 5 * SECOND);
	assert_int_equal(totals(w).attempts, 200);
	add_days(w, 20);
	assert_int_equal(totals(w).attempts, 1200);
	assert_int_equal(usage_ledger_array_totals(w->kv, world_id(9)).attempts, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(attempt_over_midnight_is_split),
		trace_test(late_report_keeps_the_real_end),
		trace_test(wrong_worker_clock_keeps_duration_and_day),
		trace_test(result_counts_once_whatever_the_store_does),
		trace_test(lost_attempt_counts_until_it_is_given_up),
		trace_test(whole_worker_is_charged_at_its_latest_size),
		trace_test(shrinking_a_worker_does_not_charge_a_job_for_all_of_it),
		trace_test(refused_attempt_does_not_count_but_one_cancelled_at_its_start_does),
		trace_test(attempt_that_a_restarted_worker_has_forgotten_counts),
		trace_test(history_keeps_the_latest_attempts),
		trace_test(pages_list_each_group_once),
		trace_test(old_rows_are_combined_without_changing_the_total),
		trace_test(failed_merge_is_repeated_and_drops_deleted_arrays),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
