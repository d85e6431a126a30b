/* Starts the jobs of calendar entries when they are due, and keeps their time zones current. */
#include "sched/director/control/services/calendar_runner.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "core/base/clock_step.h"
#include "core/base/text.h"
#include "core/proto/rpc.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/admission.h"
#include "sched/director/control/limits/limit_checks.h"
#include "sched/director/control/role/wall_clock.h"
#include "sched/director/control/services/calendar_failures.h"
#include "sched/director/control/services/calendar_overlap.h"
#include "sched/director/control/services/calendar_records.h"
#include "sched/director/control/services/service_records.h"
#include "sched/shared/auth/owner.h"
#include "sched/shared/job/spec/always_spec.h"

#define ZONE_RELOAD_INTERVAL_S 43200 /* the files change a few times a year */
#define ZONE_FILE_MAX          (64u << 10)

struct calendar_runner_state {
	uint64_t backward_steps; /* of the wall clock, at the last turn */
	uint64_t zone_reload_us; /* when to read all time zone files again */
	uint32_t zones_read;     /* how many of next_runs.zones have been requested */
};

/* Load the calendar when this node starts serving. */
static void calendar_runner_start(struct director *d)
{
	d->calendar_runner->zone_reload_us = 0;
	calendar_records_load(d);
	d->next_runs.rewind_due = true; /* the previous director may have been ahead */
}

static void calendar_runner_stop(struct director *d)
{
	next_runs_fini(&d->next_runs);
}

/* Request the files of new zones, and periodically of all. The token is the zone's index plus 1. */
static void read_zones(struct director *d)
{
	char path[FILE_NAME_MAX];

	if (d->now_us >= d->calendar_runner->zone_reload_us) {
		d->calendar_runner->zones_read = 0;
		d->calendar_runner->zone_reload_us =
			d->now_us + ZONE_RELOAD_INTERVAL_S * CALENDAR_SECOND_US;
	}
	for (uint32_t left = TIMEZONE_READS_PER_TURN;
	     left > 0 && d->calendar_runner->zones_read < d->next_runs.zone_count; left--) {
		const char *name = d->next_runs.zones[d->calendar_runner->zones_read++].name;

		if (!strcmp(name, "UTC"))
			continue;
		snprintf(path, sizeof(path), "/usr/share/zoneinfo/%s", name);
		outbox_read(d->outbox, path, 0, ZONE_FILE_MAX, d->calendar_runner->zones_read);
	}
}

void calendar_runner_handle_zone_file(struct director *d, const struct event *event)
{
	uint64_t i = event->read.token - 1;
	struct time_zone zone;

	if (!d->serving || i >= d->next_runs.zone_count || event->read.err != OK ||
	    timezone_parse(event->read.body, (int64_t)(d->wall_us / CALENDAR_SECOND_US), &zone) !=
		    OK)
		return;
	next_runs_set_zone(&d->next_runs, (uint32_t)i, &zone);
}

const char *calendar_runner_check_job(const struct director *d, const struct job_spec *spec,
				      char reason[JOB_FILE_ERROR_MAX], uint8_t *code)
{
	*code = EXIT_USAGE;
	if (spec->dependencies.len > 0)
		return "a calendar job cannot depend on other jobs; remove `after`";
	if (spec->exec_options.files.inputs.text.len > 0)
		return "a calendar job cannot depend on other jobs; remove `input`";
	if (spec->always)
		return ERROR_ALWAYS_IN_CALENDAR;
	return admission_check_job(d, spec, reason, code);
}

/* Record a run without a new job. A repeated reason is logged only once. */
static void skip_run(struct director *d, struct next_run *item, struct id job, const char *reason,
		     bool is_failure)
{
	struct pending_batch *batch = pending_batches_current(&d->batches);
	struct fired_record record = {.time_s = item->next_s, .job = job, .history = item->history},
			    previous = {0};

	snprintf(record.reason, sizeof(record.reason), "%s", reason);
	if (!calendar_records_read_fired(d, item->name, &previous) ||
	    strcmp(previous.reason, record.reason) != 0)
		outbox_log(d->outbox, LOG_LEVEL_WARN, "calendar run skipped: name=%s why=\"%s\"",
			   item->name, record.reason);
	calendar_records_stage_fired(d, batch, item->name, &record);
	if (is_failure)
		calendar_failures_set(d, batch, item->name);
	item->batch_token = batch->token;
}

enum err calendar_runner_build_job(struct director *d, const struct next_run *item,
				   struct job_file *out, struct principal *owner,
				   char reason[JOB_FILE_ERROR_MAX])
{
	char scheduled_var[64];
	struct job_file_options options = {.path = item->name, .env = scheduled_var};
	struct calendar_record record;
	struct job_spec *spec = &out->submit.spec;
	uint32_t author_uid;

	if (!calendar_records_read(d, item->name, &record)) {
		snprintf(reason, JOB_FILE_ERROR_MAX, "cannot read the calendar entry");
		return ERR_NOT_FOUND;
	}
	*owner = record_author(d->map, record.uid, record.owner, record.account);
	options.settings = record.settings;
	snprintf(scheduled_var, sizeof(scheduled_var), "WITAN_SCHEDULED=%s",
		 text_time((uint64_t)item->next_s * CALENDAR_SECOND_US).s);
	enum err err = record.service[0] ? service_records_build_job(d, record.service, &options,
								     out, &author_uid, reason)
					 : job_file_parse(record.text, &options, out, reason);
	if (err != OK)
		return err;
	spec->kill_after_ms = MIN(spec->kill_after_ms, d->config.lease_ms / 2);
	if (!spec->name[0])
		memcpy(spec->name, item->name, sizeof(item->name));
	memcpy(spec->calendar, item->name, sizeof(item->name));
	return OK;
}

/* Start or skip a due run. Returns false if it has to wait for capacity. */
static bool start_run(struct director *d, struct next_run *item)
{
	char reason[JOB_FILE_ERROR_MAX];
	struct job_file file;
	struct principal owner;
	uint8_t code;

	if (!id_is_none(calendar_overlap_blocking_job(d, item))) {
		skip_run(d, item, item->last_job, "the previous job had not ended", false);
		return true;
	}
	if (calendar_runner_build_job(d, item, &file, &owner, reason) != OK) {
		skip_run(d, item, id_none, reason, true);
		return true;
	}
	limit_checks_fill_defaults(d, owner_of_caller(d->map, &owner), &file.submit.spec);
	const char *refusal = calendar_runner_check_job(d, &file.submit.spec, reason, &code);
	if (!refusal)
		refusal = limit_checks_admit(d, owner_of_caller(d->map, &owner), &file.submit.spec,
					     reason);
	if (refusal) {
		skip_run(d, item, id_none, refusal, true);
		job_file_fini(&file);
		return true;
	}
	file.submit.key[0] = '\0'; /* the `fired` record already prevents duplicates */
	bool started = admission_add_calendar_job(d, &file.submit, &owner, item->name);
	if (started)
		item->admitted_job = pending_submits_last(&d->pending_submits)->job;
	job_file_fini(&file);
	return started;
}

static void rewind_entries(struct director *d)
{
	const int64_t now_s = (int64_t)(d->wall_us / CALENDAR_SECOND_US);

	d->next_runs.rewind_due = false;
	for (uint32_t i = 0; i < d->next_runs.count; i++) {
		struct next_run *item = &d->next_runs.slots[d->next_runs.by_name[i]];

		if (item->batch_token) {
			d->next_runs.rewind_due = true;
			continue;
		}
		const bool is_ahead = item->last_s > now_s + CLOCK_STEP_MIN_S;

		if (is_ahead && item->last_s > item->history.since_s)
			outbox_log(d->outbox, LOG_LEVEL_WARN,
				   "calendar runs started early and will not be repeated: name=%s "
				   "after=%s until=%s",
				   item->name,
				   text_time((uint64_t)MAX(now_s, item->history.since_s) *
					     CALENDAR_SECOND_US)
					   .s,
				   text_time((uint64_t)item->last_s * CALENDAR_SECOND_US).s);
		next_runs_rewind(&d->next_runs, item, is_ahead ? now_s : item->last_s);
	}
}

static void watch_clock(struct director *d)
{
	struct calendar_runner_state *state = d->calendar_runner;

	if (state->backward_steps != wall_clock_backward_steps(d))
		d->next_runs.rewind_due = true;
	state->backward_steps = wall_clock_backward_steps(d);
	d->next_runs.catch_up_suspended = wall_clock_is_suspect(d);
	d->next_runs.went_back_from_s =
		(int64_t)(wall_clock_undone_step_back_us(d) / CALENDAR_SECOND_US);
	if (d->next_runs.rewind_due)
		rewind_entries(d);
}

static void calendar_runner_turn(struct director *d)
{
	struct next_run *item;

	watch_clock(d);
	read_zones(d);
	for (uint32_t left = CALENDAR_RUNS_PER_TURN; left > 0; left--) {
		item = next_runs_pop_due(&d->next_runs, d->wall_us);
		if (!item)
			return;
		if (start_run(d, item))
			continue;
		next_runs_postpone(&d->next_runs, item, d->wall_us + CALENDAR_SECOND_US);
		return;
	}
}

static uint64_t calendar_runner_deadline_us(const struct director *d)
{
	uint64_t due_us = d->calendar_runner->zones_read < d->next_runs.zone_count
				  ? 0
				  : next_runs_deadline_us(&d->next_runs);

	if (due_us == UINT64_MAX)
		return UINT64_MAX;
	return due_us > d->wall_us ? d->now_us + (due_us - d->wall_us) : d->now_us;
}

const struct director_module calendar_runner_module = {
	.state = MODULE_STATE(calendar_runner),
	.start = calendar_runner_start,
	.stop = calendar_runner_stop,
	.turn = calendar_runner_turn,
	.deadline_us = calendar_runner_deadline_us,
};
