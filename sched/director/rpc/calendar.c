/* Request handlers for calendar entries. */
#include "sched/director/rpc/calendar.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/text.h"
#include "sched/api/calendar.h"
#include "sched/api/columns.h"
#include "sched/auth/policy.h"
#include "sched/auth/redact.h"
#include "sched/calendar/civil.h"
#include "sched/director/control/authorize.h"
#include "sched/director/control/calendar_records.h"
#include "sched/director/control/calendar_runner.h"
#include "sched/director/control/context.h"
#include "sched/director/control/failover.h"
#include "sched/director/control/reply.h"
#include "sched/director/control/schema_upgrade.h"
#include "sched/director/control/service_records.h"
#include "sched/director/control/txn.h"
#include "sched/job/state_key.h"

static void refuse_not_found(struct director *d, const char *name, const struct reply_target *reply,
			     struct outbox *outbox)
{
	char reason[REASON_TEXT_MAX];

	snprintf(reason, sizeof(reason), "no calendar entry %s: see `witan calendar list`", name);
	reply_not_found(d, reply, reason, outbox);
}

/* Returns NULL if `caller` may change the entry now, otherwise an error message with its exit code.
 * `old` is NULL for a new entry. */
static const char *check_change(const struct director *d, const struct calendar_record *old,
				const struct principal *caller, uint8_t *code)
{
	const char *denied = old ? authorize_change(caller, old->uid, old->owner) : NULL;

	*code = EXIT_NO_DIRECTOR;
	if (!schema_upgrade_reached(d, SCHEMA_SERVICES))
		return "some schedulers do not support the calendar; upgrade them, then try again";
	if (failover_check_writable(d))
		return failover_check_writable(d);
	if (!old && kv_size(d->map) >= d->config.state_max)
		return "the cluster state is full: try again in 60 s";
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
	const char *refusal;
	enum err err;

	*code = EXIT_USAGE;
	if (cron_parse(record->cron, &cron, reason) != OK)
		return reason;
	err = record->service[0] ? service_records_build_job(d, record->service, &options, &file,
							     &owner, reason)
				 : job_file_parse(record->text, &options, &file, reason);
	if (err != OK)
		return reason;
	refusal = calendar_runner_check_job(d, &file.submit.spec, reason, code);
	if (!refusal) {
		refusal = authorize_job_spec(&file.submit.spec, owner);
		*code = EXIT_DENIED;
	}
	job_file_fini(&file);
	return refusal;
}

static bool has_same_schedule(const struct calendar_record *a, const struct calendar_record *b)
{
	return !strcmp(a->cron, b->cron) && !strcmp(a->zone_name, b->zone_name);
}

void rpc_handle_calendar_put(struct director *d, const struct rpc_request *request,
			     const struct reply_target *reply, struct outbox *outbox)
{
	struct fired_record fired = {0};
	struct calendar_record record, old;
	char name[NAME_MAX_LEN + 1], text[JOB_FILE_ERROR_MAX];
	struct pending_batch *batch;
	const char *reason;
	uint8_t code;

	if (calendar_put_request_decode(request->arguments, name, &record) != OK) {
		reply_refuse(d, reply, EXIT_USAGE,
			     "cannot decode the calendar entry: it is malformed or too large",
			     outbox);
		return;
	}
	bool exists = calendar_records_read(d, name, &old);
	record.uid = request->uid;
	memcpy(record.owner, reply->caller.name, sizeof(record.owner));
	record.updated_us = txn_stamp(d);
	record.paused = exists && old.paused;
	reason = check_change(d, exists ? &old : NULL, &reply->caller, &code);
	if (!reason)
		reason = validate_entry(d, name, &record, &code, text);
	if (reason) {
		reply_refuse_as(d, reply, code,
				code == EXIT_ERROR ? RPC_ERROR_CONFLICT : RPC_ERROR_OTHER, reason,
				outbox);
		return;
	}
	batch = pending_batches_current(&d->batches);
	reply_ok_on_commit(batch, reply);
	calendar_records_stage(d, batch, name, &record);
	if (!calendar_records_read_fired(d, name, &fired) || !exists ||
	    !has_same_schedule(&old, &record)) {
		fired.time_s = (int64_t)(d->wall_us / CALENDAR_SECOND_US);
		fired.reason[0] = '\0';
		calendar_records_stage_fired(d, batch, name, &fired);
	}
	txn_audit(d, batch, reply, "calendar put", name);
}

void rpc_handle_calendar_change(struct director *d, const struct rpc_request *request,
				const struct reply_target *reply, struct outbox *outbox)
{
	struct state_key key, fired_key;
	struct fired_record fired = {0};
	struct calendar_record record;
	char name[NAME_MAX_LEN + 1];
	struct pending_batch *batch;
	const char *reason;
	uint8_t code;
	bool paused;

	if (calendar_request_decode(request->arguments, name, &paused) != OK) {
		reply_refuse(d, reply, EXIT_USAGE, ERROR_MALFORMED_REQUEST, outbox);
		return;
	}
	if (!calendar_records_read(d, name, &record)) {
		refuse_not_found(d, name, reply, outbox);
		return;
	}
	reason = check_change(d, &record, &reply->caller, &code);
	if (reason) {
		reply_refuse_as(d, reply, code,
				code == EXIT_ERROR ? RPC_ERROR_CONFLICT : RPC_ERROR_OTHER, reason,
				outbox);
		return;
	}
	batch = pending_batches_current(&d->batches);
	reply_ok_on_commit(batch, reply);
	if (request->method == RPC_CALENDAR_REMOVE) {
		key = state_key_named(STATE_CALENDAR, name);
		fired_key = state_key_named(STATE_FIRED, name);
		pending_batch_delete(&d->batches, batch, state_key_bytes(&key));
		pending_batch_delete(&d->batches, batch, state_key_bytes(&fired_key));
	} else if (paused != record.paused) {
		record.paused = paused;
		calendar_records_stage(d, batch, name, &record);
		if (!paused && calendar_records_read_fired(d, name, &fired)) {
			/* Do not catch up on the runs missed during the pause. */
			fired.time_s = (int64_t)(d->wall_us / CALENDAR_SECOND_US);
			calendar_records_stage_fired(d, batch, name, &fired);
		}
	}
	txn_audit(d, batch, reply,
		  request->method == RPC_CALENDAR_REMOVE ? "calendar remove"
		  : paused                               ? "calendar pause"
							 : "calendar resume",
		  name);
}

/* For example `2026-12-18 02:30:00 +0100`. */
static void add_local_time_cell(struct listing_builder *listing, int64_t unix_s,
				const struct time_zone *zone)
{
	int32_t offset = timezone_span(zone, unix_s).offset,
		minutes = (offset < 0 ? -offset : offset) / 60;
	int64_t local = unix_s + offset, day = local / DAY_SECONDS, of_day = local % DAY_SECONDS;
	struct civil_date date = civil_from_days(day);

	listing_format(listing, "%" PRId64 "-%02u-%02u %02d:%02d:%02d %c%02d%02d", date.year,
		       date.month, date.day, (int)(of_day / 3600), (int)(of_day / 60 % 60),
		       (int)(of_day % 60), offset < 0 ? '-' : '+', minutes / 60, minutes % 60);
}

static void add_settings_cell(struct listing_builder *listing, struct bytes settings)
{
	char line[512] = "";
	struct unpack u;
	size_t len = 0;
	uint32_t n;

	unpack_init(&u, settings);
	n = unpack_array(&u, 0);
	for (uint32_t i = 0; i < n && len < sizeof(line); i++) {
		struct bytes item = unpack_text(&u, JOB_TEXT_MAX);

		len += (size_t)snprintf(line + len, sizeof(line) - len, "%s%.*s", i ? " " : "",
					(int)item.len, (const char *)item.data);
	}
	listing_text(listing, line);
}

static void add_file_cell(struct listing_builder *listing, struct bytes text)
{
	char *copy = text.len ? strndup((const char *)text.data, text.len) : NULL;

	if (copy)
		listing_text(listing, copy);
	else
		listing_nil(listing);
	free(copy);
}

/* Hide the parameter values and the environment. The record then borrows d->scratch.record. */
static void redact_entry(struct director *d, struct calendar_record *record, bool with_file)
{
	buffer_clear(&d->scratch.record);
	if (with_file)
		redact_job_file(record->text, &d->scratch.record);
	record->text = buffer_bytes(&d->scratch.record);
	record->settings = RPC_NO_ARGUMENTS;
}

static void add_entry_row(struct director *d, const struct principal *caller,
			  struct listing_builder *listing, const struct next_run *item,
			  bool with_file)
{
	const struct time_zone *zone = &d->next_runs.zones[item->zone_index].zone;
	struct fired_record fired = {0};
	struct calendar_record record;

	if (!calendar_records_read(d, item->name, &record))
		return;
	if (!policy_may_manage(caller, record.uid, record.owner))
		redact_entry(d, &record, with_file);
	(void)calendar_records_read_fired(d, item->name, &fired);
	listing_text(listing, item->name);
	if (item->paused)
		listing_text(listing, "paused");
	else
		add_local_time_cell(listing, item->next_s, zone);
	if (id_is_none(fired.job) && !fired.reason[0])
		listing_nil(listing);
	else
		add_local_time_cell(listing, fired.time_s, zone);
	listing_text(listing, record.cron);
	listing_text(listing, record.zone_name);
	if (record.service[0])
		listing_format(listing, "service:%s", record.service);
	else
		listing_text(listing, "a job file");
	listing_text(listing, fired.reason);
	if (id_is_none(fired.job))
		listing_nil(listing);
	else
		listing_text(listing, id_text(fired.job).s);
	add_settings_cell(listing, record.settings);
	listing_text(listing, catchup_names[record.catchup]);
	listing_bool(listing, !record.no_overlap);
	listing_bool(listing, record.paused);
	listing_text(listing, text_time(record.updated_us).s);
	listing_u64(listing, record.uid);
	add_file_cell(listing, with_file ? record.text : (struct bytes){0});
}

void rpc_handle_calendar_list(struct director *d, const struct rpc_request *request,
			      const struct reply_target *reply, struct outbox *outbox)
{
	const struct next_run *item = NULL;
	char name[NAME_MAX_LEN + 1];
	struct listing_builder listing;
	bool paused;

	if (request->method == RPC_CALENDAR &&
	    calendar_request_decode(request->arguments, name, &paused) != OK) {
		reply_refuse(d, reply, EXIT_USAGE, ERROR_MALFORMED_REQUEST, outbox);
		return;
	}
	if (request->method == RPC_CALENDAR &&
	    !(item = next_runs_find(&d->next_runs, bytes_str(name)))) {
		refuse_not_found(d, name, reply, outbox);
		return;
	}
	listing_init(&listing, calendar_columns, FRAME_MAX - 4096);
	for (uint32_t i = 0; !item && i < d->next_runs.count; i++)
		add_entry_row(d, &reply->caller, &listing,
			      &d->next_runs.slots[d->next_runs.by_name[i]], false);
	if (item)
		add_entry_row(d, &reply->caller, &listing, item, true);
	if (!reply_try_listing(d, reply, &listing, outbox))
		reply_refuse(d, reply, EXIT_ERROR,
			     "the calendar listing is too large; request a single entry", outbox);
}
