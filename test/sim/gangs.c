/* Checks that gangs hold all their slots or none, and that their attempts never overlap. A deadlock
 * shows as a job that has not ended when the run does. */
#include "test/sim/gangs.h"

#include <sys/param.h>

#include "sched/shared/job/parallel_steps.h"

#define INVARIANT "11: a multi-node job has all its tasks or none"

/* Only the largest hosts can run it alone, so its attempts often differ in their nodes. */
static void open_layout(struct job_spec *spec)
{
	const uint32_t processes = 6; /* each layout takes as much of its owner's limit */

	spec->layouts =
		(struct job_layouts){.processes = processes, .min_nodes = 1, .max_nodes = 3};
	spec->reserved_cpu_percent = 100 * processes;
	spec->exec_options.limits.cpu_percent = 0;
	spec->exec_options.limits.memory /= 2;
	spec->resources[0] = '\0';
}

void gangs_draw(struct rng *rng, struct job_spec *spec, struct buffer *steps)
{
	struct resource_limits *limits = &spec->exec_options.limits;

	if (spec->on_lost == ON_LOST_HOLD) /* it would keep its workers from the others */
		spec->on_lost = ON_LOST_RESTART;
	if (rng_below(rng, 3) == 0) {
		buffer_clear(steps);
		open_layout(spec);
		return;
	}
	spec->nodes = 1 + (uint32_t)rng_below(rng, 2);
	spec->tasks_per_node = spec->resources[0] ? 1 : 1 + (uint32_t)rng_below(rng, 4);
	spec->exclusive = rng_below(rng, 8) == 0;
	limits->cpu_percent /= spec->tasks_per_node;
	limits->memory /= UINT64_C(2) * spec->tasks_per_node;
	if (steps->len == 0)
		return;
	const struct job_step first =
		job_spec_step(&(struct job_spec){.steps = buffer_bytes(steps)}, 0);
	struct job_step only = {
		.command = first.command, .retries = 1, .backoff_ms = first.backoff_ms};
	struct buffer old = *steps;

	buffer_init(steps, JOB_TEXT_MAX);
	if (job_steps_encode(&only, 1, steps) != OK)
		buffer_clear(steps);
	buffer_fini(&old);
}

void gangs_check_record(struct sim *s, const struct job *was, const struct job *is)
{
	struct parallel_step tasks[STEPS_MAX];

	if (!job_spec_is_gang(&is->spec) || is->parallel_steps.len == 0)
		return;
	const uint32_t count = parallel_steps_list(is, tasks);
	const uint32_t per_node = MAX(is->spec.tasks_per_node, 1);
	const bool starts = !was || was->attempt != is->attempt;

	for (uint32_t i = 0; i < count; i++) {
		const bool runs = tasks[i].state == JOB_EXECUTING;

		if (tasks[i].attempt != is->attempt || (starts && !runs) ||
		    (is->state == JOB_EXECUTING ? !runs && tasks[i].state != JOB_EXECUTED : runs))
			sim_break(s, INVARIANT, "job %s is %s, and task %u is %s",
				  id_text(is->id).s, job_state_name(is->state), i,
				  job_state_name(tasks[i].state));
		for (uint32_t k = 0; k < i; k++)
			if (id_equal(tasks[i].worker, tasks[k].worker) !=
			    (i / per_node == k / per_node))
				sim_break(s, INVARIANT,
					  "job %s has tasks %u and %u on the wrong workers",
					  id_text(is->id).s, k, i);
	}
}

void gangs_check_start(struct sim *s, const struct job *job, struct attempt attempt)
{
	const uint32_t tasks_max =
		MAX(job_spec_task_count(&job->spec), job->spec.layouts.max_nodes);
	struct attempt earlier = {.job = attempt.job};

	if (tasks_max < 2)
		return;
	for (earlier.number = 1; earlier.number < attempt.number; earlier.number++)
		for (earlier.step = 0; earlier.step < tasks_max; earlier.step++)
			if (household_runs(s, earlier))
				sim_break(
					s, "3: two attempts never overlap",
					"job %s starts attempt %u while task %u of attempt %u runs",
					id_text(attempt.job).s, attempt.number, earlier.step,
					earlier.number);
}
