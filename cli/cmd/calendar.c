/* `witan calendar`: jobs that the director submits on a cron schedule. */
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "cli/base/files.h"
#include "cli/client/arguments.h"
#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"
#include "cli/doctor/account_warnings.h"
#include "cli/format/render.h"
#include "cli/job/files/file_options.h"
#include "cli/job/submit/idempotency_key.h"
#include "cli/job/submit/level_check.h"
#include "cli/job/submit/source.h"
#include "cli/job/submit/submission.h"
#include "cli/view/calendar_views.h"
#include "core/base/must.h"
#include "core/base/suggest.h"
#include "sched/shared/api/calendar.h"
#include "sched/shared/api/record_columns.h"
#include "sched/shared/api/services.h"
#include "sched/shared/job/spec/spec.h"

#define ZONEINFO_DIR   "/usr/share/zoneinfo"
#define ZONE_NAMES_MAX 512u

/* --- time zones --- */

/* Suggest a similar name from tzdata's list of zones. */
static int fail_unknown_zone(const char *name)
{
	static char names[ZONE_NAMES_MAX][64];
	const char *candidates[ZONE_NAMES_MAX + 1], *suggestion;
	FILE *list = fopen(ZONEINFO_DIR "/zone1970.tab", "re");
	char line[512];
	uint32_t count = 0;

	if (!list)
		return fail(EXIT_USAGE,
			    "no time zone `%s` in " ZONEINFO_DIR ": is tzdata installed?", name);
	while (count < ZONE_NAMES_MAX && fgets(line, sizeof(line), list))
		if (line[0] != '#' && sscanf(line, "%*s %*s %63s", names[count]) == 1) {
			candidates[count] = names[count];
			count++;
		}
	(void)fclose(list);
	candidates[count] = NULL;
	suggestion = suggest_closest(name, candidates);
	if (suggestion)
		return fail(EXIT_USAGE, "no time zone `%s`: did you mean `%s`?", name, suggestion);
	return fail(EXIT_USAGE, "no time zone `%s`: use a name like Europe/Berlin", name);
}

static int load_zone(const char *name, struct calendar_record *entry)
{
	char path[sizeof(ZONEINFO_DIR) + NAME_MAX_LEN + 2];
	AUTO_BUFFER file = BUFFER_INIT(1u << 16);

	if (!name || !strcmp(name, "UTC")) {
		memcpy(entry->zone_name, "UTC", sizeof("UTC"));
		entry->zone = timezone_utc;
		return EXIT_OK;
	}
	if (!calendar_zone_name_is_valid(name))
		return fail_unknown_zone(name);
	snprintf(path, sizeof(path), ZONEINFO_DIR "/%s", name);
	enum err err = file_read(path, &file);
	if (err == OK)
		err = timezone_parse(buffer_bytes(&file), (int64_t)time(NULL), &entry->zone);
	if (err != OK)
		return fail_unknown_zone(name);
	memcpy(entry->zone_name, name, strlen(name) + 1);
	return EXIT_OK;
}

/* --- put --- */

static int read_source(const struct command_line *line, struct job_source *source)
{
	const char *argument = line->arguments[1];

	source->command = line->job_argv;
	source->command_len = (int)line->job_argc;
	source->parameter_count = option_values(line, "--set", source->parameters);
	if (argument && !source_from_argument(source, argument))
		source->file = argument;
	if (source->command && (argument || source->parameter_count))
		return fail(EXIT_USAGE,
			    "a command cannot be combined with a job file, a service or --set");
	if (!argument && source->command_len == 0)
		return fail(EXIT_USAGE, "missing job: give -- COMMAND, a job file or service:NAME");
	return source->service ? command_check_name(source->service) : EXIT_OK;
}

static int read_schedule(const struct command_line *line, struct calendar_record *entry)
{
	char error[CRON_ERROR_MAX];
	struct cron cron;

	entry->catchup = (enum catchup)option_choice(line, "--catchup");
	entry->no_overlap = option_is_set(line, "--no-overlap");
	option_copy(line, "--cron", entry->cron, sizeof(entry->cron));
	if (cron_parse(entry->cron, &cron, error) != OK)
		return fail(EXIT_USAGE, "--cron: %s", error);
	return load_zone(option_value(line, "--timezone"), entry);
}

/* The entry borrows from `text` and `parameters`. */
static int read_job(struct command_context *ctx, struct buffer *text, struct buffer *parameters,
		    struct calendar_record *entry)
{
	struct job_source source = {0};
	int code = read_source(ctx->line, &source);

	if (code != EXIT_OK)
		return code;
	if (string_array_encode(source.parameters, source.parameter_count, parameters) != OK)
		return fail(EXIT_USAGE, "the --set values exceed %u KiB", JOB_TEXT_MAX >> 10);
	if (source.service)
		snprintf(entry->service, sizeof(entry->service), "%s", source.service);
	else
		code = source_read_text(&source, text);
	if (source.file && code == EXIT_OK)
		code = file_options_store_uploads(ctx->line, ctx->client, source.file, text);
	entry->text = buffer_bytes(text);
	entry->settings = buffer_bytes(parameters);
	return code;
}

static int run_put(struct command_context *ctx)
{
	const char *name = ctx->line->arguments[0];
	AUTO_BUFFER text = BUFFER_INIT(JOB_TEXT_MAX);
	AUTO_BUFFER parameters = BUFFER_INIT(JOB_TEXT_MAX);
	AUTO_BUFFER arguments = BUFFER_INIT(FRAME_MAX);
	struct calendar_put_request request = {0};
	int code = command_check_name(name);

	snprintf(request.name, sizeof(request.name), "%s", name);
	if (code == EXIT_OK)
		code = read_schedule(ctx->line, &request.record);
	if (code == EXIT_OK)
		code = read_job(ctx, &text, &parameters, &request.record);
	if (code == EXIT_OK && calendar_put_request_encode(&request, &arguments) != OK)
		code = fail(EXIT_USAGE, "the job file is not valid text, or is too long");
	if (code == EXIT_OK)
		code = level_check_call_or_fail(ctx->client, RPC_CALENDAR_PUT,
						buffer_bytes(&arguments), request.record.text,
						NULL);
	return code;
}

/* --- other subcommands --- */

/* Call `method` for the entry that the first argument names. */
static int call_entry(struct command_context *ctx, enum rpc_method method, bool paused,
		      struct bytes *body)
{
	const char *name = ctx->line->arguments[0];
	struct calendar_request request = {.paused = paused};
	int code = command_check_name(name);

	if (code != EXIT_OK)
		return code;
	snprintf(request.name, sizeof(request.name), "%s", name);
	const struct bytes arguments = ARGUMENTS(calendar_request_encode, &request);
	return client_call_or_fail(ctx->client, method, arguments, body);
}

static int run_show(struct command_context *ctx)
{
	AUTO_TABLE table = {0};
	struct bytes body;
	int code = call_entry(ctx, RPC_CALENDAR, false, &body);

	if (code != EXIT_OK)
		return code;
	if (table_decode(body, &table) != OK)
		return fail_bad_response();
	if (command_screen(ctx)) {
		view_calendar_entry(&ctx->screen, &table);
		return EXIT_OK;
	}
	const struct bytes file = table_get(&table, 0, calendar_columns[CALENDAR_FILE].name).text;
	const bool prints_file = output_format_is_table(ctx->format) && file.len > 0;

	/* The file is the last column. Print it after the others, as it was written. */
	table.data_column_count += prints_file;
	render_table(&table, ctx->format, true);
	if (prints_file) {
		putchar('\n');
		render_text(file);
	}
	return code;
}

static int run_now(struct command_context *ctx)
{
	const bool is_json = ctx->format == FORMAT_JSON || ctx->format == FORMAT_JSONL;
	struct submission submission = {.method = RPC_CALENDAR_RUN,
					.has_explicit_key = option_is_set(ctx->line, "--key")};
	struct service_submit_request request = {0};
	struct id job;
	int code = command_check_name(ctx->line->arguments[0]);

	if (code == EXIT_OK)
		code = command_connect(ctx);
	if (code != EXIT_OK)
		return code;
	option_copy(ctx->line, "--key", submission.key, sizeof(submission.key));
	if (!submission.key[0])
		idempotency_key_random(submission.key);
	memcpy(request.key, submission.key, sizeof(request.key));
	snprintf(request.name, sizeof(request.name), "%s", ctx->line->arguments[0]);
	buffer_init(&submission.request, FRAME_MAX);
	must_ok(service_submit_request_encode(&request, &submission.request));
	code = submission_send(&submission, ctx->client, &job);
	submission_fini(&submission);
	if (code == EXIT_OK)
		render_job_id(job, is_json);
	return code;
}

static int run_pause(struct command_context *ctx)
{
	return call_entry(ctx, RPC_CALENDAR_PAUSE, true, NULL);
}

static int run_resume(struct command_context *ctx)
{
	return call_entry(ctx, RPC_CALENDAR_PAUSE, false, NULL);
}

static int run_remove(struct command_context *ctx)
{
	return call_entry(ctx, RPC_CALENDAR_REMOVE, false, NULL);
}

static int run_list(struct command_context *ctx)
{
	const int code = command_show_listing(ctx, RPC_CALENDARS, RPC_NO_ARGUMENTS);

	if (code != EXIT_OK || !output_format_is_table(ctx->format))
		return code;
	(void)fflush(stdout);
	if (account_warnings_apply(ctx->client))
		(void)account_warnings_for_calendar(ctx->client, NULL);
	return code;
}

static const struct command_option put_options[] = {
	{.name = "--cron",
	 .value = "SCHEDULE",
	 .help = "Five fields as in crontab(5), six with leading seconds, or a shorthand such as "
		 "@daily",
	 .required = true,
	 .max_len = CRON_TEXT_MAX - 1},
	{.name = "--timezone",
	 .value = "ZONE",
	 .help = "Time zone of the schedule, such as Europe/Berlin (default: UTC)"},
	{.name = "--catchup",
	 .value = "POLICY",
	 .help = "Which runs to make up after a period without a director (default: last)",
	 .choices = catchup_names},
	{.name = "--no-overlap",
	 .help = "Do not start a run while the previous one is still running"},
	{.name = "--set",
	 .value = "NAME=VALUE",
	 .help = "Set a parameter of the job file or service",
	 .max_count = SOURCE_PARAMETERS_MAX},
	REREAD_OPTION,
	{0},
};

static const struct command_option run_options[] = {
	{.name = "--key",
	 .value = "KEY",
	 .help = "Idempotency key: repeating the command with it starts no second job",
	 .max_len = JOB_KEY_MAX},
	{0},
};

#define ENTRY_ARGUMENT                                                                             \
	{                                                                                          \
		.name = "NAME", .help = "Name of the calendar entry", .kind = VALUE_CALENDAR       \
	}

static const struct command subcommands[] = {
	{
		.name = "put",
		.summary = "Create or replace a calendar entry",
		.description = "Each run gets its scheduled time in $WITAN_SCHEDULED. Replacing a "
			       "paused entry leaves it paused.",
		.arguments =
			{ENTRY_ARGUMENT,
			 {.name = "JOB",
			  .help = "Instead of a command: a job file, - for stdin, or service:NAME",
			  .kind = VALUE_FILE,
			  .optional = true}},
		.options = {put_options},
		.examples =
			{"witan calendar put nightly --cron '30 2 * * *' -- df -h",
			 "witan calendar put clock --cron @daily --timezone Europe/Berlin -- date"},
		.takes_job_command = true,
		.run = run_put,
	},
	{
		.name = "list",
		.summary = "List the entries and their next runs (the default)",
		.options = {output_options},
		.examples = {"witan calendar list"},
		.run = run_list,
	},
	{
		.name = "show",
		.summary = "Show an entry and its job file",
		.arguments = {ENTRY_ARGUMENT},
		.options = {output_options},
		.examples = {"witan calendar show nightly"},
		.run = run_show,
	},
	{
		.name = "run",
		.summary = "Submit an entry's job now, and print its id",
		.description =
			"The job belongs to the entry's owner. The schedule does not change, "
			"and the entry may be paused.",
		.arguments = {ENTRY_ARGUMENT},
		.options = {run_options, json_output_options},
		.examples = {"witan calendar run nightly"},
		.run = run_now,
	},
	{
		.name = "pause",
		.summary = "Stop starting jobs for an entry",
		.arguments = {ENTRY_ARGUMENT},
		.examples = {"witan calendar pause nightly"},
		.run = run_pause,
	},
	{
		.name = "resume",
		.summary = "Resume a paused entry",
		.arguments = {ENTRY_ARGUMENT},
		.examples = {"witan calendar resume nightly"},
		.run = run_resume,
	},
	{
		.name = "remove",
		.summary = "Remove an entry",
		.arguments = {ENTRY_ARGUMENT},
		.examples = {"witan calendar remove nightly"},
		.run = run_remove,
	},
	{0},
};

const struct command calendar_command = {
	.name = "calendar",
	.summary = "Manage jobs that run on a cron schedule",
	.options = {output_options},
	.examples = {"witan calendar list"},
	.subcommands = subcommands,
	.run = run_list,
};
