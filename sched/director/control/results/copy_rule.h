/* Decides which result archives have a copy on the schedulers.
 *
 * The results of an ended job are needed if it has `replicate`, or while a dependent has it as an
 * input. Once a dependent or a drain has asked for a copy, that stays for as long as the results are
 * promised (result_rule.h). For a job that has not ended, it stays while it can become part of them,
 * but can be evicted while an attempt continues from the job's checkpoint. */
#pragma once

#include "sched/director/model/job_index.h"
#include "sched/job/records/result_copy.h"

struct director;

/* Whether the job's results are to be copied. */
bool copy_is_needed(const struct director *d, const struct job_entry *entry);
/* Whether the schedulers are to keep a copy of this archive, if they have one. */
bool copy_is_kept(const struct director *d, const struct job_entry *entry, struct attempt attempt);
/* True while an attempt has the interim results. Its checkpoint may need the room of their copy. */
bool copy_is_evictable(const struct job_entry *entry);
bool copy_is_due_for_release(const struct director *d, const struct job_entry *entry,
			     const struct result_copy *copy);
/* Mark the entry if the record is for the job's current results. */
void copy_note_in_entry(const struct director *d, struct job_entry *entry,
			const struct result_copy *copy);
