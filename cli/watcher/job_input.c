/* Filters job events, and writes them as JSON with the API's keys. */
#include "cli/watcher/job_input.h"

#include <inttypes.h>
#include <string.h>

#include "cli/format/render_json.h"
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

static json_t *number_or_null(bool is_known, uint64_t number)
{
	return is_known ? json_from_u64(number) : json_null();
}

static json_t *array_to_json(const struct job_event *event)
{
	if (event->array_total == 0)
		return json_null();
	const bool has_ended = job_state_is_ended(event->state);
	json_t *array = json_object();

	json_add_member(array, "total", json_from_u64(event->array_total));
	json_add_member(array, "succeeded", number_or_null(has_ended, event->array_succeeded));
	json_add_member(array, "failed", number_or_null(has_ended, event->array_failed));
	return array;
}

static json_t *job_to_json(const struct job_event *event)
{
	json_t *job = json_object();

	json_add_member(job, "id", json_from_string(id_text(event->job).s));
	json_add_member(job, "number", number_or_null(event->number != 0, event->number));
	json_add_member(job, "name", render_json_text_or_null(event->name));
	json_add_member(job, "summary",
			render_json_text_or_null(event->name[0] ? event->name : event->command));
	json_add_member(job, "state", render_json_text_or_null(job_state_name(event->state)));
	json_add_member(job, "end_cause",
			render_json_text_or_null(end_cause_names[event->end_cause]));
	json_add_member(job, "exit_code",
			number_or_null(event->exit_code >= 0, (uint32_t)event->exit_code));
	json_add_member(job, "user", render_json_text_or_null(event->owner));
	json_add_member(job, "account", render_json_text_or_null(event->account));
	json_add_member(job, "uid", json_from_u64(event->uid));
	json_add_member(job, "worker", render_json_text_or_null(event->worker));
	json_add_member(job, "attempt", json_from_u64(event->attempt));
	json_add_member(job, "kind", render_json_text_or_null(event->kind));
	json_add_member(job, "calendar", render_json_text_or_null(event->calendar));
	json_add_member(job, "submitted_at", render_json_time_or_null(event->submitted_us));
	json_add_member(job, "started_at", render_json_time_or_null(event->started_us));
	json_add_member(job, "array", array_to_json(event));
	return job;
}

static json_t *mail_to_json(const struct job_event *event)
{
	if (!event->wants_mail)
		return json_null();
	return json_pack("{s:b, s:o}", "hidden", event->is_redacted, "to",
			 render_json_text_or_null(event->mail_user));
}

/* A gap has the position of the last event that it stands for. Other ids include the time, because a
 * scheduler that returns to a snapshot of its disk uses positions again. */
static json_t *id_to_json(const struct job_event *event)
{
	if (event->type == JOB_EVENT_GAP)
		return json_sprintf("%" PRIx64 "-%" PRIu64 "-gap", event->cursor.log,
				    event->cursor.position);
	return json_sprintf("%" PRIx64 "-%" PRIu64 "-%" PRIx64, event->cursor.log,
			    event->cursor.position, event->time_us);
}

void job_input_write(const struct job_event *event, FILE *out)
{
	const bool is_gap = event->type == JOB_EVENT_GAP;
	const uint64_t time_us = event->real_end_us ? event->real_end_us : event->time_us;
	json_t *input = json_object();

	json_add_member(input, "event", json_string(job_event_names[event->type]));
	json_add_member(input, "id", id_to_json(event));
	json_add_member(input, "time", render_json_time_or_null(time_us));
	json_add_member(input, "reason", render_json_text_or_null(event->reason));
	json_add_member(input, "job", is_gap ? json_null() : job_to_json(event));
	json_add_member(input, "mail", mail_to_json(event));
	render_json_line(input, out);
}
