/* Encoding of a job as a record in the replicated state. */
#pragma once

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "sched/shared/job/job.h"
#include "sched/shared/state/kv.h"

/* Append the record to `out`. The secrets of a done or cancelled job are omitted. */
MUST_USE enum err job_encode(const struct job *job, struct buffer *out);
/* `out` borrows from `record`. Rejects inconsistent records, leaving `out` unchanged. */
MUST_USE enum err job_decode(struct bytes record, struct job *out);
/* The same for a record that job_decode() has accepted, or that this process has encoded. It does not
 * look into the lists of steps, results and attempts, which are most of a multi-node job's record. */
MUST_USE enum err job_decode_trusted(struct bytes record, struct job *out);
/* job_decode() for the job's record in `map`. Returns false if it is missing or unreadable. */
bool job_record_read(const struct kv *map, struct id id, struct job *out);
