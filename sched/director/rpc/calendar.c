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

#define SECOND_US     UINT64_C(1000000)
#define ZONES_EVERY_S 43200 /* the files change a few times a year */
#define ZONE_FILE_MAX (64u << 10)

static void sure(enum err err)
{
	must(err == OK);
}

/* --- rows --- */

static bool read_row(const struct director *d, const char *name, struct calendar_row *out)
{
	struct state_key key = state_key_named(STATE_CALENDAR, name);
	struct bytes row;

	return kv_get(d->map, state_key_bytes(&key), &row) == OK && calendar_get(row, out) == OK;
}

static bool read_fired(const struct director *d, const char *name, struct fired_row *out)
{
	struct state_key key = state_key_named(STATE_FIRED, name);
	struct bytes row;

	return kv_get(d->map, state_key_bytes(&key), &row) == OK && fired_get(row, out) == OK;
}

static void stage_row(struct director *d, struct flight *flight, const char *name,
		      const struct calendar_row *row)
{
	struct state_key key = state_key_named(STATE_CALENDAR, name);

	buffer_clear(&d->record);
	sure(calendar_put(row, &d->record));
	flight_put(&d->flights, flight, state_key_bytes(&key), buffer_bytes(&d->record));
}

static void stage_fired(struct director *d, struct flight *flight, const char *name,
			const struct fired_row *row)
{
	struct state_key key = state_key_named(STATE_FIRED, name);

	buffer_clear(&d->record);
	sure(fired_put(row, &d->record));
	flight_put(&d->flights, flight, state_key_bytes(&key), buffer_bytes(&d->record));
}

/* --- clocks --- */

/* Those that are new, and twice a day all of them. */
static void read_zones(struct director *d, struct outbox *o)
{
	char path[FILE_NAME_MAX];

	if (d->now_us >= d->zones_us) {
		d->zones_read = 0;
		d->zones_us = d->now_us + ZONES_EVERY_S * SECOND_US;
	}
	for (uint32_t left = ZONES_TURN; left > 0 && d->zones_read < d->agenda.zones; left--) {
		const char *name = d->agenda.zone[d->zones_read++].name;

		if (!strcmp(name, "UTC"))
			continue;
		snprintf(path, sizeof(path), "/usr/share/zoneinfo/%s", name);
		outbox_read(o, path, 0, ZONE_FILE_MAX, d->zones_read);
	}
}

/* A file that is missing here leaves the clock as it stands in the entry's row. */
void calendar_read(struct director *d, const struct event *e)
{
	uint64_t i = e->read.token - 1;
	struct zone is;

	if (!d->serving || i >= d->agenda.zones || e->read.err != OK ||
	    zone_read(e->read.body, (int64_t)(d->wall_us / SECOND_US), &is) != OK)
		return;
	agenda_set_zone(&d->agenda, (uint32_t)i, &is);
}

/* --- what is committed --- */

void calendar_applied(struct director *d, enum state_kind kind, struct bytes name,
		      struct bytes value, struct outbox *o)
{
	struct calendar_row row;
	struct fired_row fired;

	if (!d->serving)
		return;
	if (kind == STATE_CALENDAR && value.len == 0)
		agenda_drop(&d->agenda, name);
	else if (kind == STATE_CALENDAR &&
		 (calendar_get(value, &row) != OK || agenda_note(&d->agenda, name, &row) != OK))
		outbox_log(o, LOG_LEVEL_ERROR,
			   "calendar entry could not be read and was left alone: name=%.*s",
			   (int)name.len, (const char *)name.at);
	else if (kind == STATE_FIRED && fired_get(value, &fired) == OK)
		agenda_fired(&d->agenda, name, &fired);
}

void calendar_begin(struct director *d, struct outbox *o)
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
			calendar_applied(d, kinds[i], name, value, o);
	}
}

/* Why such a job can not be begun now; NULL: it can. */
static const char *refusal_of(const struct director *d, const struct task *task,
			      char why[JOB_FILE_WHY_MAX], uint8_t *code)
{
	*code = EXIT_USAGE;
	if (task->after.len > 0)
		return "what begins again and again can not wait for one job: leave out `after`";
	return call_refusal(d, task, why, code);
}

/* --- a time has come --- */

static void deal_with(struct director *d, struct agenda_item *one, struct id job, const char *why,
		      struct outbox *o)
{
	struct flight *flight = flights_open(&d->flights);
	struct fired_row row = {.at = one->next, .job = job}, before = {0};

	snprintf(row.why, sizeof(row.why), "%s", why);
	if (!read_fired(d, one->name, &before) || strcmp(before.why, row.why) != 0)
		outbox_log(o, LOG_LEVEL_WARN, "calendar entry begins no job: name=%s why=\"%s\"",
			   one->name, row.why);
	stage_fired(d, flight, one->name, &row);
	one->token = flight->token;
}

void calendar_stage(struct director *d, const struct fresh *f, struct flight *flight)
{
	struct agenda_item *one = agenda_find(&d->agenda, bytes_str(f->entry));
	struct fired_row row = {.job = f->job};

	must(one && !one->token);
	row.at = one->next;
	stage_fired(d, flight, one->name, &row);
	one->token = flight->token;
}

static enum err job_of(struct director *d, const struct agenda_item *one, struct job_file *out,
		       uint32_t *uid, char why[JOB_FILE_WHY_MAX])
{
	char when[64];
	struct job_reading how = {.path = one->name, .env = when};
	struct calendar_row row;
	uint32_t owner;
	enum err err;

	if (!read_row(d, one->name, &row)) {
		snprintf(why, JOB_FILE_WHY_MAX, "its row can not be read");
		return ERR_NOT_FOUND;
	}
	*uid = row.uid;
	how.settings = row.settings;
	snprintf(when, sizeof(when), "WITAN_SCHEDULED=%s",
		 text_time((uint64_t)one->next * SECOND_US).s);
	err = row.service[0] ? service_job(d, row.service, &how, out, &owner, why)
			     : job_file_read(row.text, &how, out, why);
	if (err == OK && !out->submit.task.name[0])
		memcpy(out->submit.task.name, one->name, sizeof(one->name));
	return err;
}

/* False: there is no room for its job now. */
static bool begin_one(struct director *d, struct agenda_item *one, struct outbox *o)
{
	const struct entry *before = ledger_find(&d->ledger, one->job);
	char why[JOB_FILE_WHY_MAX];
	const char *refusal;
	struct job_file f;
	uint32_t uid;
	uint8_t code;
	bool begun;

	if (one->alone && before && !job_is_ended(before->state)) {
		deal_with(d, one, one->job, "the job before it had not ended", o);
		return true;
	}
	if (job_of(d, one, &f, &uid, why) != OK) {
		deal_with(d, one, id_none, why, o);
		return true;
	}
	refusal = refusal_of(d, &f.submit.task, why, &code);
	if (refusal) {
		deal_with(d, one, id_none, refusal, o);
		job_file_fini(&f);
		return true;
	}
	f.submit.key[0] = '\0'; /* entry and time are its key */
	begun = call_begin(d, &f.submit, uid);
	if (begun)
		memcpy(d->fresh.last->entry, one->name, sizeof(one->name));
	job_file_fini(&f);
	return begun;
}

void calendar_turn(struct director *d, struct outbox *o)
{
	struct agenda_item *one;

	read_zones(d, o);
	for (uint32_t left = CALENDAR_TURN; left > 0; left--) {
		one = agenda_take(&d->agenda, d->wall_us);
		if (!one)
			return;
		if (begin_one(d, one, o))
			continue;
		agenda_put_off(&d->agenda, one, d->wall_us + SECOND_US);
		return;
	}
}

uint64_t calendar_due_us(const struct director *d)
{
	uint64_t due_us = d->zones_read < d->agenda.zones ? 0 : agenda_due_us(&d->agenda);

	if (due_us == UINT64_MAX || d->retry_us || d->flights.sent >= FLIGHTS_MAX ||
	    !role_commits(d))
		return UINT64_MAX; /* whatever ends that makes a turn */
	return due_us > d->wall_us ? d->now_us + (due_us - d->wall_us) : d->now_us;
}

/* --- clients --- */

const char *calendar_user(const struct director *d, const char *service)
{
	struct calendar_row row;

	for (uint32_t i = 0; i < d->agenda.count; i++) {
		const char *name = agenda_name(&d->agenda, i);

		if (read_row(d, name, &row) && !strcmp(row.service, service))
			return name;
	}
	return NULL;
}

bool calendar_runs(const struct director *d, const char *service, struct bytes text,
		   char why[RUNS_WHY_MAX])
{
	char wrong[JOB_FILE_WHY_MAX];
	struct calendar_row row;
	struct job_file f;

	for (uint32_t i = 0; i < d->agenda.count; i++) {
		struct job_reading how = {.path = ""};
		const char *name = agenda_name(&d->agenda, i);

		if (!read_row(d, name, &row) || strcmp(row.service, service) != 0)
			continue;
		how.settings = row.settings;
		if (job_file_read(text, &how, &f, wrong) != OK) {
			snprintf(why, RUNS_WHY_MAX, "%s in the calendar could not run it%s", name,
				 wrong);
			return false;
		}
		job_file_fini(&f);
	}
	return true;
}

static void answer_none(struct director *d, const char *name, const struct reply *to,
			struct outbox *o)
{
	char why[NAME_MAX_LEN + 64];

	snprintf(why, sizeof(why),
		 "nothing is called %s in the calendar: see `witan calendar list`", name);
	call_refuse(d, to, EXIT_OTHER, why, o);
}

/* A sentence with the exit code when this user may not change it now. */
static const char *denial(const struct director *d, const struct calendar_row *old, uint32_t uid,
			  uint8_t *code)
{
	*code = EXIT_NO_DIRECTOR;
	if (d->level.state < LEVEL_SERVICES)
		return "not every scheduler knows the calendar yet: upgrade the others, then ask "
		       "again";
	if (role_refusal(d))
		return role_refusal(d);
	if (!old && kv_size(d->map) >= d->config.state_max)
		return "the state is full: try again in 60 s";
	*code = EXIT_DENIED;
	if (old && uid != 0 && uid != old->uid)
		return "it belongs to another user: only that one and root may change it";
	*code = EXIT_OTHER;
	if (!old && d->agenda.count >= CALENDAR_MAX)
		return "there are too many entries in the calendar: remove one first";
	return NULL;
}

/* What the entry would run, were its time now. */
static const char *wrong(const struct director *d, const char *name, const struct calendar_row *row,
			 uint8_t *code, char why[JOB_FILE_WHY_MAX])
{
	struct job_reading how = {.path = name, .settings = row->settings};
	struct job_file f;
	struct cron cron;
	uint32_t owner = row->uid;
	enum err err;

	*code = EXIT_USAGE;
	if (cron_parse(row->cron, &cron, why) != OK)
		return why;
	err = row->service[0] ? service_job(d, row->service, &how, &f, &owner, why)
			      : job_file_read(row->text, &how, &f, why);
	if (err != OK)
		return why;
	const char *refusal = refusal_of(d, &f.submit.task, why, code);
	bool chooses = f.submit.task.user[0] && owner != 0;
	job_file_fini(&f);
	if (refusal)
		return refusal;
	*code = EXIT_DENIED;
	return chooses ? "only root may choose the user that a job runs as" : NULL;
}

static bool is_same_time(const struct calendar_row *a, const struct calendar_row *b)
{
	return !strcmp(a->cron, b->cron) && !strcmp(a->zone_name, b->zone_name);
}

/* Times count from now on, unless they are the same as before. */
static void put(struct director *d, const struct call *c, const struct reply *to, struct outbox *o)
{
	struct fired_row fired = {0};
	struct calendar_row row, old;
	char name[NAME_MAX_LEN + 1], text[JOB_FILE_WHY_MAX];
	struct flight *flight;
	const char *why;
	uint8_t code;

	if (calendar_ask_get(c->arguments, name, &row) != OK) {
		call_refuse(d, to, EXIT_USAGE, "the entry can not be read, or is too large", o);
		return;
	}
	bool is_there = read_row(d, name, &old);
	row.uid = c->uid;
	row.put_us = director_stamp(d);
	row.paused = is_there && old.paused;
	why = denial(d, is_there ? &old : NULL, c->uid, &code);
	if (!why)
		why = wrong(d, name, &row, &code, text);
	if (why) {
		call_refuse(d, to, code, why, o);
		return;
	}
	flight = flights_open(&d->flights);
	flight_promise(flight, &(struct promise){.kind = PROMISE_GOOD, .to = *to});
	stage_row(d, flight, name, &row);
	if (!read_fired(d, name, &fired) || !is_there || !is_same_time(&old, &row)) {
		fired.at = (int64_t)(d->wall_us / SECOND_US);
		fired.why[0] = '\0';
		stage_fired(d, flight, name, &fired);
	}
	role_put_audit(d, flight, c->uid, to->peer.id, "calendar put", name);
}

/* Removed, paused or resumed. */
static void change(struct director *d, const struct call *c, const struct reply *to,
		   struct outbox *o)
{
	struct state_key key, fired_key;
	struct fired_row fired = {0};
	struct calendar_row row;
	char name[NAME_MAX_LEN + 1];
	struct flight *flight;
	const char *why;
	uint8_t code;
	bool paused;

	if (calendar_name_get(c->arguments, name, &paused) != OK) {
		call_refuse(d, to, EXIT_USAGE, "the question can not be read", o);
		return;
	}
	if (!read_row(d, name, &row)) {
		answer_none(d, name, to, o);
		return;
	}
	why = denial(d, &row, c->uid, &code);
	if (why) {
		call_refuse(d, to, code, why, o);
		return;
	}
	flight = flights_open(&d->flights);
	flight_promise(flight, &(struct promise){.kind = PROMISE_GOOD, .to = *to});
	if (c->verb == CALL_CALENDAR_REMOVE) {
		key = state_key_named(STATE_CALENDAR, name);
		fired_key = state_key_named(STATE_FIRED, name);
		flight_drop(&d->flights, flight, state_key_bytes(&key));
		flight_drop(&d->flights, flight, state_key_bytes(&fired_key));
	} else if (paused != row.paused) {
		row.paused = paused;
		stage_row(d, flight, name, &row);
		if (!paused && read_fired(d, name, &fired)) {
			fired.at =
				(int64_t)(d->wall_us / SECOND_US); /* what was left out stays so */
			stage_fired(d, flight, name, &fired);
		}
	}
	role_put_audit(d, flight, c->uid, to->peer.id,
		       c->verb == CALL_CALENDAR_REMOVE ? "calendar remove"
		       : paused                        ? "calendar pause"
						       : "calendar resume",
		       name);
}

/* 2026-12-18 02:30:00 +0100 */
static void sheet_local(struct sheet *s, int64_t at, const struct zone *z)
{
	int32_t offset = zone_span(z, at).offset, minutes = (offset < 0 ? -offset : offset) / 60;
	int64_t local = at + offset, day = local / DAY_SECONDS, of_day = local % DAY_SECONDS;
	struct civil date = civil_of(day);

	sheet_format(s, "%" PRId64 "-%02u-%02u %02d:%02d:%02d %c%02d%02d", date.year, date.month,
		     date.day, (int)(of_day / 3600), (int)(of_day / 60 % 60), (int)(of_day % 60),
		     offset < 0 ? '-' : '+', minutes / 60, minutes % 60);
}

static void sheet_settings(struct sheet *s, struct bytes settings)
{
	char line[512] = "";
	struct unpack u;
	size_t at = 0;
	uint32_t n;

	unpack_init(&u, settings);
	n = unpack_array(&u, 0);
	for (uint32_t i = 0; i < n && at < sizeof(line); i++) {
		struct bytes one = unpack_text(&u, JOB_TEXT_MAX);

		at += (size_t)snprintf(line + at, sizeof(line) - at, "%s%.*s", i ? " " : "",
				       (int)one.len, (const char *)one.at);
	}
	sheet_text(s, line);
}

static void sheet_file(struct sheet *s, struct bytes text)
{
	char *copy = text.len ? strndup((const char *)text.at, text.len) : NULL;

	if (copy)
		sheet_text(s, copy);
	else
		sheet_nil(s);
	free(copy);
}

static void sheet_row(const struct director *d, struct sheet *s, const struct agenda_item *one,
		      bool whole)
{
	const struct zone *z = &d->agenda.zone[one->zone].zone;
	struct fired_row fired = {0};
	struct calendar_row row;

	if (!read_row(d, one->name, &row))
		return;
	(void)read_fired(d, one->name, &fired);
	sheet_text(s, one->name);
	if (one->paused)
		sheet_text(s, "paused");
	else
		sheet_local(s, one->next, z);
	if (id_is_none(fired.job) && !fired.why[0])
		sheet_nil(s);
	else
		sheet_local(s, fired.at, z);
	sheet_text(s, row.cron);
	sheet_text(s, row.zone_name);
	if (row.service[0])
		sheet_format(s, "service:%s", row.service);
	else
		sheet_text(s, "a job file");
	sheet_text(s, fired.why);
	if (id_is_none(fired.job))
		sheet_nil(s);
	else
		sheet_text(s, id_text(fired.job).s);
	sheet_settings(s, row.settings);
	sheet_text(s, catchup_names[row.catchup]);
	sheet_bool(s, !row.alone);
	sheet_bool(s, row.paused);
	sheet_text(s, text_time(row.put_us).s);
	sheet_u64(s, row.uid);
	sheet_file(s, whole ? row.text : (struct bytes){0});
}

static void list(struct director *d, const struct call *c, const struct reply *to, struct outbox *o)
{
	const struct agenda_item *one = NULL;
	char name[NAME_MAX_LEN + 1];
	struct sheet s;
	bool paused;

	if (c->verb == CALL_CALENDAR && calendar_name_get(c->arguments, name, &paused) != OK) {
		call_refuse(d, to, EXIT_USAGE, "the question can not be read", o);
		return;
	}
	if (c->verb == CALL_CALENDAR && !(one = agenda_find(&d->agenda, bytes_str(name)))) {
		answer_none(d, name, to, o);
		return;
	}
	sheet_init(&s, calendar_names, FRAME_MAX - 4096);
	for (uint32_t i = 0; !one && i < d->agenda.count; i++)
		sheet_row(d, &s, &d->agenda.at[d->agenda.by_name[i]], false);
	if (one)
		sheet_row(d, &s, one, true);
	buffer_clear(&d->body);
	if (sheet_put(&s, &d->body) == OK)
		call_answer(o, to, EXIT_GOOD, buffer_bytes(&d->body), "");
	else
		call_refuse(d, to, EXIT_OTHER, "the table is too large: ask for one entry", o);
	sheet_fini(&s);
}

void calendar_call(struct director *d, const struct call *c, const struct reply *to,
		   struct outbox *o)
{
	if (c->verb == CALL_CALENDAR_PUT)
		put(d, c, to, o);
	else if (c->verb == CALL_CALENDAR_REMOVE || c->verb == CALL_CALENDAR_PAUSE)
		change(d, c, to, o);
	else
		list(d, c, to, o);
}
