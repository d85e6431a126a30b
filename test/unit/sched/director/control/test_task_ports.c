/* Two multi-node jobs do not share MASTER_PORT on a worker. */
#include "sched/director/control/workers/task_environment.h"
#include "test/unit/sched/director_queue.h"

#define PORT_PAIRS 5000u

static uint32_t ports_of(struct world *w, const struct job_entry *entry)
{
	const struct director *d = w->director[w->leader];
	struct job job;

	assert_int_equal(txn_read_job(d, entry, &job), OK);
	assert_int_equal(job.state, JOB_EXECUTING);
	return task_port_seed(d, &job, job.attempt) % PORT_PAIRS;
}

static void job_whose_number_gives_taken_ports_gets_others(void **state)
{
	struct world *w = world_with_workers(state, 1, 8);
	uint32_t *next_number = &w->director[w->leader]->job_numbers.numbering.next;
	const struct job_entry *first = SUBMIT(ALICE, .nodes = 1, .tasks_per_node = 2);

	*next_number += PORT_PAIRS - 1;
	const struct job_entry *second = SUBMIT(BOB, .nodes = 1, .tasks_per_node = 2);

	*next_number += PORT_PAIRS - 1;
	const struct job_entry *single = SUBMIT(BOB, .nodes = 1);
	const struct job_entry *unaffected = SUBMIT(BOB, .nodes = 1);

	assert_int_not_equal(ports_of(w, second), ports_of(w, first));
	assert_int_not_equal(ports_of(w, single), ports_of(w, first));
	assert_int_not_equal(ports_of(w, single), ports_of(w, second));
	assert_int_equal(unaffected->attempt, 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(job_whose_number_gives_taken_ports_gets_others),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
