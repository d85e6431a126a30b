/* `witan window`: maintenance windows. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "cli/client/arguments.h"
#include "cli/cmd/commands.h"
#include "cli/cmd/listing.h"
#include "cli/job/submit/parse_time.h"
#include "core/base/minmax.h"
#include "core/base/text.h"
#include "core/os/clock.h"
#include "sched/shared/api/column_reader.h"
#include "sched/shared/api/windows.h"
#include "sched/shared/job/spec/spec.h"

/* --- Listings --- */

static int run_list(struct command_context *ctx)
{
	return command_show_pages(ctx, &(struct pages){.method = RPC_WINDOWS}, 0);
}

static int run_jobs(struct command_context *ctx)
{
	struct window_name request;

	snprintf(request.name, sizeof(request.name), "%s", ctx->line->arguments[0]);
	struct pages pages = {.method = RPC_WINDOW_JOBS,
			      .arguments = ARGUMENTS(window_name_encode, &request)};

	return command_show_pages(ctx, &pages, 0);
}

/* --- Changes --- */

static int parse_time(const char *option, const char *value, uint64_t after_us, uint64_t *out_us)
{
	if (parse_start_time(value, after_us, out_us) != OK)
		return fail(EXIT_USAGE, "%s takes " START_TIME_FORMATS ", not `%s`", option, value);
	*out_us = max_u64(*out_us / SECOND_US * SECOND_US, 1); /* 0 would mean now */
	return EXIT_OK;
}

static int set_from(void *target, const char *value)
{
	struct window_request *request = target;

	request->fields |= WINDOW_FIELD_START;
	request->start_us = 0;
	return strcmp(value, "now") == 0
		       ? EXIT_OK
		       : parse_time("--from", value, clock_wall_us(), &request->start_us);
}

/* A time of day is the first one after the start, but +2h counts from now. */
static int read_until(const char *value, struct window_request *request)
{
	const bool follows_start = request->start_us != 0 && value[0] != '+';

	request->fields |= WINDOW_FIELD_END;
	return parse_time("--until", value, follows_start ? request->start_us : clock_wall_us(),
			  &request->end_us);
}

static int set_length(void *target, const char *value)
{
	struct window_request *request = target;

	request->fields |= WINDOW_FIELD_LENGTH;
	if (text_to_duration(value, &request->length_us) != OK)
		return fail(EXIT_USAGE, "--for takes a duration like 4h, not `%s`", value);
	return EXIT_OK;
}

static int set_reason(void *target, const char *value)
{
	struct window_request *request = target;

	request->fields |= WINDOW_FIELD_REASON;
	snprintf(request->reason, sizeof(request->reason), "%s", value);
	return EXIT_OK;
}

static int read_workers(const struct command_line *line, struct window_request *request,
			struct buffer *names)
{
	const uint32_t count = line->argument_count - 1;

	if (count > 0 && option_is_set(line, "--all"))
		return fail(EXIT_USAGE, "give either the names of workers, or --all");
	if (count > 0 || option_is_set(line, "--all"))
		request->fields |= WINDOW_FIELD_WORKERS;
	if (string_array_encode(line->arguments + 1, count, names) != OK)
		return fail(EXIT_USAGE, "there are too many workers; use --all");
	request->workers = buffer_bytes(names);
	return EXIT_OK;
}

static int check_new_window(const struct window_request *request)
{
	if (!(request->fields & WINDOW_FIELD_START))
		return fail(EXIT_USAGE, "give the window's start with --from");
	if (!(request->fields & (WINDOW_FIELD_END | WINDOW_FIELD_LENGTH)))
		return fail(EXIT_USAGE, "give the window's end with --until or --for");
	if (!(request->fields & WINDOW_FIELD_WORKERS))
		return fail(EXIT_USAGE, "give either the names of workers, or --all");
	return command_check_name(request->name);
}

/* The change has been made, so a failure to read it back is only a warning. */
static void report_window(struct command_context *ctx, const char *name)
{
	AUTO_TABLE table = {0};
	struct bytes body;

	if (pages_read_all(&(struct pages){.method = RPC_WINDOWS}, ctx->client, &body) != EXIT_OK ||
	    table_decode(body, &table) != OK) {
		print_warning("the change is made, but cannot be shown: see `witan window`");
		return;
	}
	const uint32_t row = table_find_row(&table, window_columns[WINDOW_NAME].name, name);

	if (row == table.row_count)
		return; /* it is over */
	const uint64_t job_count = column_read(&table, row, &window_columns[WINDOW_JOBS]).number;

	printf("%s: from %s until %s\n", name,
	       text_time(column_read(&table, row, &window_columns[WINDOW_START]).number).s,
	       text_time(column_read(&table, row, &window_columns[WINDOW_END]).number).s);
	(void)fflush(stdout);
	if (job_count > 0)
		print_warning("%" PRIu64 " job%s may run into it: see `witan window jobs %s`",
			      job_count, job_count == 1 ? "" : "s", name);
}

static int run_change(struct command_context *ctx)
{
	struct window_request request = {.action = (enum window_action)ctx->line->command->action};
	AUTO_BUFFER names = BUFFER_INIT(WINDOW_WORKERS_SIZE_MAX);
	int code = options_apply(ctx->line, &request);

	snprintf(request.name, sizeof(request.name), "%s", ctx->line->arguments[0]);
	if (code == EXIT_OK && option_is_set(ctx->line, "--until"))
		code = read_until(option_value(ctx->line, "--until"), &request);
	if (code == EXIT_OK)
		code = read_workers(ctx->line, &request, &names);
	if (code == EXIT_OK && request.action == WINDOW_ACTION_ADD)
		code = check_new_window(&request);
	if (code == EXIT_OK)
		code = client_call_or_fail(ctx->client, RPC_WINDOW_CHANGE,
					   ARGUMENTS(window_request_encode, &request), NULL);
	if (code == EXIT_OK)
		report_window(ctx, request.name);
	return code;
}

static int run_cancel(struct command_context *ctx)
{
	struct window_request request = {.action = WINDOW_ACTION_CANCEL};

	snprintf(request.name, sizeof(request.name), "%s", ctx->line->arguments[0]);
	return client_call_or_fail(ctx->client, RPC_WINDOW_CHANGE,
				   ARGUMENTS(window_request_encode, &request), NULL);
}

static const struct command_option change_options[] = {
	{.name = "--from",
	 .value = "TIME",
	 .help = "Begin at this time, such as now, 14:30, 2026-12-24T18:00 or +2d",
	 .set = set_from},
	{.name = "--until", .value = "TIME", .help = "End at this time"},
	{.name = "--for",
	 .value = "DURATION",
	 .help = "End this long after the start",
	 .set = set_length},
	{.name = "--all", .help = "Select all workers, including those that join later"},
	{.name = "--reason",
	 .value = "TEXT",
	 .help = "Show this in `witan window list`",
	 .max_len = WINDOW_REASON_MAX,
	 .set = set_reason},
	{0},
};

#define NAME_ARGUMENT                                                                              \
	{                                                                                          \
		.name = "NAME", .help = "Name of the window", .max_len = NAME_MAX_LEN              \
	}
#define WORKERS_ARGUMENT                                                                           \
	{                                                                                          \
		.name = "WORKER", .help = "Name of a worker", .kind = VALUE_WORKER,                \
		.max_len = NAME_MAX_LEN, .max_count = WINDOW_WORKERS_MAX, .optional = true         \
	}

static const struct command subcommands[] = {
	{
		.name = "add",
		.summary = "Announce a window",
		.arguments = {NAME_ARGUMENT, WORKERS_ARGUMENT},
		.options = {change_options},
		.examples = {"witan window add power --all --from 2027-03-06T08:00 --for 6h",
			     "witan window add disks w1 w2 --from now --until 18:00"},
		.run = run_change,
		.action = WINDOW_ACTION_ADD,
	},
	{
		.name = "set",
		.summary = "Change a window",
		.description =
			"What is left out stays as it is. --from by itself moves the whole window.",
		.arguments = {NAME_ARGUMENT, WORKERS_ARGUMENT},
		.options = {change_options},
		.examples = {"witan window set power --until +2h"},
		.run = run_change,
		.action = WINDOW_ACTION_SET,
	},
	{
		.name = "list",
		.summary = "List the windows (the default)",
		.options = {output_options},
		.examples = {"witan window list"},
		.run = run_list,
	},
	{
		.name = "jobs",
		.summary = "List the jobs that may still run when a window begins, or that run "
			   "during it",
		.arguments = {NAME_ARGUMENT},
		.options = {output_options},
		.examples = {"witan window jobs power"},
		.run = run_jobs,
	},
	{
		.name = "cancel",
		.summary = "Cancel a window, or end it early",
		.arguments = {NAME_ARGUMENT},
		.examples = {"witan window cancel power"},
		.run = run_cancel,
	},
	{0},
};

const struct command window_command = {
	.name = "window",
	.alias = "windows",
	.summary = "Keep workers free for maintenance at a given time",
	.description =
		"A job starts on a window's workers only if it is planned to end before the "
		"window. Preemptible jobs run until it begins, and no other job is stopped. The "
		"window ends by itself.",
	.options = {output_options},
	.examples = {"witan window list"},
	.subcommands = subcommands,
	.run = run_list,
};
