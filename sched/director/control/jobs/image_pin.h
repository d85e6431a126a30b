/* Fixes the digest of a job's image, so that all its steps, retries and elements run the same one.
 *
 * While the reference has no digest, an assigned attempt has ATTEMPT_RESOLVES_IMAGE in its step. To
 * the worker that is an attempt like any other, which prints the digest. The director appends the
 * digest to the reference, and then starts the real attempt under the same number.
 *
 * The tasks of a multi-node job have such an attempt before every start, and pull the image in it. The
 * director acts only on the last one's report. Workers repeat the others, also to a new director.
 *
 * With `--here` the tasks have one too, so that none starts while another's worker may refuse the job. */
#pragma once

#include "sched/director/control/txn.h"

/* Stage the result of an attempt with ATTEMPT_RESOLVES_IMAGE. Returns NULL if the worker has to
 * report it again later. */
struct pending_batch *image_pin_record(struct director *d, struct job_entry *entry, struct job *job,
				       const struct attempt_report *report);
/* Returns true if the report is of a task that has its image but cannot start yet. If its worker will
 * not start it at all, the job is queued again. */
bool image_pin_intercept_report(struct director *d, struct job_entry *entry, struct job *job,
				const struct attempt_report *report, const struct peer *peer);
