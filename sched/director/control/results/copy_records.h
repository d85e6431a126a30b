/* Stages the records of copies (sched/shared/job/records/result_copy.h), and releases or deletes those that
 * file_need.h no longer asks for. The tasks that make and check the copies are elsewhere: in
 * result_copies.h, spare_copies.h and output_moves.h. */
#pragma once

#include "sched/director/control/module.h"
#include "sched/director/model/job_index.h"
#include "sched/shared/job/records/result_copy.h"

extern const struct director_module copy_records_module;

/* Whether the schedulers are to keep this copy pinned. For the archive of a job that has not ended, they
 * do while it can become part of the results. */
bool copy_records_is_kept(const struct director *d, const struct job_entry *entry,
			  const struct result_copy *copy);
/* True while an attempt has the interim results. Its checkpoint may need the room of their copy. */
bool copy_records_is_evictable(const struct job_entry *entry);
/* Mark the entry if the record is for the job's current results. */
void copy_records_note_in_entry(const struct director *d, struct job_entry *entry,
				const struct result_copy *copy);
/* With any change of its job, a copy of interim results may become final or outdated. */
void copy_records_review_interim(struct director *d, struct job_entry *entry);

bool copy_records_may_stage(const struct director *d);
void copy_records_stage(struct director *d, const struct result_copy *copy);
/* The same, for the record that a task has led to. */
void copy_records_stage_outcome(struct director *d, const struct copy_task *task,
				const struct result_copy *copy);
/* Whether a record of the job may await its commit. */
bool copy_records_are_staged(const struct director *d, struct id job);
/* That batch replaces a checkpoint, and so makes room. */
void copy_records_note_release(struct director *d, uint64_t batch_token);
/* Tell the task what the pinned copies take, and whether that is about to fall. */
void copy_records_describe_usage(const struct director *d, struct copy_task *task);
/* Includes the outcomes that were staged since the last sweep. */
uint32_t copy_records_pinned_count(const struct director *d);
/* Returns false if a copy that yields to uploads does not fit. Otherwise its room is taken. */
bool copy_records_take_spare_room(struct director *d, uint64_t bytes);

/* The copy stays as cache from now on. */
typedef void copy_release_handler(struct director *d, struct attempt attempt);

/* Delete the records of jobs that are gone, and release the copies that are no longer needed.
 * Returns the number of records. */
uint32_t copy_records_sweep(struct director *d, copy_release_handler *on_release);
/* Call when a copy may no longer be needed. */
void copy_records_sweep_soon(struct director *d);
/* UINT64_MAX unless a sweep is wanted. */
uint64_t copy_records_sweep_due_us(const struct director *d);
/* The earliest time for another sweep. */
uint64_t copy_records_next_sweep_us(const struct director *d);
