/* Operations on calendar entries. */
#include "sched/shared/api/calendar.h"
#include "core/base/must.h"

#include "net/http/api/job_request.h"
#include "net/http/api/operations.h"
#include "net/http/api/page.h"
#include "net/http/api/services.h"
#include "net/http/api/value.h"
#include "sched/shared/api/command_job.h"
#include "sched/shared/api/record_columns.h"
#include "sched/shared/job/file/job_file.h"
#include "sched/shared/job/spec/command_mistakes.h"

#define ZONE_FILE_MAX (64u << 10) /* the largest in tzdata has 4 KiB */

enum { ACTION_PAUSE = 1 };

static const struct api_field calendar_fields[] = {CALENDAR_COLUMNS(COLUMN_FIELD)};
static const struct api_schema summary_schema = {
	"CalendarSummary", API_COLUMNS(calendar_fields, &calendar_view), &stored_job_schema};
static const struct api_schema entry_schema = {
	"CalendarEntry", API_COLUMNS(calendar_fields, &calendar_view, .parts = PART_JOB_FILE),
	&summary_schema};

const struct api_operation api_calendar_list = {
	.id = "listCalendar",
	.summary = "List the calendar entries",
	.handler = page_list,
	.rpc = RPC_CALENDARS,
	.query = &page_schema,
	.response = &summary_schema,
	.is_list = true,
};

static void call_entry(struct api_call *call)
{
	struct calendar_request request = {.paused = call->operation->action == ACTION_PAUSE};

	memcpy(request.name, call->name, sizeof(request.name));
	if (services_check_name(call, "name", call->name))
		api_forward(call, calendar_request_encode(&request, api_arguments(call)));
}

const struct api_operation api_calendar_get = {
	.id = "getCalendarEntry",
	.summary = "Show a calendar entry",
	.handler = call_entry,
	.rpc = RPC_CALENDAR,
	.response = &entry_schema,
};

const struct api_operation api_calendar_remove = {
	.id = "removeCalendarEntry",
	.summary = "Remove a calendar entry",
	.handler = call_entry,
	.rpc = RPC_CALENDAR_REMOVE,
};

const struct api_operation api_calendar_pause = {
	.id = "pauseCalendarEntry",
	.summary = "Pause a calendar entry",
	.handler = call_entry,
	.rpc = RPC_CALENDAR_PAUSE,
	.action = ACTION_PAUSE,
	.repeatable = true,
};

const struct api_operation api_calendar_resume = {
	.id = "resumeCalendarEntry",
	.summary = "Resume a calendar entry, without making up missed runs",
	.handler = call_entry,
	.rpc = RPC_CALENDAR_PAUSE,
	.repeatable = true,
};

/* --- put --- */

static API_SCHEMA(put_schema, "CalendarRequest", NULL,
		  FIELD("cron", STRING, "The schedule, such as `30 2 * * *`", .required = true,
			.max = CRON_TEXT_MAX - 1),
		  FIELD("timezone", STRING, "Such as Europe/Berlin (default: UTC)",
			.max = NAME_MAX_LEN),
		  FIELD_COMMAND("The program and its arguments"),
		  FIELD("file", STRING, "The text of a job file", .min = 1, .max = JOB_TEXT_MAX),
		  FIELD("service", STRING, "The name of a service", .min = 1, .max = NAME_MAX_LEN),
		  FIELD_PARAMETERS,
		  FIELD("catchup", STRING, "Which missed runs to make up (default: last)",
			.choices = catchup_names),
		  FIELD("overlap", BOOL,
			"Run even while the previous job is active (default: true)"));

static bool read_zone(struct api_call *call, struct calendar_record *entry)
{
	AUTO_BUFFER file = BUFFER_INIT(ZONE_FILE_MAX);

	value_copy(call->input, "timezone", entry->zone_name, sizeof(entry->zone_name));
	if (strcmp(entry->zone_name, "UTC") == 0)
		return true;
	bool found = calendar_zone_name_is_valid(entry->zone_name) &&
		     exchange_read_zone(call->x, entry->zone_name, &file) == OK &&
		     timezone_parse(buffer_bytes(&file), (int64_t)(call->x->wall_us / 1000000),
				    &entry->zone) == OK;

	return found || api_fail(call, 400, "timezone",
				 "no time zone `%s` in this scheduler's tzdata; use a name like "
				 "Europe/Berlin",
				 entry->zone_name);
}

static bool read_schedule(struct api_call *call, struct calendar_record *entry)
{
	const json_t *input = call->input;
	char error[CRON_ERROR_MAX];
	struct cron cron;

	value_copy(input, "cron", entry->cron, sizeof(entry->cron));
	if (cron_parse(entry->cron, &cron, error) != OK)
		return api_fail(call, 400, "cron", "%s", error);
	if (value_has(input, "catchup"))
		entry->catchup = (enum catchup)api_choice_index(catchup_names,
								value_string(input, "catchup"));
	entry->no_overlap = json_is_false(json_object_get(input, "overlap"));
	return read_zone(call, entry);
}

static bool check_command(struct api_call *call, struct bytes text)
{
	const struct job_file_options options = {.path = "command", .validate_only = true};
	char error[JOB_FILE_ERROR_MAX], advice[COMMAND_MISTAKE_TEXT_MAX];
	struct job_file file;

	if (job_file_parse(text, &options, &file, error) != OK)
		return true; /* the director reports it, after it has checked the role */
	const bool is_right = command_check_job(&file.submit.spec, advice);

	job_file_fini(&file);
	return is_right || api_fail(call, 400, "command", "%s", advice);
}

static bool format_command(struct api_call *call, struct buffer *text)
{
	const json_t *command = json_object_get(call->input, "command");
	const char **argv = must_calloc(json_array_size(command), sizeof(*argv));

	for (size_t i = 0; i < json_array_size(command); i++)
		argv[i] = json_string_value(json_array_get(command, i));
	enum err err = command_job_format(argv, json_array_size(command), text);

	free(argv);
	if (err == ERR_MALFORMED)
		return api_fail(call, 400, "command", "`command` has a line break; use `file`");
	if (err != OK)
		return api_fail(call, 413, "command", "`command` is larger than %u KiB",
				JOB_TEXT_MAX >> 10);
	return check_command(call, buffer_bytes(text));
}

/* The entry borrows from `text` and `settings`. */
static bool read_job(struct api_call *call, struct buffer *text, struct buffer *settings,
		     struct calendar_record *entry)
{
	const json_t *input = call->input;

	if (value_has(input, "command") + value_has(input, "file") + value_has(input, "service") !=
	    1)
		return api_fail(call, 400, "command",
				"give exactly one of `command`, `file` and `service`");
	if (value_has(input, "command") && !format_command(call, text))
		return false;
	if (value_encode_map(json_object_get(input, "parameters"), settings) != OK)
		return api_fail(call, 413, "parameters", "`parameters` is larger than %u KiB",
				JOB_TEXT_MAX >> 10);
	entry->settings = buffer_bytes(settings);
	if (value_has(input, "file") && !services_read_file(call, entry->settings, text))
		return false;
	entry->text = buffer_bytes(text);
	value_copy(input, "service", entry->service, sizeof(entry->service));
	return !entry->service[0] || services_check_name(call, "service", entry->service);
}

static void put_entry(struct api_call *call)
{
	struct calendar_put_request request = {
		.record = {.zone_name = "UTC", .zone = timezone_utc}};
	AUTO_BUFFER text = BUFFER_INIT(JOB_TEXT_MAX);
	AUTO_BUFFER settings = BUFFER_INIT(JOB_TEXT_MAX);

	memcpy(request.name, call->name, sizeof(request.name));
	if (services_check_name(call, "name", call->name) && read_schedule(call, &request.record) &&
	    read_job(call, &text, &settings, &request.record))
		api_forward(call, calendar_put_request_encode(&request, api_arguments(call)));
}

const struct api_operation api_calendar_put = {
	.id = "putCalendarEntry",
	.summary = "Create or replace a calendar entry",
	.description = "Give one of `command`, `file` and `service`.",
	.handler = put_entry,
	.respond = services_respond_stored,
	.rpc = RPC_CALENDAR_PUT,
	.repeatable = true,
	.body = &put_schema,
	.response = &stored_job_result_schema,
};
