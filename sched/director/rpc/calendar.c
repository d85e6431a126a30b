/* The director and the calendar. An entry's time comes, and its job is begun like any other; the row that says that this time
 * is dealt with goes into the batch that holds the job. A time for which there is no job, since the one before it has not
 * ended or the file is wrong, is dealt with by that row alone. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"
#include "core/base/text.h"
#include "core/proto/listing.h"
#include "sched/calendar/civil.h"
#include "sched/director/control/internal.h"
#include "sched/job/service.h"

#define SECOND_US              UINT64_C(1000000)
#define ZONE_RELOAD_INTERVAL_S 43200 /* the files change a few times a year */
#define ZONE_FILE_MAX          (64u << 10)

static void sure(enum err err)
{
	must(err == OK);
}

/* --- rows --- */

static bool calendar_records_read(const struct director *d, const char *name,
				  struct calendar_record *out)
{
	struct state_key key = state_key_named(STATE_CALENDAR, name);
	struct bytes record;

	return kv_get(d->map, state_key_bytes(&key), &record) == OK &&
	       calendar_record_decode(record, out) == OK;
}

static bool calendar_records_read_fired(const struct director *d, const char *name,
					struct fired_record *out)
{
	struct state_key key = state_key_named(STATE_FIRED, name);
	struct bytes record;

	return kv_get(d->map, state_key_bytes(&key), &record) == OK &&
	       fired_record_decode(record, out) == OK;
}

static void calendar_records_stage(struct director *d, struct pending_batch *batch,
				   const char *name, const struct calendar_record *record)
{
	struct state_key key = state_key_named(STATE_CALENDAR, name);

	buffer_clear(&d->record);
	sure(calendar_record_encode(record, &d->record));
	pending_batch_put(&d->batches, batch, state_key_bytes(&key), buffer_bytes(&d->record));
}

static void calendar_records_stage_fired(struct director *d, struct pending_batch *batch,
					 const char *name, const struct fired_record *record)
{
	struct state_key key = state_key_named(STATE_FIRED, name);

	buffer_clear(&d->record);
	sure(fired_record_encode(record, &d->record));
	pending_batch_put(&d->batches, batch, state_key_bytes(&key), buffer_bytes(&d->record));
}

/* --- clocks --- */

/* Those that are new, and twice a day all of them. */
static void read_zones(struct director *d, struct outbox *outbox)
{
	char path[FILE_NAME_MAX];

	if (d->now_us >= d->zones_us) {
		d->zones_read = 0;
		d->zones_us = d->now_us + ZONE_RELOAD_INTERVAL_S * SECOND_US;
	}
	for (uint32_t left = TIMEZONE_READS_PER_TURN;
	     left > 0 && d->zones_read < d->next_runs.zone_count; left--) {
		const char *name = d->next_runs.zones[d->zones_read++].name;

		if (!strcmp(name, "UTC"))
			continue;
		snprintf(path, sizeof(path), "/usr/share/zoneinfo/%s", name);
		outbox_read(outbox, path, 0, ZONE_FILE_MAX, d->zones_read);
	}
}

/* A file that is missing here leaves the clock as it stands in the entry's row. */
void calendar_runner_handle_zone_file(struct director *d, const struct event *event)
{
	uint64_t i = event->read.token - 1;
	struct time_zone zone;

	if (!d->serving || i >= d->next_runs.zone_count || event->read.err != OK ||
	    timezone_parse(event->read.body, (int64_t)(d->wall_us / SECOND_US), &zone) != OK)
		return;
	next_runs_set_zone(&d->next_runs, (uint32_t)i, &zone);
}

/* --- what is committed --- */

void calendar_records_apply(struct director *d, enum state_kind kind, struct bytes name,
			    struct bytes value, struct outbox *outbox)
{
	struct calendar_record record;
	struct fired_record fired;

	if (!d->serving)
		return;
	if (kind == STATE_CALENDAR && value.len == 0)
		next_runs_remove(&d->next_runs, name);
	else if (kind == STATE_CALENDAR && (calendar_record_decode(value, &record) != OK ||
					    next_runs_set(&d->next_runs, name, &record) != OK))
		outbox_log(outbox, LOG_LEVEL_ERROR,
			   "calendar entry could not be read and was left alone: name=%.*s",
			   (int)name.len, (const char *)name.data);
	else if (kind == STATE_FIRED && fired_record_decode(value, &fired) == OK)
		next_runs_apply_fired(&d->next_runs, name, &fired);
}

void calendar_records_load(struct director *d, struct outbox *outbox)
{
	static const enum state_kind kinds[] = {STATE_CALENDAR, STATE_FIRED};
	struct bytes key, value, name;

	must(d->serving);
	d->zones_us = 0;
	for (int i = 0; i < 2; i++) {
		struct state_key first = state_key_named(kinds[i], "");

		key = state_key_bytes(&first);
		while (kv_next(d->map, key, &key, &value) == OK &&
		       state_key_kind(key, &name) == kinds[i])
			calendar_records_apply(d, kinds[i], name, value, outbox);
	}
}

/* Why such a job can not be begun now; NULL: it can. */
static const char *calendar_runner_check_job(const struct director *d, const struct job_spec *spec,
					     char reason[JOB_FILE_ERROR_MAX], uint8_t *code)
{
	*code = EXIT_USAGE;
	if (spec->dependencies.len > 0)
		return "what begins again and again can not wait for one job: leave out `after`";
	return admission_check_job(d, spec, reason, code);
}

/* --- a time has come --- */

static void skip_run(struct director *d, struct next_run *item, struct id job, const char *reason,
		     struct outbox *outbox)
{
	struct pending_batch *batch = pending_batches_current(&d->batches);
	struct fired_record record = {.time_s = item->next_s, .job = job}, previous = {0};

	snprintf(record.reason, sizeof(record.reason), "%s", reason);
	if (!calendar_records_read_fired(d, item->name, &previous) ||
	    strcmp(previous.reason, record.reason) != 0)
		outbox_log(outbox, LOG_LEVEL_WARN,
			   "calendar entry begins no job: name=%s why=\"%s\"", item->name,
			   record.reason);
	calendar_records_stage_fired(d, batch, item->name, &record);
	item->batch_token = batch->token;
}

void calendar_records_stage_run(struct director *d, const struct pending_submit *pending,
				struct pending_batch *batch)
{
	struct next_run *item = next_runs_find(&d->next_runs, bytes_str(pending->calendar_name));
	struct fired_record record = {.job = pending->job};

	must(item && !item->batch_token);
	record.time_s = item->next_s;
	calendar_records_stage_fired(d, batch, item->name, &record);
	item->batch_token = batch->token;
}

static enum err build_job(struct director *d, const struct next_run *item, struct job_file *out,
			  uint32_t *uid, char reason[JOB_FILE_ERROR_MAX])
{
	char scheduled_var[64];
	struct job_file_options options = {.path = item->name, .env = scheduled_var};
	struct calendar_record record;
	uint32_t owner;
	enum err err;

	if (!calendar_records_read(d, item->name, &record)) {
		snprintf(reason, JOB_FILE_ERROR_MAX, "its row can not be read");
		return ERR_NOT_FOUND;
	}
	*uid = record.uid;
	options.settings = record.settings;
	snprintf(scheduled_var, sizeof(scheduled_var), "WITAN_SCHEDULED=%s",
		 text_time((uint64_t)item->next_s * SECOND_US).s);
	err = record.service[0]
		      ? service_records_build_job(d, record.service, &options, out, &owner, reason)
		      : job_file_parse(record.text, &options, out, reason);
	if (err == OK && !out->submit.spec.name[0])
		memcpy(out->submit.spec.name, item->name, sizeof(item->name));
	return err;
}

/* False: there is no room for its job now. */
static bool start_run(struct director *d, struct next_run *item, struct outbox *outbox)
{
	const struct job_entry *previous = job_index_find(&d->jobs, item->last_job);
	char reason[JOB_FILE_ERROR_MAX];
	const char *refusal;
	struct job_file file;
	uint32_t uid;
	uint8_t code;
	bool started;

	if (item->no_overlap && previous && !job_state_is_ended(previous->state)) {
		skip_run(d, item, item->last_job, "the job before it had not ended", outbox);
		return true;
	}
	if (build_job(d, item, &file, &uid, reason) != OK) {
		skip_run(d, item, id_none, reason, outbox);
		return true;
	}
	refusal = calendar_runner_check_job(d, &file.submit.spec, reason, &code);
	if (refusal) {
		skip_run(d, item, id_none, refusal, outbox);
		job_file_fini(&file);
		return true;
	}
	file.submit.key[0] = '\0'; /* entry and time are its key */
	started = admission_add_calendar_job(d, &file.submit, uid);
	if (started)
		memcpy(d->pending_submits.last->calendar_name, item->name, sizeof(item->name));
	job_file_fini(&file);
	return started;
}

void calendar_runner_turn(struct director *d, struct outbox *outbox)
{
	struct next_run *item;

	read_zones(d, outbox);
	for (uint32_t left = CALENDAR_RUNS_PER_TURN; left > 0; left--) {
		item = next_runs_pop_due(&d->next_runs, d->wall_us);
		if (!item)
			return;
		if (start_run(d, item, outbox))
			continue;
		next_runs_postpone(&d->next_runs, item, d->wall_us + SECOND_US);
		return;
	}
}

uint64_t calendar_runner_deadline_us(const struct director *d)
{
	uint64_t due_us =
		d->zones_read < d->next_runs.zone_count ? 0 : next_runs_deadline_us(&d->next_runs);

	if (due_us == UINT64_MAX || d->retry_us || d->batches.in_flight >= PENDING_BATCHES_MAX ||
	    !failover_may_commit(d))
		return UINT64_MAX; /* whatever ends that makes a turn */
	return due_us > d->wall_us ? d->now_us + (due_us - d->wall_us) : d->now_us;
}

/* --- clients --- */

const char *find_calendar_user(const struct director *d, const char *service)
{
	struct calendar_record record;

	for (uint32_t i = 0; i < d->next_runs.count; i++) {
		const char *name = next_runs_name_at(&d->next_runs, i);

		if (calendar_records_read(d, name, &record) && !strcmp(record.service, service))
			return name;
	}
	return NULL;
}

bool check_calendar_users(const struct director *d, const char *service, struct bytes text,
			  char reason[SERVICE_ERROR_MAX])
{
	char error[JOB_FILE_ERROR_MAX];
	struct calendar_record record;
	struct job_file file;

	for (uint32_t i = 0; i < d->next_runs.count; i++) {
		struct job_file_options options = {.path = ""};
		const char *name = next_runs_name_at(&d->next_runs, i);

		if (!calendar_records_read(d, name, &record) ||
		    strcmp(record.service, service) != 0)
			continue;
		options.settings = record.settings;
		if (job_file_parse(text, &options, &file, error) != OK) {
			snprintf(reason, SERVICE_ERROR_MAX, "%s in the calendar could not run it%s",
				 name, error);
			return false;
		}
		job_file_fini(&file);
	}
	return true;
}

static void refuse_not_found(struct director *d, const char *name, const struct reply_target *reply,
			     struct outbox *outbox)
{
	char reason[NAME_MAX_LEN + 64];

	snprintf(reason, sizeof(reason),
		 "nothing is called %s in the calendar: see `witan calendar list`", name);
	reply_refuse(d, reply, EXIT_ERROR, reason, outbox);
}

/* A sentence with the exit code when this user may not change it now. */
static const char *check_change(const struct director *d, const struct calendar_record *old,
				uint32_t uid, uint8_t *code)
{
	*code = EXIT_NO_DIRECTOR;
	if (d->level.committed < SCHEMA_SERVICES)
		return "not every scheduler knows the calendar yet: upgrade the others, then ask "
		       "again";
	if (failover_check_writable(d))
		return failover_check_writable(d);
	if (!old && kv_size(d->map) >= d->config.state_max)
		return "the state is full: try again in 60 s";
	*code = EXIT_DENIED;
	if (old && uid != 0 && uid != old->uid)
		return "it belongs to another user: only that one and root may change it";
	*code = EXIT_ERROR;
	if (!old && d->next_runs.count >= CALENDAR_MAX)
		return "there are too many entries in the calendar: remove one first";
	return NULL;
}

/* What the entry would run, were its time now. */
static const char *validate_entry(const struct director *d, const char *name,
				  const struct calendar_record *record, uint8_t *code,
				  char reason[JOB_FILE_ERROR_MAX])
{
	struct job_file_options options = {.path = name, .settings = record->settings};
	struct job_file file;
	struct cron cron;
	uint32_t owner = record->uid;
	enum err err;

	*code = EXIT_USAGE;
	if (cron_parse(record->cron, &cron, reason) != OK)
		return reason;
	err = record->service[0] ? service_records_build_job(d, record->service, &options, &file,
							     &owner, reason)
				 : job_file_parse(record->text, &options, &file, reason);
	if (err != OK)
		return reason;
	const char *refusal = calendar_runner_check_job(d, &file.submit.spec, reason, code);
	bool chooses = file.submit.spec.user[0] && owner != 0;
	job_file_fini(&file);
	if (refusal)
		return refusal;
	*code = EXIT_DENIED;
	return chooses ? "only root may choose the user that a job runs as" : NULL;
}

static bool has_same_schedule(const struct calendar_record *a, const struct calendar_record *b)
{
	return !strcmp(a->cron, b->cron) && !strcmp(a->zone_name, b->zone_name);
}

/* Times count from now on, unless they are the same as before. */
static void rpc_handle_calendar_put(struct director *d, const struct rpc_request *request,
				    const struct reply_target *reply, struct outbox *outbox)
{
	struct fired_record fired = {0};
	struct calendar_record record, old;
	char name[NAME_MAX_LEN + 1], text[JOB_FILE_ERROR_MAX];
	struct pending_batch *batch;
	const char *reason;
	uint8_t code;

	if (calendar_put_request_decode(request->arguments, name, &record) != OK) {
		reply_refuse(d, reply, EXIT_USAGE, "the entry can not be read, or is too large",
			     outbox);
		return;
	}
	bool exists = calendar_records_read(d, name, &old);
	record.uid = request->uid;
	record.updated_us = txn_stamp(d);
	record.paused = exists && old.paused;
	reason = check_change(d, exists ? &old : NULL, request->uid, &code);
	if (!reason)
		reason = validate_entry(d, name, &record, &code, text);
	if (reason) {
		reply_refuse(d, reply, code, reason, outbox);
		return;
	}
	batch = pending_batches_current(&d->batches);
	pending_batch_on_commit(
		batch, &(struct commit_action){.kind = ON_COMMIT_REPLY_OK, .reply = *reply});
	calendar_records_stage(d, batch, name, &record);
	if (!calendar_records_read_fired(d, name, &fired) || !exists ||
	    !has_same_schedule(&old, &record)) {
		fired.time_s = (int64_t)(d->wall_us / SECOND_US);
		fired.reason[0] = '\0';
		calendar_records_stage_fired(d, batch, name, &fired);
	}
	txn_audit(d, batch, request->uid, reply->peer.id, "calendar put", name);
}

/* Removed, paused or resumed. */
static void rpc_handle_calendar_change(struct director *d, const struct rpc_request *request,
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
		reply_refuse(d, reply, EXIT_USAGE, "the question can not be read", outbox);
		return;
	}
	if (!calendar_records_read(d, name, &record)) {
		refuse_not_found(d, name, reply, outbox);
		return;
	}
	reason = check_change(d, &record, request->uid, &code);
	if (reason) {
		reply_refuse(d, reply, code, reason, outbox);
		return;
	}
	batch = pending_batches_current(&d->batches);
	pending_batch_on_commit(
		batch, &(struct commit_action){.kind = ON_COMMIT_REPLY_OK, .reply = *reply});
	if (request->method == RPC_CALENDAR_REMOVE) {
		key = state_key_named(STATE_CALENDAR, name);
		fired_key = state_key_named(STATE_FIRED, name);
		pending_batch_delete(&d->batches, batch, state_key_bytes(&key));
		pending_batch_delete(&d->batches, batch, state_key_bytes(&fired_key));
	} else if (paused != record.paused) {
		record.paused = paused;
		calendar_records_stage(d, batch, name, &record);
		if (!paused && calendar_records_read_fired(d, name, &fired)) {
			fired.time_s =
				(int64_t)(d->wall_us / SECOND_US); /* what was left out stays so */
			calendar_records_stage_fired(d, batch, name, &fired);
		}
	}
	txn_audit(d, batch, request->uid, reply->peer.id,
		  request->method == RPC_CALENDAR_REMOVE ? "calendar remove"
		  : paused                               ? "calendar pause"
							 : "calendar resume",
		  name);
}

/* 2026-12-18 02:30:00 +0100 */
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

static void add_entry_row(const struct director *d, struct listing_builder *listing,
			  const struct next_run *item, bool with_file)
{
	const struct time_zone *zone = &d->next_runs.zones[item->zone_index].zone;
	struct fired_record fired = {0};
	struct calendar_record record;

	if (!calendar_records_read(d, item->name, &record))
		return;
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

static void rpc_handle_calendar_list(struct director *d, const struct rpc_request *request,
				     const struct reply_target *reply, struct outbox *outbox)
{
	const struct next_run *item = NULL;
	char name[NAME_MAX_LEN + 1];
	struct listing_builder listing;
	bool paused;

	if (request->method == RPC_CALENDAR &&
	    calendar_request_decode(request->arguments, name, &paused) != OK) {
		reply_refuse(d, reply, EXIT_USAGE, "the question can not be read", outbox);
		return;
	}
	if (request->method == RPC_CALENDAR &&
	    !(item = next_runs_find(&d->next_runs, bytes_str(name)))) {
		refuse_not_found(d, name, reply, outbox);
		return;
	}
	listing_init(&listing, calendar_columns, FRAME_MAX - 4096);
	for (uint32_t i = 0; !item && i < d->next_runs.count; i++)
		add_entry_row(d, &listing, &d->next_runs.slots[d->next_runs.by_name[i]], false);
	if (item)
		add_entry_row(d, &listing, item, true);
	buffer_clear(&d->body);
	if (listing_encode(&listing, &d->body) == OK)
		reply_send(outbox, reply, EXIT_OK, buffer_bytes(&d->body), "");
	else
		reply_refuse(d, reply, EXIT_ERROR, "the table is too large: ask for one entry",
			     outbox);
	listing_fini(&listing);
}

void rpc_handle_calendar(struct director *d, const struct rpc_request *request,
			 const struct reply_target *reply, struct outbox *outbox)
{
	if (request->method == RPC_CALENDAR_PUT)
		rpc_handle_calendar_put(d, request, reply, outbox);
	else if (request->method == RPC_CALENDAR_REMOVE || request->method == RPC_CALENDAR_PAUSE)
		rpc_handle_calendar_change(d, request, reply, outbox);
	else
		rpc_handle_calendar_list(d, request, reply, outbox);
}
