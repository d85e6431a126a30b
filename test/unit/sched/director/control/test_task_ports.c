/* Two multi-node jobs do not share MASTER_PORT on a worker. */
#include "sched/director/control/jobs/job_numbers.h"
#include "sched/director/control/txn.h"
#include "sched/director/control/workers/task_environment.h"
#include "test/unit/sched/director_queue.h"

#define PORT_PAIRS  5000u
#define PORT_PREFIX "MASTER_PORT="

/* MASTER_PORT, as a director would send it that has only the job's record. */
static uint32_t ports_of(struct world *w, const struct job_entry *entry)
{
	static struct task_nodes nodes;
	const struct director *d = w->director[w->leader];
	struct launch_variables variables = {0};
	uint32_t port = 0;
	struct job job;

	assert_int_equal(txn_read_job(d, entry, &job), OK);
	assert_int_equal(job.state, JOB_EXECUTING);
	task_nodes_list(&d->workers, &job, &nodes);
	task_environment_add(&nodes, &job, task_port_seed(d, &job, job.attempt), &variables);
	for (uint32_t i = 0; i < variables.count; i++) {
		if (strncmp(variables.entries[i], PORT_PREFIX, strlen(PORT_PREFIX)) == 0)
			port = (uint32_t)strtoul(variables.entries[i] + strlen(PORT_PREFIX), NULL,
						 10);
		free(variables.entries[i]);
	}
	assert_int_not_equal(port, 0);
	return port;
}

static void skip_numbers(struct world *w, uint32_t count)
{
	for (uint32_t i = 0; i < count; i++)
		(void)job_numbers_take(w->director[w->leader], &(struct job_spec){0}, id_none);
}

static void job_whose_number_gives_taken_ports_gets_others(void **state)
{
	struct world *w = world_with_workers(state, 1, 8);
	const struct job_entry *first = SUBMIT(ALICE, .nodes = 1, .tasks_per_node = 2);

	skip_numbers(w, PORT_PAIRS - 1);
	const struct job_entry *second = SUBMIT(BOB, .nodes = 1, .tasks_per_node = 2);

	skip_numbers(w, PORT_PAIRS - 1);
	const struct job_entry *single = SUBMIT(BOB, .nodes = 1);
	const struct job_entry *next = SUBMIT(BOB, .nodes = 1);

	assert_int_not_equal(ports_of(w, second), ports_of(w, first));
	assert_int_not_equal(ports_of(w, single), ports_of(w, first));
	assert_int_not_equal(ports_of(w, single), ports_of(w, second));
	assert_int_not_equal(ports_of(w, next), ports_of(w, second));
	assert_int_not_equal(ports_of(w, next), ports_of(w, single));
	/* A script may take any other number for a restart. */
	assert_int_equal(second->attempt, 1);
	assert_int_equal(single->attempt, 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(job_whose_number_gives_taken_ports_gets_others),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
