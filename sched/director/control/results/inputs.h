/* Jobs that take the result files of others (sched/shared/proto/files/job_inputs.h).
 *
 * Such a job is pending until its inputs have succeeded and all their archives have been hashed
 * (result_copies.h). Then its record gets the id of its bundle, once. A failed input may be retried,
 * so the job keeps waiting. It is cancelled only when an input can never arrive. Inputs stay in the
 * history until the job can no longer run or be retried. */
#pragma once

#include "sched/director/control/module.h"
#include "sched/director/model/job_index.h"

struct director;

extern const struct director_module inputs_module;

void inputs_job_committed(struct director *d, const struct job_entry *entry);
/* Whether a job that may still run names it, or its array, as an input. */
bool inputs_has_dependents(const struct director *d, const struct job_entry *entry);
/* Whether the job, array or element has succeeded and is an input. A failed one may expire. */
bool inputs_retain_job(const struct director *d, const struct job_entry *entry);
/* An input job with results on no node that can be reached, or id_none. */
struct id inputs_find_unreachable(const struct director *d, const struct job *job);
/* Why a job whose inputs are pending has to wait. Returns `out`. */
const char *inputs_wait_reason(const struct director *d, const struct job *job,
			       char out[JOB_REASON_MAX]);
