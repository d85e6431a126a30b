/* The faults and the invariant of shortages.h. */
#include "test/sim/shortages.h"

#define INVARIANT "18: a shortage uses no retry, and fails only a job that may not start again"

static uint64_t recorded_count;

bool shortages_occur(struct sim *s, size_t running_count)
{
	if (!s->has_shortages || s->faults_ended)
		return false;
	return rng_below(&s->rng, running_count > 1 ? 2 : 10) == 0;
}

void shortages_check_record(struct sim *s, const struct job *was, const struct job *is)
{
	if (is->shortages.count <= was->shortages.count)
		return;
	recorded_count++;
	if (is->losses.count > was->losses.count)
		sim_break(s, INVARIANT, "job %s counts it as a loss", id_text(is->id).s);
	/* Other tasks and parallel steps can fail by themselves. */
	if (was->parallel_steps.len > 0)
		return;
	if (is->failed_tries > was->failed_tries)
		sim_break(s, INVARIANT, "job %s has used a retry", id_text(is->id).s);
	if (was->state == JOB_EXECUTING &&
	    (is->state == JOB_FAILED) == job_restarts_after_shortage(is))
		sim_break(s, INVARIANT, "job %s is %s after %u shortages", id_text(is->id).s,
			  job_state_name(is->state), is->shortages.count);
}

uint64_t shortages_recorded_count(void)
{
	return recorded_count;
}
