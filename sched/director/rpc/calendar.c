/* Request handlers for calendar entries. */
#include <string.h>

#include "core/base/clock_step.h"
#include "sched/director/control/access/authorize.h"
#include "sched/director/control/context.h"
#include "sched/director/control/limits/limit_checks.h"
#include "sched/director/control/reply.h"
#include "sched/director/control/role/failover.h"
#include "sched/director/control/role/wall_clock.h"
#include "sched/director/control/services/calendar_failures.h"
#include "sched/director/control/services/calendar_overlap.h"
#include "sched/director/control/services/calendar_records.h"
#include "sched/director/control/services/calendar_runner.h"
#include "sched/director/control/services/service_records.h"
#include "sched/director/rpc/handlers.h"
#include "sched/shared/api/calendar.h"
#include "sched/shared/job/records/state_key.h"

void rpc_calendar_not_found(struct director *d, const char *name, const struct reply_target *reply)
{
	reply_not_found(d, reply, "no calendar entry %s: see `witan calendar list`", name);
}

/* Returns NULL if `caller` may change the entry now, otherwise an error message with its exit code.
 * `old` is NULL for a new entry. */
static const char *check_change(const struct director *d, const struct calendar_record *old,
				const struct principal *caller, uint8_t *code)
{
	const char *denied = old ? authorize_change(caller, OWNER_OF(d->map, old)) : NULL;

	*code = EXIT_NO_DIRECTOR;
	if (failover_check_writable(d))
		return failover_check_writable(d);
	if (!old && kv_size(d->map) >= d->config.state_max)
		return ERROR_STATE_FULL;
	*code = EXIT_DENIED;
	if (denied)
		return denied;
	*code = EXIT_ERROR;
	if (!old && d->next_runs.count >= CALENDAR_MAX)
		return "there are too many entries in the calendar: remove one first";
	return NULL;
}

/* Check the schedule, and the job as if it were due now. Returns like check_change(). */
static const char *validate_entry(const struct director *d, const char *name,
				  const struct calendar_record *record, uint8_t *code,
				  char reason[JOB_FILE_ERROR_MAX])
{
	struct job_file_options options = {.path = name, .settings = record->settings};
	struct job_file file;
	struct cron cron;
	uint32_t owner = record->uid;

	*code = EXIT_USAGE;
	if (cron_parse(record->cron, &cron, reason) != OK)
		return reason;
	enum err err = record->service[0] ? service_records_build_job(d, record->service, &options,
								      &file, &owner, reason)
					  : job_file_parse(record->text, &options, &file, reason);
	if (err != OK)
		return reason;
	limit_checks_fill_defaults(d, OWNER_OF(d->map, record), &file.submit.spec);
	const char *refusal = calendar_runner_check_job(d, &file.submit.spec, reason, code);
	if (!refusal) {
		refusal = authorize_job_spec(&file.submit.spec, owner);
		*code = EXIT_DENIED;
	}
	if (!refusal)
		refusal = limit_checks_spec(d, OWNER_OF(d->map, record), &file.submit.spec, reason);
	job_file_fini(&file);
	return refusal;
}

static bool has_same_schedule(const struct calendar_record *a, const struct calendar_record *b)
{
	return !strcmp(a->cron, b->cron) && !strcmp(a->zone_name, b->zone_name);
}

/* If the clock was set back by mistake, an empty range of early runs tells the next director where
 * to continue. That director's clock may differ by less than a step. */
static struct run_history new_history(const struct director *d, int64_t now_s)
{
	const int64_t later_s = (int64_t)(wall_clock_without_step_back_us(d) / CALENDAR_SECOND_US) -
				CLOCK_STEP_MIN_S;
	struct run_history history = {.since_s = now_s};

	if (later_s > now_s)
		history.early[history.early_count++] = (struct time_range){later_s, later_s};
	return history;
}

void rpc_handle_calendar_put(struct director *d, const struct rpc_request *request,
			     const struct reply_target *reply)
{
	struct fired_record fired = {0};
	struct calendar_record old;
	struct calendar_put_request put;
	char text[JOB_FILE_ERROR_MAX];
	uint8_t code;

	if (calendar_put_request_decode(request->arguments, &put) != OK) {
		reply_refuse(d, reply, EXIT_USAGE,
			     "cannot decode the calendar entry: it is malformed or too large");
		return;
	}
	bool exists = calendar_records_read_staged(d, put.name, &old);
	put.record.uid = request->uid;
	memcpy(put.record.owner, reply->caller.name, sizeof(put.record.owner));
	memcpy(put.record.account, reply->caller.account, sizeof(put.record.account));
	put.record.updated_us = txn_time(d);
	put.record.paused = exists && old.paused;
	const char *reason = check_change(d, exists ? &old : NULL, &reply->caller, &code);
	if (!reason)
		reason = validate_entry(d, put.name, &put.record, &code, text);
	if (reason) {
		reply_refuse_as(d, reply, code,
				code == EXIT_ERROR ? RPC_ERROR_CONFLICT : RPC_ERROR_OTHER, reason);
		return;
	}
	struct pending_batch *batch = pending_batches_current(&d->batches);
	reply_ok_on_commit(batch, reply);
	calendar_records_stage(d, batch, put.name, &put.record);
	if (!calendar_records_read_staged_fired(d, put.name, &fired) || !exists ||
	    !has_same_schedule(&old, &put.record)) {
		fired.time_s = (int64_t)(d->wall_us / CALENDAR_SECOND_US);
		fired.reason[0] = '\0';
		fired.history = new_history(d, fired.time_s);
		calendar_records_stage_fired(d, batch, put.name, &fired);
	}
	txn_audit(d, batch, reply, "calendar put", put.name);
}

void rpc_handle_calendar_change(struct director *d, const struct rpc_request *request,
				const struct reply_target *reply)
{
	struct fired_record fired = {0};
	struct calendar_record record;
	struct calendar_request change;
	uint8_t code;

	if (!DECODE_OR_REFUSE(d, request, reply, calendar_request_decode, &change))
		return;
	if (!calendar_records_read_staged(d, change.name, &record)) {
		rpc_calendar_not_found(d, change.name, reply);
		return;
	}
	const char *reason = check_change(d, &record, &reply->caller, &code);
	if (reason) {
		reply_refuse(d, reply, code, reason);
		return;
	}
	struct pending_batch *batch = pending_batches_current(&d->batches);
	reply_ok_on_commit(batch, reply);
	if (request->method == RPC_CALENDAR_REMOVE) {
		stage_delete(d, batch, state_key_named(STATE_CALENDAR, change.name));
		stage_delete(d, batch, state_key_named(STATE_FIRED, change.name));
		calendar_overlap_stage_removal(d, batch, change.name);
		calendar_failures_clear(d, batch, change.name);
	} else if (change.paused != record.paused) {
		record.paused = change.paused;
		calendar_records_stage(d, batch, change.name, &record);
		if (!change.paused && calendar_records_read_staged_fired(d, change.name, &fired)) {
			/* Do not catch up on the runs missed during the pause. */
			const int64_t now_s = (int64_t)(d->wall_us / CALENDAR_SECOND_US);

			if (now_s > fired.time_s) {
				fired.history.floor_s = fired.time_s;
				fired.history.since_s = fired.time_s = now_s;
			}
			calendar_records_stage_fired(d, batch, change.name, &fired);
		}
	}
	txn_audit(d, batch, reply,
		  request->method == RPC_CALENDAR_REMOVE ? "calendar remove"
		  : change.paused                        ? "calendar pause"
							 : "calendar resume",
		  change.name);
}
