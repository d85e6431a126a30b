/* Places the tasks of a step on the nodes of its job.
 *
 * Steps that run at the same time take different CPUs and GPUs. Each srun holds a lock on one byte
 * of the allocation's file for each, so the kernel frees them however it ends. */
#pragma once

#include "cli/slurm/options/request.h"
#include "cli/slurm/runtime/protocol.h"

struct slurm_layout {
	struct slurm_allocation allocation;
	uint32_t step; /* its number in the job, from 0 */
	uint32_t task_count, node_count, cpus_per_task, gpus_per_task;
	uint32_t nodes[STEPS_MAX]; /* positions in the allocation */
	uint64_t hidden_gpus[STEPS_MAX];
};

/* Returns the open file, or -1 after printing the error. */
int slurm_allocation_open(const char *path, struct slurm_allocation *out);
/* Waits for free CPUs. Prints any error and returns the exit code. */
int slurm_layout_take(const struct slurm_options *options, const struct slurm_request *request,
		      struct slurm_layout *out);
