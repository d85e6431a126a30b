/* The time series of queue depth and throughput, as RPC_JOB_STATS reports it. */
#include "core/proto/listing.h"
#include "sched/director/model/job_stats.h"
#include "test/unit/sched/director_plan.h"

enum column {
	WAITING = 2,
	QUEUED,
	RUNNING,
	ENDED,
	SUBMITTED,
	SUCCEEDED,
	FAILED,
	WORKER_COUNT,
	CONNECTED,
	SLOTS_USED,
	SLOTS_TOTAL,
	COLUMN_TOTAL
};

struct series {
	uint32_t rows;
	uint64_t sum[COLUMN_TOTAL];
	uint64_t last[COLUMN_TOTAL];
};

static struct series read_series(struct world *w)
{
	const struct heard_answer *response = answer_of(w, by_prefix(w, RPC_JOB_STATS, "0"));
	struct bytes body =
		response->len ? bytes_of(response->body, response->len) : buffer_bytes(&w->large);
	struct series series = {0};
	struct listing_cursor cursor;
	struct listing_cell cell;

	assert_int_equal(listing_cursor_init(body, &cursor), OK);
	assert_int_equal(cursor.column_count, COLUMN_TOTAL);
	series.rows = cursor.row_count;
	for (uint32_t i = 0; listing_cursor_next(&cursor, &cell) == OK; i++) {
		series.last[i % COLUMN_TOTAL] = cell.kind == CELL_U64 ? cell.number : 0;
		series.sum[i % COLUMN_TOTAL] += series.last[i % COLUMN_TOTAL];
	}
	return series;
}

static void results_count_once_and_survive_failover(void **state)
{
	struct world *w = upgraded();

	(void)state;
	world_connect(w, 0);
	struct id kept =
		submitted_id(w, hand_in(w, (struct plan){.step = three, .steps = 1, .keep = true}));
	struct id failed = submit_good(w, ON_LOST_FAIL);
	struct id cancelled = submit_good(w, ON_LOST_FAIL);
	assert_int_equal(read_series(w).last[SLOTS_USED], 2);
	assert_int_equal(answer_of(w, cancel(w, cancelled))->code, EXIT_OK);
	end_job(w, 0, kept, 0);
	end_job(w, 0, failed, 1);
	world_pass(w, JOB_STATS_INTERVAL_US);
	act_good(w, kept, JOB_ACTION_ARCHIVE, "");
	act_good(w, failed, JOB_ACTION_ARCHIVE, "");
	world_fail_over(w);

	struct series series = read_series(w);
	assert_int_equal(series.rows, 2);
	assert_int_equal(series.sum[SUBMITTED], 3);
	assert_int_equal(series.sum[SUCCEEDED], 1);
	assert_int_equal(series.sum[FAILED], 1);
	world_close(w);
}

static void idle_intervals_keep_gauges_and_old_ones_expire(void **state)
{
	struct world *w = upgraded();

	(void)state;
	submit_good(w, ON_LOST_FAIL);
	w->now_us += JOB_STATS_INTERVAL_US * (3 * JOB_STATS_SAMPLES_MAX + 7);

	struct series series = read_series(w);
	assert_int_equal(series.rows, JOB_STATS_SAMPLES_MAX);
	assert_int_equal(series.sum[QUEUED], JOB_STATS_SAMPLES_MAX);
	assert_int_equal(series.sum[SUBMITTED], 0);
	world_close(w);
}

static void array_counts_as_its_elements(void **state)
{
	struct submit_request request = {
		.spec = {.command = BYTES("\x91\xa4true"),
			 .array = {.first = 1, .last = 50, .step = 1, .max_parallel = 2}}};
	struct world *w = upgraded();
	struct buffer body;

	(void)state;
	world_connect(w, 0);
	buffer_init(&body, JOB_TEXT_MAX);
	struct id array = submitted_id(
		w, ask(w, RPC_SUBMIT, 0, submit_request_encode(&request, &body), &body));
	end_job(w, 0, job_array_element_id(array, 1), 0);

	struct series series = read_series(w);
	assert_int_equal(series.sum[SUBMITTED], 50);
	assert_int_equal(series.sum[SUCCEEDED], 1);
	assert_int_equal(series.last[RUNNING], 2);
	assert_int_equal(series.last[QUEUED], 47);
	assert_int_equal(series.last[WAITING], 47);
	world_close(w);
}

static void replayed_records_count_at_their_own_time(void **state)
{
	struct job_stats stats = {.interval = 9, .count = 3, .start_wall_us = WALL};
	struct job job = {.state = JOB_DONE,
			  .submitted_us = WALL - 60 * SECOND,
			  .ended_us = WALL - 6 * SECOND};

	(void)state;
	job_stats_count(&stats, &job);
	for (uint32_t age = 0; age < stats.count; age++) {
		assert_int_equal(job_stats_sample(&stats, age)->submitted, 0);
		assert_int_equal(job_stats_sample(&stats, age)->succeeded, age == 2);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(results_count_once_and_survive_failover),
		cmocka_unit_test(idle_intervals_keep_gauges_and_old_ones_expire),
		cmocka_unit_test(array_counts_as_its_elements),
		cmocka_unit_test(replayed_records_count_at_their_own_time),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
