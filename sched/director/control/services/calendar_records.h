/* Calendar records: keeps the index of next runs in step with the replicated state.
 *
 * `calendar/NAME` defines an entry. `fired/NAME` holds the last scheduled time that was handled,
 * from which the next one follows. */
#pragma once

#include "sched/director/model/pending_batch.h"
#include "sched/director/model/pending_submit.h"
#include "sched/shared/calendar/calendar.h"
#include "sched/shared/job/records/state_key.h"

struct director;

#define CALENDAR_SECOND_US UINT64_C(1000000)

/* Returns false if the record is missing or unreadable. `out` borrows from the map. */
bool calendar_records_read(const struct director *d, const char *name, struct calendar_record *out);

/* Returns false if the record is missing or unreadable. */
bool calendar_records_read_fired(const struct director *d, const char *name,
				 struct fired_record *out);

/* The same two with the uncommitted changes, which a change that starts from the committed record
 * would undo. `out` borrows until the next write is staged. */
bool calendar_records_read_staged(const struct director *d, const char *name,
				  struct calendar_record *out);
bool calendar_records_read_staged_fired(const struct director *d, const char *name,
					struct fired_record *out);

void calendar_records_stage(struct director *d, struct pending_batch *batch, const char *name,
			    const struct calendar_record *record);

void calendar_records_stage_fired(struct director *d, struct pending_batch *batch, const char *name,
				  const struct fired_record *record);

/* Mark a scheduled time as handled. `batch` must be the one that creates the job, so that the
 * run is neither repeated nor lost in a failover. */
void calendar_records_stage_run(struct director *d, const struct pending_submit *pending,
				struct pending_batch *batch);

/* Apply a record of either kind. An empty value is a deletion. Does nothing on a standby. */
void calendar_records_apply(struct director *d, enum state_kind kind, struct bytes name,
			    struct bytes value);

/* Build the index from the map. This node must be serving. */
void calendar_records_load(struct director *d);
