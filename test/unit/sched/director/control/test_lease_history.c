/* A lost attempt is charged until its lease ended, however late the loss is noticed. */
#include "sched/director/control/context.h"
#include "sched/director/control/workers/lease_history.h"
#include "sched/shared/job/records/attempt_history.h"
#include "sched/shared/job/records/codec.h"
#include "sched/shared/job/records/grace_record.h"
#include "test/unit/sched/director_trace.h"

#define MINUTE_US (60 * (uint64_t)SECOND)
#define HOUR_US   (60 * MINUTE_US)

static const struct wanted restartable = {.on_lost = ON_LOST_RESTART};

static uint64_t charged_us(const struct world *w)
{
	struct past_attempt attempt;
	struct job job;

	assert_true(job_record_read(w->kv, trace.job[0], &job));
	assert_true(attempt_history_last(job.history, &attempt));
	assert_int_equal(attempt.cause, ATTEMPT_LOST);
	return attempt.ended_us - attempt.started_us;
}

/* The director and w1 stop at once, and only a director returns. */
static void cut_power(struct world *w, uint64_t for_us)
{
	const int next = !w->leader;

	disconnect(w, "w1");
	w->worker[0].count = 0;
	director_close(w->director[next]);
	w->now_us += for_us;
	w->wall_us += for_us;
	w->director[next] = world_director(w, (uint8_t)next, 100);
	world_fail_over(w);
	advance(w, 2 * LEASE_US);
}

static void power_cut_is_not_charged(void **state)
{
	struct world *w = world_with_running_job(state, "w1", restartable);

	cut_power(w, 72 * HOUR_US);
	assert_in_range(charged_us(w), LEASE_US, SERVED_INTERVAL_US + 2 * LEASE_US);
}

static void work_before_a_power_cut_is_charged(void **state)
{
	struct world *w = world_with_running_job(state, "w1", restartable);

	advance(w, 2 * HOUR_US);
	cut_power(w, 72 * HOUR_US);
	assert_in_range(charged_us(w), 2 * HOUR_US + LEASE_US,
			2 * HOUR_US + SERVED_INTERVAL_US + 2 * LEASE_US);
}

static void store_level_without_record(struct world *w)
{
	AUTO_BUFFER level = BUFFER_INIT(16);

	kv_delete(w->kv, state_key_prefix(STATE_SERVED));
	assert_int_equal(schema_version_encode(8, &level), OK);
	assert_int_equal(kv_put(w->kv, schema_version_key(), buffer_bytes(&level)), OK);
}

static void work_from_before_the_level_rose_is_charged(void **state)
{
	struct world *w = world_with_running_job(state, "w1", restartable);

	advance(w, HOUR_US);
	store_level_without_record(w);
	cut_power(w, MINUTE_US);
	assert_in_range(charged_us(w), HOUR_US, HOUR_US + MINUTE_US + 3 * LEASE_US);
}

static void work_from_before_a_rejected_rise_is_charged(void **state)
{
	struct world *w = world_with_running_job(state, "w1", restartable);

	advance(w, HOUR_US);
	disconnect(w, "w1");
	store_level_without_record(w);
	director_close(w->director[1]);
	w->director[1] = world_director(w, 1, 100);
	w->store = STORE_FULL;
	world_lead(w, 1);
	assert_int_equal(schema_version_read(w->kv), 8);
	w->store = STORE_GOOD;
	advance(w, 2 * SECOND);
	assert_true(schema_version_read(w->kv) >= SCHEMA_OLDEST);
	cut_power(w, MINUTE_US);
	assert_in_range(charged_us(w), HOUR_US, HOUR_US + MINUTE_US + 3 * LEASE_US);
}

static void held_job_is_not_charged_while_its_worker_is_off(void **state)
{
	struct world *w =
		world_with_running_job(state, "w1", (struct wanted){.on_lost = ON_LOST_HOLD});

	disconnect(w, "w1");
	advance(w, HOUR_US);
	w->worker[0].boot++;
	connect_worker(w, "w1");
	advance(w, SECOND);
	assert_in_range(charged_us(w), LEASE_US, 2 * LEASE_US);
}

static void next_director_knows_which_worker_was_off(void **state)
{
	struct world *w =
		world_with_running_job(state, "w1", (struct wanted){.on_lost = ON_LOST_HOLD});

	disconnect(w, "w1");
	connect_worker(w, "w2");
	submit_job(w, restartable);
	advance(w, 2 * HOUR_US);
	world_fail_over(w);
	w->worker[0].boot++;
	connect_worker(w, "w1");
	advance(w, SECOND);
	assert_in_range(charged_us(w), LEASE_US, SERVED_INTERVAL_US + 2 * LEASE_US);
}

static void unacknowledged_attempt_is_charged_while_it_gets_leases(void **state)
{
	struct world *w = world_with_running_job(state, "w1", restartable);

	/* Its start was reported while a change to the job was being committed. */
	job_index_find(&w->director[w->leader]->jobs, trace.job[0])->delivery =
		DELIVERY_UNCONFIRMED;
	advance(w, 2 * HOUR_US);
	cut_power(w, 72 * HOUR_US);
	assert_in_range(charged_us(w), 2 * HOUR_US,
			2 * HOUR_US + SERVED_INTERVAL_US + 2 * LEASE_US);
}

static uint32_t count_unserved(const struct world *w)
{
	static struct served_record record;
	struct bytes value;

	assert_int_equal(kv_get(w->kv, state_key_prefix(STATE_SERVED), &value), OK);
	assert_int_equal(served_record_decode(value, &record), OK);
	return record.unserved_count;
}

static void returning_worker_is_recorded_as_served(void **state)
{
	struct world *w =
		world_with_running_job(state, "w1", (struct wanted){.on_lost = ON_LOST_HOLD});
	const uint32_t held_count = w->worker[0].count;

	disconnect(w, "w1");
	connect_worker(w, "w2");
	submit_job(w, restartable);
	advance(w, HOUR_US);
	for (const uint64_t position = w->position; w->position == position;)
		advance(w, SECOND);
	assert_int_equal(count_unserved(w), 1);
	w->worker[0].count = held_count;
	connect_worker(w, "w1");
	advance(w, 3 * SECOND);
	assert_int_equal(count_unserved(w), 0);
}

/* The agent has survived an outage of the schedulers, and answers the next director's assignment. */
static void report_loss(struct world *w, uint64_t started_us, uint64_t duration_us)
{
	const struct attempt_report report = {.node = w->worker[0].id,
					      .attempt = {.job = trace.job[0], .number = 1},
					      .kind = REPORT_ENDED,
					      .code = CODE_LOST,
					      .end_reason = END_REASON_WORKER_STOPPED,
					      .started_wall_us = started_us,
					      .ended_wall_us = started_us + duration_us};
	struct buffer body = BUFFER_INIT(FRAME_MAX);

	disconnect(w, "w1");
	w->worker[0].count = 0;
	w->now_us += 72 * HOUR_US;
	w->wall_us += 72 * HOUR_US;
	world_fail_over(w);
	w->worker[0].connected = true; /* but not yet attached */
	fake_say(w, &w->worker[0], FRAME_REPORT, attempt_report_encode(&report, &body), &body);
	world_pump(w);
}

static void reported_duration_counts_if_the_workers_clock_is_ahead(void **state)
{
	struct world *w = world_with_running_job(state, "w1", restartable);

	report_loss(w, w->wall_us + HOUR_US, MINUTE_US);
	assert_int_equal(charged_us(w), MINUTE_US);
}

static void reported_duration_of_a_held_job_counts_whole(void **state)
{
	struct world *w =
		world_with_running_job(state, "w1", (struct wanted){.on_lost = ON_LOST_HOLD});

	report_loss(w, w->wall_us, 70 * HOUR_US);
	assert_int_equal(charged_us(w), 70 * HOUR_US);
}

static void job_ends_when_its_loss_is_known(void **state)
{
	struct world *w =
		world_with_running_job(state, "w1", (struct wanted){.on_lost = ON_LOST_FAIL});
	struct job job;

	cut_power(w, 72 * HOUR_US);
	assert_true(job_record_read(w->kv, trace.job[0], &job));
	assert_in_range(job_ended_us(&job), w->wall_us - 2 * LEASE_US, w->wall_us);
}

static void only_long_attempts_cause_writes(void **state)
{
	struct world *w = world_with_running_job(state, "w1", restartable);
	const uint64_t position = w->position;

	advance(w, SERVED_INTERVAL_US - LEASE_US);
	assert_int_equal(w->position, position);
	advance(w, HOUR_US);
	assert_in_range(w->position - position, 55, 60);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(power_cut_is_not_charged),
		trace_test(work_before_a_power_cut_is_charged),
		trace_test(work_from_before_the_level_rose_is_charged),
		trace_test(work_from_before_a_rejected_rise_is_charged),
		trace_test(held_job_is_not_charged_while_its_worker_is_off),
		trace_test(next_director_knows_which_worker_was_off),
		trace_test(unacknowledged_attempt_is_charged_while_it_gets_leases),
		trace_test(returning_worker_is_recorded_as_served),
		trace_test(reported_duration_counts_if_the_workers_clock_is_ahead),
		trace_test(reported_duration_of_a_held_job_counts_whole),
		trace_test(job_ends_when_its_loss_is_known),
		trace_test(only_long_attempts_cause_writes),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
