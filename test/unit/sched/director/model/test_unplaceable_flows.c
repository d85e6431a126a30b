/* A flow that is marked as unplaceable keeps the place that it would have had without the mark. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/base/rng.h"
#include "sched/director/model/fair_queue.h"

enum { FLOWS = 12, JOBS = 30, SEEDS = 200, ACTIONS = 300, STAMP_MAX = 40 };

/* One owner's jobs. Job i is in flow i % FLOWS. */
struct backlog {
	struct worker_table workers;
	struct fair_queue queue;
	struct job_flow *flows[FLOWS];
	struct queue_node jobs[JOBS];
};

/* Both get the same jobs and starts, but only one gets marks. */
struct pair {
	struct backlog plain, marked;
	struct rng rng;
	uint64_t now_us;
};

static void backlog_init(struct backlog *backlog)
{

	worker_table_init(&backlog->workers);
	fair_queue_init(&backlog->queue, &backlog->workers);
	for (uint32_t i = 0; i < FLOWS; i++)
		backlog->flows[i] = fair_queue_ref_flow(&backlog->queue,
							&(struct flow_key){.group = "all",
									   .owner = "alice",
									   .size.duration_us = i});
}

static void backlog_fini(struct backlog *backlog)
{
	fair_queue_fini(&backlog->queue);
	worker_table_fini(&backlog->workers);
}

static struct submitter *submitter_of(const struct backlog *backlog)
{
	return backlog->flows[0]->submitter;
}

static void add_or_remove_job(struct backlog *backlog, uint64_t job, uint64_t stamp)
{
	struct job_flow *flow = backlog->flows[job % FLOWS];

	if (backlog->jobs[job].linked)
		fair_queue_remove(&backlog->queue, flow, &backlog->jobs[job]);
	else
		fair_queue_add(&backlog->queue, flow, &backlog->jobs[job], stamp);
}

static void start_jobs(struct pair *pair)
{
	for (uint64_t count = rng_between(&pair->rng, 1, 2); count > 0; count--) {
		const uint64_t stamp = rng_between(&pair->rng, 1, STAMP_MAX);

		pair->now_us++;
		turn_record_start(&submitter_of(&pair->plain)->turn, stamp, pair->now_us);
		turn_record_start(&submitter_of(&pair->marked)->turn, stamp, pair->now_us);
	}
	submitter_update_places(submitter_of(&pair->plain));
	submitter_update_places(submitter_of(&pair->marked));
}

static void mark_flow(struct job_flow *flow)
{
	if (flow->job_count > 0 && !flow->is_unplaceable)
		job_flow_mark_unplaceable(flow);
}

static void rewind_clock(struct pair *pair)
{
	pair->now_us /= 2;
	fair_queue_rewind(&pair->plain.queue, pair->now_us);
	fair_queue_rewind(&pair->marked.queue, pair->now_us);
}

static void change_workers_and_compare(struct pair *pair)
{
	pair->marked.workers.version++;
	submitter_expire_marks(submitter_of(&pair->marked), &pair->marked.queue);
	const struct job_flow *actual = TAILQ_FIRST(&submitter_of(&pair->marked)->placeable_flows);
	const struct job_flow *expected;

	TAILQ_FOREACH (expected, &submitter_of(&pair->plain)->waiting_flows, waiting_link) {
		assert_non_null(actual);
		assert_int_equal(actual->serial, expected->serial);
		assert_int_equal(actual->kept.is_kept, expected->kept.is_kept);
		assert_int_equal(actual->kept.last_start_us, expected->kept.last_start_us);
		actual = TAILQ_NEXT(actual, placeable_link);
	}
	assert_null(actual);
}

static void act_at_random(struct pair *pair)
{
	const uint64_t percent = rng_between(&pair->rng, 0, 99);
	const uint64_t job = rng_between(&pair->rng, 0, JOBS - 1);
	const uint64_t stamp = rng_between(&pair->rng, 1, STAMP_MAX);

	if (percent < 25) {
		add_or_remove_job(&pair->plain, job, stamp);
		add_or_remove_job(&pair->marked, job, stamp);
	} else if (percent < 60) {
		mark_flow(pair->marked.flows[job % FLOWS]);
	} else if (percent < 94) {
		start_jobs(pair);
	} else if (percent < 95) {
		rewind_clock(pair);
	} else {
		change_workers_and_compare(pair);
	}
}

static void marks_change_no_place(void **state)
{
	(void)state;
	for (uint32_t seed = 1; seed <= SEEDS; seed++) {
		struct pair pair = {0};

		rng_init(&pair.rng, seed);
		backlog_init(&pair.plain);
		backlog_init(&pair.marked);
		for (uint32_t i = 0; i < ACTIONS; i++)
			act_at_random(&pair);
		change_workers_and_compare(&pair);
		backlog_fini(&pair.plain);
		backlog_fini(&pair.marked);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(marks_change_no_place),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
