/* A job's bytes: its record in the state, and what the command line and the director say about it.
 *
 * Keys in the state: `job/` and the id's 16 bytes; `worker/` and the id's; `key/` and the idempotency key; `turn`, and
 * `turn/` and `group/` with a group's name (sched/director/model/worker_group.h); `level`; `role` and `held` (sched/director/model/role_codec.h); `audit/` and a stamp (sched/director/model/audit.h);
 * `service/`, `calendar/` and `fired/` with a name (sched/job/service.h, sched/calendar/calendar.h).
 * An idempotency key that the command line makes holds its time, so that a repeat that comes too late to be known is
 * refused and never taken as new; keys of the user's own are kept longer, and can not be told from new ones after that. */
#ifndef SCHED_JOB_CODEC_H
#define SCHED_JOB_CODEC_H

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "sched/job/job.h"

/* --- the record --- */
MUST_USE enum err job_encode(const struct job *job, struct buffer *out);
/* Borrows from `record`. Refuses what no director writes. */
MUST_USE enum err job_decode(struct bytes record, struct job *out);

/* Moved; include these directly. */
#include "sched/api/jobs.h"
#include "sched/job/idempotency.h"
#include "sched/job/state_key.h"
#include "sched/job/worker_record.h"

#endif
