/* How long an array's unread output (unread_output.h) is needed. Its term begins when the array ends,
 * lasts TERM_S or its workers' output_keep_s, and is measured in running time. */
#pragma once

#include "sched/director/model/job_index.h"

struct director;

/* Call with each record that is staged. Returns `job`, or `copy` if an array's term begins or is void,
 * or if a client has taken more of its output. */
const struct job *output_terms_observe(struct director *d, const struct job_entry *entry,
				       const struct job *job, struct job *copy);
/* For file_need(): whether the element, or any element of the array, has output that is needed. */
bool output_terms_is_needed(const struct director *d, const struct job_entry *entry);
