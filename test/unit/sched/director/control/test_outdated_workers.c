/* The director refuses workers older than the oldest peer, and gives no jobs to an outdated keeper. */
#include "sched/director/control/context.h"
#include "test/unit/sched/director_trace.h"

static const struct wanted restartable = {.on_lost = ON_LOST_RESTART};

static void attach_as(struct world *w, uint32_t level, uint32_t lacks)
{
	w->worker[0].schema_version = level;
	w->worker[0].lacks = lacks;
	connect_worker(w, "w1");
}

static struct worker_table *workers(const struct world *w)
{
	return &w->director[w->leader]->workers;
}

static struct worker_entry *w1(const struct world *w)
{
	return worker_table_find(workers(w), w->worker[0].id);
}

static enum job_state job_state(const struct world *w, uint32_t number)
{
	return job_index_find(&w->director[w->leader]->jobs, trace.job[number - 1])->state;
}

static void old_worker_is_refused_until_it_is_upgraded(void **state)
{
	struct world *w = empty_world(state);
	const uint32_t commits = w->commits;

	attach_as(w, SCHEMA_OLDEST - 1, 0);
	assert_false(w->worker[0].attached);
	assert_non_null(strstr(w->worker[0].refused, schema_version_release(SCHEMA_OLDEST)));
	assert_non_null(strstr(w->worker[0].refused, "must be upgraded"));
	assert_false(w1(w)->registered);
	assert_int_equal(w->commits, commits);
	submit_job(w, restartable);
	assert_int_equal(job_state(w, 1), JOB_QUEUED);

	attach_as(w, SCHEMA_LATEST, 0);
	assert_true(w->worker[0].attached);
	assert_int_equal(job_state(w, 1), JOB_EXECUTING);
}

static void worker_of_the_previous_release_gets_no_job_above_its_level(void **state)
{
	struct world *w = empty_world(state);

	attach_as(w, SCHEMA_OLDEST, 0);
	assert_true(w->worker[0].attached);
	submit_job(w, restartable);
	assert_int_equal(job_state(w, 1),
			 SCHEMA_LATEST > SCHEMA_OLDEST ? JOB_QUEUED : JOB_EXECUTING);
}

static void refused_worker_keeps_its_job_until_the_lease_ends(void **state)
{
	struct world *w = world_with_running_job(state, "w1", restartable);

	disconnect(w, "w1");
	attach_as(w, SCHEMA_OLDEST - 1, 0);
	advance(w, LEASE_US / 2);
	assert_int_equal(job_state(w, 1), JOB_EXECUTING);
	assert_int_equal(w->ends, 0);
	advance(w, 2 * LEASE_US);
	assert_int_equal(job_state(w, 1), JOB_QUEUED);
}

static void refused_worker_does_not_hold_the_level(void **state)
{
	struct world *w = empty_world(state);

	connect_worker(w, "w1");
	disconnect(w, "w1");
	assert_false(worker_table_supports_schema(workers(w), SCHEMA_LATEST, true));
	attach_as(w, SCHEMA_OLDEST - 1, 0);
	assert_true(worker_table_supports_schema(workers(w), SCHEMA_LATEST, true));
}

static void outdated_keeper_finishes_its_job_and_gets_no_other(void **state)
{
	struct world *w = world_with_running_job(state, "w1", restartable);
	char reason[WORKER_ENTRY_REASON_MAX];

	disconnect(w, "w1");
	attach_as(w, SCHEMA_LATEST, EXEC_CAP_TMPDIR);
	assert_int_equal(worker_entry_status(workers(w), w1(w)), WORKER_STATUS_INCOMPATIBLE);
	assert_non_null(strstr(worker_entry_status_reason(workers(w), w1(w), reason), "keeper"));
	submit_job(w, restartable);
	exit_job(w, 1, "w1", 0);
	advance(w, SECOND);
	assert_int_equal(job_state(w, 1), JOB_DONE);
	assert_int_equal(job_state(w, 2), JOB_QUEUED);

	disconnect(w, "w1");
	attach_as(w, SCHEMA_LATEST, 0);
	assert_int_equal(job_state(w, 2), JOB_EXECUTING);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(old_worker_is_refused_until_it_is_upgraded),
		trace_test(worker_of_the_previous_release_gets_no_job_above_its_level),
		trace_test(refused_worker_keeps_its_job_until_the_lease_ends),
		trace_test(refused_worker_does_not_hold_the_level),
		trace_test(outdated_keeper_finishes_its_job_and_gets_no_other),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
