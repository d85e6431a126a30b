/* Reads the jobs' preferences from their records. */
#include "sched/director/control/queue/plan_request.h"

#include <string.h>

#include "core/base/minmax.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/job_events.h"
#include "sched/director/control/txn.h"
#include "sched/director/model/worker_group.h"
#include "sched/shared/api/groups.h"
#include "sched/shared/job/records/attempt_history.h"

void plan_request_read_spec_hints(const struct job_entry *entry, const struct job_spec *spec,
				  struct job_hints *out)
{
	const bool by_name = entry->flow->job_class->group->record.policy == POLICY_AFFINITY;

	if (spec->affinity[0] || by_name)
		memcpy(out->affinity, spec->affinity[0] ? spec->affinity : spec->name,
		       sizeof(out->affinity));
	if (!spec->affinity[0])
		out->preferred = spec->exec_options.files.inputs.holder;
}

/* See placement/kept_room.h. */
static void read_backoff_hints(const struct job *job, struct job_hints *out)
{
	struct past_attempt attempts[ATTEMPT_HISTORY_MAX];
	const uint32_t count = attempt_history_list(job->history, attempts);

	if (count > 1 && id_equal(attempts[count - 2].worker, attempts[count - 1].worker))
		out->failing_worker = attempts[count - 1].worker;
}

void plan_request_read_hints(const void *context, const struct job_entry *entry,
			     struct job_hints *out)
{
	const struct director *d = context;
	const bool has_hints = entry->has_affinity || entry->has_inputs ||
			       entry->flow->job_class->group->record.policy == POLICY_AFFINITY;
	struct job job;

	*out = (struct job_hints){.may_preassign = entry->on_lost == ON_LOST_RESTART &&
						   !entry->parent &&
						   job_events_allow_preassign(d, entry)};
	if (has_hints && txn_read_job(d, entry, &job) == OK)
		plan_request_read_spec_hints(entry, &job.spec, out);
	if (entry->is_always && entry->state == JOB_SCHEDULED && txn_read_job(d, entry, &job) == OK)
		read_backoff_hints(&job, out);
}

struct plan_request plan_request_of(const struct director *d)
{
	return (struct plan_request){.index = (struct job_index *)&d->jobs,
				     .stamp_us = max_u64(d->wall_us, txn_last_stamp(d)),
				     .long_running_after_ms =
					     d->config.long_running_after_s * INT64_C(1000),
				     .read_hints = plan_request_read_hints,
				     .context = d};
}
