/* Checks the inputs of a job that is being submitted. */
#pragma once

#include "sched/director/control/txn.h"

/* Replace the job references in the inputs of `spec` with full ids, stored in `text`. The caller must
 * be allowed to download each job's results. Returns false after refusing the request. */
bool submit_inputs_resolve(struct director *d, struct job_spec *spec, struct buffer *text,
			   const struct reply_target *reply);
/* Returns NULL or an error message. */
const char *submit_inputs_check_replicate(const struct job_spec *spec);
