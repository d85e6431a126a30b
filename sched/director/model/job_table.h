/* The storage of the job index's entries, and their lookup by id. */
#pragma once

#include "sched/director/model/job_index.h"

/* A zeroed entry that is not in the table. To release it, put it in `free_entries`. */
struct job_entry *job_table_allocate(struct job_index *index);
struct job_entry *job_table_add(struct job_index *index, struct id id);
void job_table_remove(struct job_index *index, struct id id);
void job_table_fini(struct job_index *index);
