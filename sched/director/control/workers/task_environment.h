/* The variables that tell each task of a multi-node job its rank, and where the others are. */
#pragma once

#include "sched/director/model/worker_table.h"
#include "sched/job/launch.h"

/* `job` is assigned, and a view of one task if it has several. Adds nothing unless it has `nodes` or
 * `tasks_per_node`. */
void task_environment_add(const struct worker_table *workers, const struct job *job,
			  uint32_t port_seed, struct launch_variables *out);
