/* A job's slot and allocation on its worker: invariant 4 of job_index.h. */
#pragma once

#include "sched/director/model/job_index.h"

void job_slots_release(struct job_index *index, struct job_entry *entry);
void job_slots_occupy(struct job_index *index, struct job_entry *entry);
/* Forget the jobs of a worker, once the index has freed them all. */
void job_slots_reset_worker(struct worker_entry *worker);
