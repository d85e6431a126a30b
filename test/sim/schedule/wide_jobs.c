/* Runs multi-node jobs one at a time on idle workers. */
#include "test/sim/schedule/wide_jobs.h"

#include <stdio.h>
#include <stdlib.h>

#include "test/sim/schedule/cluster.h"

#define NARROW_TASKS 16u
#define WIDE_TASKS   256u
#define JOBS         20u

static void start_measuring(struct cluster *c)
{
	if (!c->times_events)
		c->total_turn_us = 0; /* the workers have attached */
	c->times_events = true;
}

static double measure_job_ms(uint32_t tasks, bool end_together)
{
	struct workload workload = workload_uniform(WIDE_TASKS, 1);
	struct cluster c = {.workload = &workload, .observe = start_measuring};

	workload.is_batched = end_together;
	for (uint32_t i = 0; i < JOBS; i++)
		workload_add(&workload, (struct workload_job){.submit_us = (2 * i + 1) * SECOND_US,
							      .run_us = SECOND_US,
							      .nodes = tasks});
	cluster_run(&c);
	free(workload.jobs);
	return (double)(c.total_turn_us + c.total_event_us) / 1000 / JOBS;
}

static void compare_widths(const char *name, bool end_together)
{
	const double narrow_ms = measure_job_ms(NARROW_TASKS, end_together);
	const double wide_ms = measure_job_ms(WIDE_TASKS, end_together);

	printf("figure schedule.wide.%s.tasks_%u %.2f ms\n", name, NARROW_TASKS, narrow_ms);
	printf("figure schedule.wide.%s.tasks_%u %.2f ms\n", name, WIDE_TASKS, wide_ms);
	printf("figure schedule.wide.%s.ratio %.0f times\n", name, wide_ms / narrow_ms);
}

/* The reports of a job's tasks arrive during one commit, or each has a commit of its own. */
void wide_jobs_measure(void)
{
	compare_widths("together", true);
	compare_widths("apart", false);
}
