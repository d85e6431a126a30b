/* The states of an entry's attempt. */
#include "sched/director/model/attempt_state.h"

#include "sched/director/model/job_index.h"

bool job_entry_is_preassigned(const struct job_entry *entry)
{
	return entry->preassigned;
}

bool job_entry_is_acknowledged(const struct job_entry *entry)
{
	return entry->acknowledged;
}

bool job_entry_command_has_ended(const struct job_entry *entry)
{
	return entry->command_ended;
}

bool attempt_state_follow_record(struct job_entry *entry, const struct job *job)
{
	const bool is_same_attempt = attempt_equal(job_entry_attempt(entry), job_attempt(job));
	const bool keeps_running = is_same_attempt && job_state_is_assigned(entry->state) &&
				   job_state_is_assigned(job->state);

	entry->unsent = entry->unsent && job->state == JOB_EXECUTING;
	if (!is_same_attempt)
		entry->acknowledged = entry->undelivered = entry->has_pulled = false;
	entry->command_ended &= keeps_running;
	entry->is_preempted = job->preempted;
	return keeps_running;
}

void attempt_state_release_slot(struct job_entry *entry)
{
	entry->worker->preassigned -= entry->preassigned;
	entry->preassigned = entry->unsent = false;
}

void attempt_state_forget_delivery(struct job_entry *entry)
{
	entry->acknowledged = entry->undelivered = false;
}
