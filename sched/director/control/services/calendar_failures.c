/* Writes and reads the `failed/NAME` rows. */
#include "sched/director/control/services/calendar_failures.h"

#include <string.h>

#include "sched/director/control/context.h"
#include "sched/director/control/services/calendar_records.h"
#include "sched/shared/auth/owner.h"

void calendar_failures_set(struct director *d, struct pending_batch *batch, const char *name)
{
	stage_put(d, batch, state_key_named(STATE_CALENDAR_FAILED, name), RPC_NO_ARGUMENTS);
}

void calendar_failures_clear(struct director *d, struct pending_batch *batch, const char *name)
{
	stage_delete(d, batch, state_key_named(STATE_CALENDAR_FAILED, name));
}

void calendar_failures_record_job(struct director *d, struct pending_batch *batch,
				  const struct job *job)
{
	const char *name = job->spec.calendar;
	struct calendar_record record;

	if (!name[0] || !calendar_records_read(d, name, &record))
		return;
	/* The name may belong to another owner's entry by now. */
	if (strcmp(OWNER_OF(d->map, job).key, OWNER_OF(d->map, &record).key) != 0)
		return;
	if (job_succeeded(job))
		calendar_failures_clear(d, batch, name);
	else
		calendar_failures_set(d, batch, name);
}

bool calendar_failures_has(const struct director *d, const char *name)
{
	struct bytes value;

	return state_find(d->map, state_key_named(STATE_CALENDAR_FAILED, name), &value);
}
