/* Worker group records and their round-robin cursors in the replicated state. */
#pragma once

#include "sched/director/control/module.h"
#include "sched/director/model/pending_batch.h"
#include "sched/shared/job/records/state_key.h"

struct director;

extern const struct director_module group_records_module;

/* Write the cursors that have moved into `batch`, so that the next director continues the
 * rotation. */
void group_records_stage_cursors(struct director *d, struct pending_batch *batch);

/* Apply a group record or a cursor. An empty value is a deletion. */
void group_records_apply(struct director *d, enum state_kind kind, struct bytes name,
			 struct bytes value);

/* Whether the group is built in or has a record. A removed group stays in the model while jobs
 * refer to it, but does not count here. */
bool group_records_exists(const struct director *d, const char *name);
