/* The transitions of an entry's attempt. */
#include "sched/director/model/attempt_state.h"

#include "core/base/state_table.h"
#include "sched/director/model/job_index.h"

/* Every state returns to DELIVERY_UNCONFIRMED on a new director, and the first three when the
 * assignment is sent. A worker can confirm an attempt in any state, because an earlier director may
 * have sent it. */
static const unsigned allowed_deliveries[] = {
	[DELIVERY_UNCONFIRMED] = STATE(DELIVERY_UNDELIVERED) | STATE(DELIVERY_PREASSIGNED) |
				 STATE(DELIVERY_WITHHELD) | STATE(DELIVERY_ACKNOWLEDGED),
	[DELIVERY_UNDELIVERED] = STATE(DELIVERY_UNCONFIRMED) | STATE(DELIVERY_WITHHELD) |
				 STATE(DELIVERY_ACKNOWLEDGED),
	[DELIVERY_PREASSIGNED] = STATE(DELIVERY_UNCONFIRMED) | STATE(DELIVERY_WITHHELD) |
				 STATE(DELIVERY_ACKNOWLEDGED),
	[DELIVERY_WITHHELD] = STATE(DELIVERY_UNCONFIRMED) | STATE(DELIVERY_ACKNOWLEDGED),
	[DELIVERY_ACKNOWLEDGED] = STATE(DELIVERY_UNCONFIRMED) | STATE(DELIVERY_PULLED),
	[DELIVERY_PULLED] = STATE(DELIVERY_UNCONFIRMED),
};

/* A preemption is taken back by a rollback, by `job requeue`, and by a task that had failed first. */
static const unsigned allowed_endings[] = {
	[ENDING_NONE] = STATE(ENDING_COMMAND_ENDED) | STATE(ENDING_PREEMPTED),
	[ENDING_COMMAND_ENDED] = STATE(ENDING_NONE) | STATE(ENDING_PREEMPTED_LATE),
	[ENDING_PREEMPTED] = STATE(ENDING_NONE),
	[ENDING_PREEMPTED_LATE] = STATE(ENDING_NONE) | STATE(ENDING_COMMAND_ENDED),
};

void delivery_move(struct job_entry *entry, enum delivery next)
{
	if (entry->delivery == next)
		return;
	must_allow_move(allowed_deliveries, entry->delivery, next);
	if (job_entry_is_preassigned(entry))
		entry->worker->preassigned--;
	entry->delivery = (uint8_t)next;
	if (job_entry_is_preassigned(entry))
		entry->worker->preassigned++;
}

void ending_move(struct job_entry *entry, enum ending next)
{
	if (entry->ending != next)
		must_allow_move(allowed_endings, entry->ending, next);
	entry->ending = (uint8_t)next;
}

void delivery_acknowledge(struct job_entry *entry)
{
	if (!job_entry_is_acknowledged(entry))
		delivery_move(entry, DELIVERY_ACKNOWLEDGED);
}

bool job_entry_is_preassigned(const struct job_entry *entry)
{
	return entry->delivery == DELIVERY_PREASSIGNED || entry->delivery == DELIVERY_WITHHELD;
}

bool job_entry_is_acknowledged(const struct job_entry *entry)
{
	return entry->delivery == DELIVERY_ACKNOWLEDGED || entry->delivery == DELIVERY_PULLED;
}

bool job_entry_command_has_ended(const struct job_entry *entry)
{
	return entry->ending == ENDING_COMMAND_ENDED || entry->ending == ENDING_PREEMPTED_LATE;
}

bool job_entry_is_preempted(const struct job_entry *entry)
{
	return entry->ending == ENDING_PREEMPTED || entry->ending == ENDING_PREEMPTED_LATE;
}

bool attempt_state_follow_record(struct job_entry *entry, const struct job *job)
{
	const bool is_same_attempt = attempt_equal(job_entry_attempt(entry), job_attempt(job));
	const bool keeps_running = is_same_attempt && job_state_is_assigned(entry->state) &&
				   job_state_is_assigned(job->state);

	if (entry->delivery == DELIVERY_PREASSIGNED && job->state != JOB_EXECUTING)
		delivery_move(entry, DELIVERY_WITHHELD);
	if (!is_same_attempt && !job_entry_is_preassigned(entry))
		delivery_move(entry, DELIVERY_UNCONFIRMED);
	if (!keeps_running)
		ending_move(entry, ENDING_NONE);
	if (job_entry_command_has_ended(entry))
		ending_move(entry, job->preempted ? ENDING_PREEMPTED_LATE : ENDING_COMMAND_ENDED);
	else
		ending_move(entry, job->preempted ? ENDING_PREEMPTED : ENDING_NONE);
	if (!job->preempted)
		entry->preempted_us = 0;
	entry->kill_after_ms = job->spec.kill_after_ms;
	return keeps_running;
}

/* A confirmation stays, in case the change that ends the attempt is rolled back. */
void attempt_state_release_slot(struct job_entry *entry)
{
	if (job_entry_is_preassigned(entry))
		delivery_move(entry, DELIVERY_UNCONFIRMED);
}

void attempt_state_forget_delivery(struct job_entry *entry)
{
	delivery_move(entry, DELIVERY_UNCONFIRMED);
}

void delivery_reset_worker(struct worker_entry *worker)
{
	worker->preassigned = 0;
}
