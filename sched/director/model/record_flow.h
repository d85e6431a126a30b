/* The flow of the fair queue that a job's record belongs in. */
#pragma once

#include "sched/director/model/job_index.h"

struct job_flow *record_ref_flow(struct job_index *index, const struct job *job,
				 struct bytes refusers);
/* The worker that a queued job should not return to, or id_none. */
struct id record_worker_to_avoid(const struct job_entry *entry, const struct job *job);
/* After `witan job set` or a step, or when a job that saves results is queued again. */
bool record_has_other_flow(const struct job_entry *entry, const struct job *job);
bool record_has_other_layout(const struct job_entry *entry, const struct job *job);
