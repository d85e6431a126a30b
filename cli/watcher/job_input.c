/* Filters job events, and writes them as JSON with the API's keys. */
#include "cli/watcher/job_input.h"

#include <inttypes.h>
#include <string.h>

#include "cli/watcher/event_json.h"
#include "core/base/text.h"
#include "sched/shared/auth/owner.h"

/* 0 if the name is unknown. */
static uint32_t types_named(struct bytes name)
{
	if (bytes_equal(name, BYTES("end")))
		return 1u << JOB_EVENT_SUCCEED | 1u << JOB_EVENT_FAIL | 1u << JOB_EVENT_CANCEL;
	for (enum job_event_type type = 0; type < JOB_EVENT_GAP; type++)
		if (bytes_equal(name, bytes_str(job_event_names[type])))
			return 1u << type;
	return 0;
}

bool job_input_select_types(struct job_event_filter *filter, const char *list)
{
	struct bytes rest = bytes_str(list);

	do {
		const uint32_t types = types_named(bytes_split(rest, ',', &rest));

		if (types == 0)
			return false;
		filter->types |= types;
	} while (rest.len > 0);
	return true;
}

static bool is_selected(const char *wanted, const char *value)
{
	return !wanted[0] || strcmp(wanted, value) == 0;
}

bool job_input_matches(const struct job_event_filter *filter, const struct job_event *event)
{
	const struct listing_query *query = &filter->query;

	if (event->type == JOB_EVENT_GAP)
		return true;
	if (filter->types && !(filter->types & 1u << event->type))
		return false;
	if (filter->mail_only && !event->wants_mail)
		return false;
	if (!listing_query_matches_user(query, event->owner, event->uid) &&
	    !owner_filter_matches(query->user, event->uid, event->owner, event->account))
		return false;
	return is_selected(query->name, event->name) && is_selected(query->kind, event->kind) &&
	       is_selected(filter->calendar, event->calendar);
}

static void write_array(const struct job_event *event, FILE *out)
{
	if (event->array_total == 0) {
		event_json_text("array", NULL, out);
		return;
	}
	const bool has_ended = job_state_is_ended(event->state);

	fprintf(out, ",\"array\":{\"total\":%" PRIu32, event->array_total);
	event_json_number("succeeded", has_ended, event->array_succeeded, out);
	event_json_number("failed", has_ended, event->array_failed, out);
	fputc('}', out);
}

static void write_job(const struct job_event *event, FILE *out)
{
	fprintf(out, ",\"job\":{\"id\":\"%s\"", id_text(event->job).s);
	event_json_number("number", event->number != 0, event->number, out);
	event_json_text("name", event->name, out);
	event_json_text("summary", event->name[0] ? event->name : event->command, out);
	event_json_text("state", job_state_name(event->state), out);
	event_json_text("end_cause", end_cause_names[event->end_cause], out);
	event_json_number("exit_code", event->exit_code >= 0, (uint32_t)event->exit_code, out);
	event_json_text("user", event->owner, out);
	event_json_text("account", event->account, out);
	event_json_number("uid", true, event->uid, out);
	event_json_text("worker", event->worker, out);
	event_json_number("attempt", true, event->attempt, out);
	event_json_text("kind", event->kind, out);
	event_json_text("calendar", event->calendar, out);
	event_json_time("submitted_at", event->submitted_us, out);
	event_json_time("started_at", event->started_us, out);
	write_array(event, out);
	fputc('}', out);
}

static void write_mail(const struct job_event *event, FILE *out)
{
	if (!event->wants_mail) {
		event_json_text("mail", NULL, out);
		return;
	}
	fprintf(out, ",\"mail\":{\"hidden\":%s", event->is_redacted ? "true" : "false");
	event_json_text("to", event->mail_user, out);
	fputc('}', out);
}

void job_input_write(const struct job_event *event, FILE *out)
{
	const bool is_gap = event->type == JOB_EVENT_GAP;

	/* A gap has the position of the last event that it stands for. Other ids include the time,
	 * because a scheduler that returns to a snapshot of its disk uses positions again. */
	fprintf(out, "{\"event\":\"%s\",\"id\":\"%" PRIx64 "-%" PRIu64,
		job_event_names[event->type], event->cursor.log, event->cursor.position);
	if (is_gap)
		fputs("-gap\"", out);
	else
		fprintf(out, "-%" PRIx64 "\"", event->time_us);
	event_json_time("time", event->real_end_us ? event->real_end_us : event->time_us, out);
	event_json_text("reason", event->reason, out);
	if (is_gap)
		event_json_text("job", NULL, out);
	else
		write_job(event, out);
	write_mail(event, out);
	fputs("}\n", out);
}
