/* Fixes the digest of a job's image, so that all its steps, retries and elements run the same one.
 *
 * While the reference has no digest, an assigned attempt has ATTEMPT_RESOLVES_IMAGE in its step. To
 * the worker that is an attempt like any other, which prints the digest. The director appends the
 * digest to the reference, and then starts the real attempt under the same number. */
#pragma once

#include "sched/director/control/txn.h"

/* Stage the result of an attempt with ATTEMPT_RESOLVES_IMAGE. Returns NULL if the worker has to
 * report it again later. */
struct pending_batch *image_pin_record(struct director *d, struct job_entry *entry, struct job *job,
				       const struct attempt_report *report);
