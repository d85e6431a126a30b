/* The options of sbatch and srun, and the resources that they ask for.
 *
 * A job's command is `witan-slurm supervise OPTIONS -- ARGUMENTS`. The supervisor and the listing
 * commands parse these options again, so the director stores nothing else about Slurm. */
#pragma once

#include "cli/slurm/options/options.h"
#include "cli/slurm/options/values.h"

#define SLURM_PROGRAM           "witan-slurm"
#define SLURM_CLUSTER_NAME      "witan"
#define SLURM_DEFAULT_PARTITION "all" /* the group of all workers */
#define SLURM_EXIT_BAD_OPTION   255   /* but 1 for a bad count */
#define SLURM_TASKS_MAX         65536u
#define SLURM_CPUS_MAX          4096u /* on one node */

extern const struct slurm_option slurm_job_options[];

/* A number is 0 if it was not given. */
struct slurm_request {
	uint32_t nodes, tasks, tasks_per_node, cpus_per_task;
	uint32_t max_nodes; /* above `nodes` for a range */
	uint32_t gpus, gpus_per_node, gpus_per_task, cpus_per_gpu, tasks_per_gpu;
	uint64_t memory, memory_per_cpu, memory_per_gpu;
	uint32_t minutes;
	uint64_t begin_us;
	struct slurm_signal warning;
	uint32_t warning_s;   /* before the time limit */
	uint32_t wait_s;      /* for the other tasks, after the first has ended */
	const char *gpu_type; /* or NULL */
	bool declines_gpus;
	bool has_two_gpu_counts; /* for each node */
	bool has_bad_count;      /* the error is in a number of nodes, tasks or CPUs */
};

/* What a job reserves. Every node gets enough for the one with the most tasks. */
struct slurm_shape {
	uint32_t nodes, tasks, cpus_per_task;
	uint32_t node_cpus, node_gpus;
	uint64_t node_memory;
};

/* These return NULL or an error message. */
const char *slurm_request_read(const struct slurm_options *options, struct slurm_request *out);
const char *slurm_request_shape(const struct slurm_request *request, struct slurm_shape *out);
/* Apply the options of `later` over those of `options`. */
void slurm_request_override(struct slurm_options *options, const struct slurm_options *later);

/* Tasks are spread evenly, and the first nodes take the remainder. */
uint32_t slurm_tasks_on_node(uint32_t tasks, uint32_t nodes, uint32_t node);

struct words slurm_command_encode(const struct slurm_options *options);
/* False, with no option set, if it is not a supervisor's command. */
bool slurm_command_decode(const struct words *command, struct slurm_options *out);
/* The pattern for the script's standard output. */
const char *slurm_output_pattern(const struct slurm_options *options);
