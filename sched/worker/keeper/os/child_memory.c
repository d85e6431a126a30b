/* Has the jobs' memory measured, and enforces their limits where the kernel does not end the whole job. */
#include <signal.h>
#include <stdio.h>

#include "core/base/minmax.h"
#include "sched/shared/proto/exec/exec_options.h"
#include "sched/shared/proto/exec/job_tmpdir.h"
#include "sched/shared/proto/exec/slurm_job.h"
#include "sched/worker/keeper/os/children_internal.h"
#include "sched/worker/spawn/job_dirs.h"

/* Between memory checks, where cgroup v2 does not enforce the limit. */
#define MEMORY_CHECK_INTERVAL_US UINT64_C(100000)
/* For a job that reports its own lack of memory, before it is killed. Under a kernel limit it cannot
 * grow meanwhile, and may have to read its own code from the disk again. */
#define OOM_REPORT_US        UINT64_C(500000)
#define KERNEL_OOM_REPORT_US UINT64_C(5000000)
/* How long the keeper waits for a measurement, before it goes by the last one. */
#define CHECK_WAIT_US   UINT64_C(20000)
#define SESSION_WAIT_US UINT64_C(500000)
/* A job that ends sooner has too few samples for a peak. */
#define SAMPLED_JOB_US SECOND_US

bool child_needs_memory_check(const struct children *c, const struct child *child)
{
	return child->memory_limit != 0 &&
	       (child->reports_oom || !(c->controllers.v2_capabilities & EXEC_CAP_MEMORY));
}

static bool kernel_enforces_memory(const struct children *c)
{
	return controllers_capabilities(&c->controllers) & EXEC_CAP_MEMORY;
}

void child_start_sampling(struct children *c, struct child *child)
{
	struct memory_source source = {.limit = kernel_enforces_memory(c) ? 0 : child->memory_limit,
				       .ownership.started_wall_us = child->spawned_wall_us,
				       .supervisor = child->tree.supervisor,
				       .attempt = child->attempt,
				       .uid = child->uid};
	struct file_ownership *own = &source.ownership;

	if (child->memory_limit != 0 || c->memory.slots_have_controller)
		(void)resource_limits_find_cgroup(&c->controllers, CONTROLLER_MEMORY,
						  child->tree.cgroup, source.cgroup);
	source.is_cgroup_v2 = c->controllers.v2_capabilities & EXEC_CAP_MEMORY;
	snprintf(own->workdir, sizeof(own->workdir), "%s", child->private_workdir);
	if (child->tmpdir_key != 0 && child->tree.supervisor == 0) {
		const char *out = child->output.paths[STREAM_OUT];

		snprintf(own->tmpdir, sizeof(own->tmpdir), "%.*s/" TMPDIR_GUARD,
			 (int)job_dirs_data_length(out), out, child->tmpdir_key);
	}
	child->probe = usage_sampler_add(c->sampler, &child->tree, &source);
}

/* The kernel's peak for the largest process has the spikes between samples, but also its mapped files. */
uint64_t child_end_sampling(struct children *c, struct child *child, uint64_t now_us)
{
	const uint64_t file_pages = usage_sampler_most_file_pages(c->sampler, child->probe);
	uint64_t peak = usage_sampler_remove(c->sampler, child->probe);
	uint64_t largest_process = child->max_rss;

	if (now_us >= child->started_us + SAMPLED_JOB_US)
		largest_process -= min_u64(file_pages, largest_process);
	peak = max_u64(peak, largest_process);
	if (child->oom_killed && !child->is_short_of_memory)
		peak = max_u64(peak, child->memory_limit);
	return peak;
}

const char *children_refuse_session(struct children *c, const struct spawn_request *spawn)
{
	const struct child *job = children_find_token(c, spawn->token);
	uint64_t memory = 0;

	if (job != NULL && job->sandbox != NULL && job->sandbox->is_retired)
		return "its sandbox takes no more processes";
	if (job != NULL && spawn->memory != 0) {
		(void)usage_sampler_refresh(c->sampler, WALK_FOR_SHARED, SESSION_WAIT_US);
		memory = usage_sampler_memory(c->sampler, job->probe);
	}
	return resource_limits_refuse_session(&c->controllers, spawn, memory);
}

/* A Slurm job's output is in files that only its supervisor can open. That ends the job once it has
 * written the cause there. */
void child_warn_of_oom(const struct child *child)
{
	if (child->tree.supervisor != 0)
		launcher_client_warn_of_oom(child->launcher_fd);
	else
		kill(child->tree.leader, SLURM_OUT_OF_MEMORY_SIGNAL);
}

static void begin_oom_kill(struct child *child, uint64_t now_us, uint64_t report_us)
{
	child->oom_killed = true;
	child->oom_kill_us = child->reports_oom ? now_us + report_us : now_us;
	if (child->reports_oom)
		child_warn_of_oom(child);
}

void children_check_memory(struct children *c, uint64_t now_us)
{
	const bool kernel_enforces = kernel_enforces_memory(c);
	struct child *child;
	bool any = false;

	if (!kernel_enforces)
		(void)usage_sampler_refresh(c->sampler, WALK_NEAR_LIMIT, CHECK_WAIT_US);
	LIST_FOREACH (child, &c->running, link) {
		if (!child_needs_memory_check(c, child))
			continue;
		any = true;
		const bool exceeds =
			kernel_enforces
				? resource_limits_oom_killed(&c->controllers, child->tree.cgroup)
				: usage_sampler_memory(c->sampler, child->probe) >
					  child->memory_limit;

		if (exceeds && !child->oom_killed)
			begin_oom_kill(child, now_us,
				       kernel_enforces ? KERNEL_OOM_REPORT_US : OOM_REPORT_US);
		if (child->oom_kill_us != 0 && now_us >= child->oom_kill_us) {
			child->oom_kill_us = 0;
			children_kill(c, child->tree.leader, SIGKILL);
		}
	}
	c->next_memory_check_us = any ? now_us + MEMORY_CHECK_INTERVAL_US : UINT64_MAX;
}
