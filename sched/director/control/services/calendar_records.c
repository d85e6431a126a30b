/* Calendar records: keeps the index of next runs in step with the replicated state. */
#include "sched/director/control/services/calendar_records.h"

#include "core/base/clock_step.h"
#include "core/base/must.h"
#include "sched/director/control/context.h"

bool calendar_records_read(const struct director *d, const char *name, struct calendar_record *out)
{
	struct bytes record;

	return state_find(d->map, state_key_named(STATE_CALENDAR, name), &record) &&
	       calendar_record_decode(record, out) == OK;
}

bool calendar_records_read_fired(const struct director *d, const char *name,
				 struct fired_record *out)
{
	struct bytes record;

	return state_find(d->map, state_key_named(STATE_FIRED, name), &record) &&
	       fired_record_decode(record, out) == OK;
}

/* Empty if there will be no such record once all batches have committed. */
static struct bytes find_staged(const struct director *d, struct state_key key)
{
	const struct pending_batch *pending;
	struct bytes value;

	if (!state_find(d->map, key, &value))
		value = BYTES("");
	TAILQ_FOREACH (pending, &d->batches.list, link)
		batch_find(&pending->batch, state_key_bytes(&key), &value);
	return value;
}

bool calendar_records_read_staged(const struct director *d, const char *name,
				  struct calendar_record *out)
{
	const struct bytes record = find_staged(d, state_key_named(STATE_CALENDAR, name));

	return record.len > 0 && calendar_record_decode(record, out) == OK;
}

bool calendar_records_read_staged_fired(const struct director *d, const char *name,
					struct fired_record *out)
{
	const struct bytes record = find_staged(d, state_key_named(STATE_FIRED, name));

	return record.len > 0 && fired_record_decode(record, out) == OK;
}

void calendar_records_stage(struct director *d, struct pending_batch *batch, const char *name,
			    const struct calendar_record *record)
{
	stage_put(d, batch, state_key_named(STATE_CALENDAR, name),
		  ENCODE_RECORD(d, calendar_record_encode, record));
}

void calendar_records_stage_fired(struct director *d, struct pending_batch *batch, const char *name,
				  const struct fired_record *record)
{
	stage_put(d, batch, state_key_named(STATE_FIRED, name),
		  ENCODE_RECORD(d, fired_record_encode, record));
}

void calendar_records_stage_run(struct director *d, const struct pending_submit *pending,
				struct pending_batch *batch)
{
	struct next_run *item = next_runs_find(&d->next_runs, bytes_str(pending->calendar_name));
	struct fired_record record = {.job = pending->job};

	must(item && !item->batch_token);
	record.time_s = item->next_s;
	record.history = item->history;
	calendar_records_stage_fired(d, batch, item->name, &record);
	item->batch_token = batch->token;
}

static void apply_fired(struct director *d, struct bytes name, const struct fired_record *fired)
{
	next_runs_apply_fired(&d->next_runs, name, fired);
	/* A resumed entry's record can predate a step back, and then undoes the entry's rewind. */
	if (fired->time_s > (int64_t)(d->wall_us / CALENDAR_SECOND_US) + CLOCK_STEP_MIN_S)
		d->next_runs.rewind_due = true;
}

void calendar_records_apply(struct director *d, enum state_kind kind, struct bytes name,
			    struct bytes value)
{
	struct calendar_record record;
	struct fired_record fired;

	if (!d->serving)
		return;
	if (kind == STATE_CALENDAR && value.len == 0)
		next_runs_remove(&d->next_runs, name);
	else if (kind == STATE_CALENDAR && (calendar_record_decode(value, &record) != OK ||
					    next_runs_set(&d->next_runs, name, &record) != OK))
		outbox_log(d->outbox, LOG_LEVEL_ERROR,
			   "ignoring unreadable calendar entry: name=%.*s", BYTES_ARG(name));
	else if (kind == STATE_FIRED && fired_record_decode(value, &fired) == OK)
		apply_fired(d, name, &fired);
}

void calendar_records_load(struct director *d)
{
	static const enum state_kind kinds[] = {STATE_CALENDAR, STATE_FIRED};
	struct bytes key, value, name;

	must(d->serving);
	for (int i = 0; i < 2; i++) {
		key = state_key_prefix(kinds[i]);
		while (kv_next(d->map, key, &key, &value) == OK &&
		       state_key_kind(key, &name) == kinds[i])
			calendar_records_apply(d, kinds[i], name, value);
	}
}
