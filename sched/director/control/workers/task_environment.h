/* The variables that tell each task of a multi-node job its rank, and where the others are. */
#pragma once

#include "sched/director/model/worker_table.h"
#include "sched/shared/job/launch.h"

struct director;

struct node_list {
	char s[STEPS_MAX * (NAME_MAX_LEN + 1)];
	size_t len;
};

/* The same for all tasks of an attempt. */
struct task_nodes {
	struct node_list names, addresses;
};

/* `job` is assigned. Both do nothing unless it has `nodes` or `tasks_per_node`. */
void task_nodes_list(const struct worker_table *workers, const struct job *job,
		     struct task_nodes *out);
/* `job` is a view of one task if it has several. */
void task_environment_add(const struct task_nodes *nodes, const struct job *job, uint32_t port_seed,
			  struct launch_variables *out);

/* With the job's `port_shift`, it decides the ports of the attempt with this number. */
uint32_t task_port_seed(const struct director *d, const struct job *job, uint32_t attempt);
/* Call before assigning a job. Sets its `port_shift` to skip the ports that other jobs have on
 * `worker`, which is to run rank 0. It is in the record, because another director may send some tasks. */
void task_ports_skip_taken(const struct director *d, const struct worker_entry *worker,
			   struct job *job);
