/* The combinations that always_spec.h refuses. */
#include "sched/shared/job/spec/always_spec.h"

static const char *check_single_process(const struct job_spec *spec, uint32_t step_count)
{
	if (step_count > 1 || spec->array.step > 0 || spec->lines.count > 0 ||
	    spec->layouts.processes > 0)
		return "a job with `always` runs one command on one worker, so it has no steps, "
		       "array, nodes or tasks";
	if (spec->terminal[0])
		return "a job with `always` has no terminal; use `witan job exec --pty`";
	return NULL;
}

static const char *check_restarts(const struct job_spec *spec, const struct job_step *step)
{
	if (step->retries > 0)
		return "a job with `always` starts again without limit, so it takes no `retries`";
	if (spec->on_lost != ON_LOST_RESTART)
		return "a job with `always` starts again when its worker is lost, so `on_lost` "
		       "must be restart";
	if (spec->preemptible)
		return "a job with `always` cannot be preemptible";
	if (spec->dependencies.len > 0 || spec->not_before_us > 0 || step->pause_before ||
	    spec->hold)
		return "a job with `always` takes its predecessor's place at once, so it cannot "
		       "wait for a time, another job or an operator";
	return NULL;
}

static const char *check_files(const struct job_spec *spec)
{
	const struct job_files *files = &spec->exec_options.files;

	if (files->download.len > 0 || spec->checkpoint[0] || files->inputs.text.len > 0)
		return "a job with `always` never finishes, and may move at any time, so it takes "
		       "no `download`, `checkpoint` or `input`; keep its data on shared storage";
	return NULL;
}

const char *always_check_spec(const struct job_spec *spec, uint32_t step_count,
			      const struct job_step *first_step)
{
	if (spec->lease_ms > 0 && spec->on_lost == ON_LOST_HOLD)
		return "a job with on_lost = hold runs without a lease, so it takes no `lease`";
	if (spec->lease_ms > 0 && spec->lease_ms < JOB_LEASE_MIN_MS)
		return "the lease must be at least 2s";
	if (!spec->always)
		return NULL;
	if (!spec->name[0])
		return "a job with `always` needs a name, such as --name dns";
	const char *problem = check_single_process(spec, step_count);

	if (!problem)
		problem = check_restarts(spec, first_step);
	return problem ? problem : check_files(spec);
}
