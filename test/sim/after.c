/* Jobs that wait for the end of others: nobody is let go before his time. */
#include <string.h>

#include "core/base/must.h"
#include "sched/shared/job/spec/dependency.h"
#include "test/sim/sim.h"

static bool still_waits(const struct job *is, const struct job_dependency *after)
{
	for (uint32_t i = 0; i < dependencies_count(is->spec.dependencies); i++) {
		struct job_dependency left = dependencies_at(is->spec.dependencies, i);

		if (left.condition == after->condition && strcmp(left.job, after->job) == 0)
			return true;
	}
	return false;
}

void after_changed(struct sim *s, const struct job *was, const struct job *is)
{
	bool failed = false;

	for (uint32_t i = 0; i < dependencies_count(was->spec.dependencies); i++) {
		struct job_dependency after = dependencies_at(was->spec.dependencies, i);
		struct job of;
		struct id id;
		enum err err = id_parse(after.job, &id);

		must(err == OK);
		if (!truth_job(s, id, &of)) {
			sim_break(s, "whom somebody waits for is kept",
				  "job %s is gone, and job %s waits for it", after.job,
				  id_text(was->id).s);
			return;
		}
		failed |= after.condition && job_state_is_ended(of.state) && !job_succeeded(&of);
		if (!still_waits(is, &after) &&
		    (!job_state_is_ended(of.state) || (after.condition && !job_succeeded(&of))))
			sim_break(s, "a job begins after those that it waits for",
				  "job %s waits no longer for %s%s, which is %s",
				  id_text(was->id).s, after.condition ? "the success of " : "",
				  after.job, job_state_name(of.state));
	}
	if (is->state == JOB_CANCELLED && is->end_reason == END_REASON_UNMET_DEPENDENCY && !failed)
		sim_break(s, "a job is given up only when what it waits for went wrong",
			  "job %s: %s", id_text(was->id).s, is->reason);
}
