/* Derives WITAN_CPUS and the libraries' thread counts from a job's reservation. */
#include "sched/director/control/workers/core_environment.h"

#include <inttypes.h>

#include "core/base/minmax.h"
#include "sched/shared/job/spec/variables.h"
#include "sched/shared/proto/exec/slurm_job.h"

/* The launchers of Slurm and multi-node jobs divide the cores among their processes. */
static bool chooses_own_threads(const struct job_spec *spec, struct bytes command)
{
	if (spec->nodes > 0 || spec->tasks_per_node > 0)
		return true;
	return slurm_invocation_parse(command).role != SLURM_ROLE_NONE;
}

/* A job that asks for more than any worker has runs on the largest. */
static uint64_t count_cores(const struct job_spec *spec, uint64_t worker_cpu_percent)
{
	uint64_t percent = job_spec_cpu_percent(spec);

	if (percent == 0 && spec->exclusive)
		percent = worker_cpu_percent;
	else if (worker_cpu_percent > 0)
		percent = min_u64(percent, worker_cpu_percent);
	return max_u64((percent + 99) / 100, 1);
}

void core_environment_add(const struct job_spec *spec, struct bytes inherited, struct bytes command,
			  uint64_t worker_cpu_percent, struct launch_variables *out)
{
	static const char *const names[] = {THREAD_VARIABLES};
	const uint64_t cores = count_cores(spec, worker_cpu_percent);

	launch_add(out, "WITAN_CPUS=%" PRIu64, cores);
	if (job_spec_cpu_percent(spec) == 0 || chooses_own_threads(spec, command))
		return;
	for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++)
		if (!job_variables_have(spec->env, bytes_str(names[i])) &&
		    !job_variables_have(inherited, bytes_str(names[i])))
			launch_add(out, "%s=%" PRIu64, names[i], cores);
}
