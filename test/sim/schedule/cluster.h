/* Runs a workload through the production director, in virtual time. The store commits at once, and
 * the workers only answer its frames, so months take seconds. */
#pragma once

#include "core/base/id_map.h"
#include "sched/director/director.h"
#include "sched/proto/worker_protocol.h"
#include "test/sim/schedule/workload.h"

struct task {
	struct workload_job *job;
	struct attempt attempt;
	uint32_t worker;
	uint64_t end_us;
	bool was_killed;
};

struct cluster {
	/* Set by the caller. All but the first are optional. */
	struct workload *workload;
	uint64_t until_us;
	uint64_t failover_interval_us;
	void (*observe)(struct cluster *c); /* called whenever time is about to pass */

	uint64_t now_us;
	uint32_t submitted; /* jobs of the workload */
	struct task *tasks; /* the running ones */
	uint32_t task_count, task_capacity;
	uint32_t killed_tasks;
	uint64_t longest_turn_us, total_turn_us, turns; /* CPU time */

	struct director *director;
	struct kv *map;
	struct outbox *outbox, *delivering;
	struct buffer body;
	struct id_map job_indexes;
	uint64_t term, position;
};

/* Run until every job has ended, and set their start_us. Exits if the director stalls, over-reserves
 * a worker, or stops a job that is not preemptible. */
void cluster_run(struct cluster *c);
/* The cores that one of the job's tasks keeps from others. */
uint32_t cluster_task_cores(const struct cluster *c, const struct workload_job *job);
