/* Has a multi-node job wait for a task that its worker has given back unstarted.
 *
 * The other tasks may have started, so ending the attempt would run them twice, or fail the job. If
 * the agent is restarting, or the job may not run twice, the task therefore stays assigned and is
 * sent again once its worker takes jobs. A task waits for each restart of its agent, but for a fault
 * only if it has not waited before. Each wait lasts at most the time that an agent has for a restart.
 * After that the refusal takes effect.
 *
 *     refusal -> commit GANG_BOOT_NONE -> acknowledge -> an inventory without the task
 *             -> commit the boot of that agent -> assignment
 *
 * The attempt keeps its number. While the record has GANG_BOOT_NONE no director sends the task, so
 * every director knows that it has not started. The worker lists its refusal until it has the
 * acknowledgement and has removed the task's files, so that inventory follows all copies of the
 * refusal on the same link. */
#pragma once

#include "sched/director/control/module.h"
#include "sched/director/model/job_index.h"
#include "sched/director/model/pending_batch.h"
#include "sched/shared/job/gang.h"

struct director;

extern const struct director_module given_back_module;

static inline bool job_entry_is_given_back(const struct job_entry *entry)
{
	return entry->worker && entry->worker_boot == GANG_BOOT_NONE;
}

/* Returns NULL unless the refused attempt is a task that now waits. `task` is the entry's view. */
struct pending_batch *given_back_begin_wait(struct director *d, struct job_entry *entry,
					    const struct job *task, int32_t code,
					    const char *reason);
/* Whether the attempt is a task that was given back and then assigned again. */
bool given_back_was_resumed(const struct director *d, const struct job_entry *entry);
/* Describe the job's first task that waits. Returns false if none does. */
bool given_back_wait_reason(const struct director *d, const struct job_entry *root, char *out,
			    size_t size);

/* Call when a job was read from the state again. `root` is NULL if the job is gone. */
void given_back_watch(struct director *d, const struct job_entry *root);
void given_back_check_soon(struct director *d);
void given_back_check_within(struct director *d, uint64_t delay_us);
uint64_t given_back_max_wait_us(const struct director *d);
/* When the next check is due. */
uint64_t given_back_deadline_us(const struct director *d);
/* If a check is due, clear the timer and return true. */
bool given_back_take_due_check(struct director *d);
