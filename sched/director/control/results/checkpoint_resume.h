/* Checks the checkpoints that a resume or a retry would continue from. */
#pragma once

#include "sched/director/model/job_index.h"

struct director;

/* From best to worst. */
enum checkpoint_check {
	CHECKPOINT_IS_USABLE,
	CHECKPOINT_IS_UNSTORED, /* it is on its worker, but not hashed */
	CHECKPOINT_IS_ABSENT,   /* likewise, and that worker is away */
	CHECKPOINT_IS_LOST,
	CHECKPOINT_IS_COPYING, /* ask again */
};

/* Before the job, or the array's failed elements, run again. One that is unstored gets another try. */
enum checkpoint_check checkpoint_resume_check(struct director *d, struct job_entry *entry);
/* For --discard-checkpoint: give up the unreadable checkpoints of an array's failed elements, and stage
 * those. Returns false if that has to be repeated. */
bool checkpoint_resume_discard_of_elements(struct director *d, const struct job_entry *entry);
