/* `witan logs`: print or follow a job's output. */
#include <stdio.h>
#include <stdlib.h>

#include "cli/client/arguments.h"
#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"
#include "cli/job/follow/array_follow.h"
#include "cli/job/follow/follow.h"
#include "cli/job/follow/unprinted_output.h"
#include "cli/job/submit/parse_time.h"
#include "cli/job/sweep/failed_elements.h"
#include "core/base/bytes_ops.h"
#include "core/base/text.h"
#include "core/os/clock.h"

/* Accepts an absolute time, the name of a day, or a duration before the start of the current second. */
static int set_since(void *target, const char *value)
{
	struct follow_options *follow = target;
	const uint64_t now_us = clock_wall_us() / SECOND_US * SECOND_US;
	uint64_t ago_us;

	if (text_to_time(value, &follow->since_us) == OK ||
	    parse_day_name(value, now_us, DAY_LOCAL, &follow->since_us))
		return EXIT_OK;
	if (text_to_duration(value, &ago_us) != OK)
		return fail(EXIT_USAGE,
			    "--since takes a time like 2026-11-21T23:55:06Z, or 10m, not `%s`",
			    value);
	follow->since_us = ago_us < now_us ? now_us - ago_us : 1;
	return EXIT_OK;
}

static int set_tail(void *target, const char *value)
{
	struct follow_options *follow = target;

	follow->tail = true;
	if (text_to_u64(value, &follow->tail_lines) != OK)
		return fail(EXIT_USAGE, "--tail takes a number of lines, not `%s`", value);
	return EXIT_OK;
}

static int set_attempt(void *target, const char *value)
{
	struct follow_options *follow = target;

	if (text_to_u32(value, &follow->attempt) != OK || follow->attempt == 0)
		return fail(EXIT_USAGE, "--attempt takes a positive number, not `%s`", value);
	return EXIT_OK;
}

static int read_options(const struct command_line *line, struct follow_options *follow)
{
	const bool wants_stdout = option_is_set(line, "--stdout");
	const bool wants_stderr = option_is_set(line, "--stderr");
	const char *step = option_value(line, "--step");

	follow->step = step ? step : "";
	follow->until_end = option_is_set(line, "--follow");
	follow->quiet = !follow->until_end; /* status messages matter only while waiting */
	follow->label_ranks = option_is_set(line, "--label");
	follow->timestamps = option_is_set(line, "--timestamps");
	follow->skip_stream[STREAM_OUT] = wants_stderr && !wants_stdout;
	follow->skip_stream[STREAM_ERR] = wants_stdout && !wants_stderr;
	int code = options_apply(line, follow);
	if (code == EXIT_OK && follow->tail && follow->since_us > 0)
		return fail(EXIT_USAGE, "--tail and --since cannot be combined");
	if (code == EXIT_OK && follow->until_end && option_is_set(line, "--failed"))
		return fail(EXIT_USAGE, "--failed prints the elements that have failed so far, and "
					"takes no --follow; run `witan job wait ID` first");
	return code;
}

/* Expand an id prefix or ID.INDEX to the full id. */
static int resolve_job(struct client *c, const char *prefix, struct id *out, bool *is_array)
{
	struct job_wait_request request = {.cursor = JOB_CURSOR_NOW};
	struct job_status status;
	struct bytes body;

	snprintf(request.prefix, sizeof(request.prefix), "%s", prefix);
	const struct bytes arguments = ARGUMENTS(job_wait_request_encode, &request);
	int code = client_call_or_fail(c, RPC_JOB_WAIT, arguments, &body);
	if (code != EXIT_OK)
		return code;
	if (job_status_decode(body, &status) != OK)
		return fail_bad_response();
	*is_array = status.is_array;
	*out = status.job;
	return EXIT_OK;
}

/* `selected` is NULL for all. */
static int print_elements(struct client *c, const struct follow_options *follow,
			  const struct job_array *selected, bool only_failed)
{
	struct array_logs logs;
	const int code = follow_array_logs(c, follow, selected, &logs);

	if (code != EXIT_OK)
		return code == EXIT_USAGE || code == EXIT_INTERRUPTED ? code
								      : fail(code, "%s", c->error);
	if (logs.next_index > 0)
		return fail(EXIT_ERROR, "stopped after %u indexes; continue with --indexes %u-%u",
			    ARRAY_LOGS_MAX, logs.next_index,
			    only_failed ? selected->last : logs.next_index + ARRAY_LOGS_MAX - 1);
	if (logs.unreachable > 0)
		array_report_unreachable(follow->job, logs.unreachable);
	if (logs.lost == 0)
		return logs.unreachable > 0 ? EXIT_ERROR : EXIT_OK;
	fail(EXIT_ERROR, "the output of %u elements is no longer available in full", logs.lost);
	unprinted_output_mention(follow->job);
	return EXIT_ERROR;
}

/* Append those of the indexes that `selected` has, as job_array_parse_list() reads them. */
static void list_indexes(const struct failed_elements *failed, const struct job_array *selected,
			 struct buffer *list)
{
	char item[16];

	for (uint32_t i = 0; i < failed->count && i < ARRAY_RUNS_MAX; i++) {
		if (selected && !job_array_contains(selected, failed->indexes[i]))
			continue;
		snprintf(item, sizeof(item), "%s%u", list->len > 0 ? "," : "", failed->indexes[i]);
		buffer_must_append(list, bytes_str(item));
	}
}

static int print_failed(struct client *c, const struct follow_options *follow,
			const struct job_array *selected)
{
	AUTO_BUFFER list = BUFFER_INIT(FRAME_MAX);
	AUTO_BUFFER storage = {0};
	struct job_array indexes = {0};
	struct failed_elements failed;
	int code = failed_elements_fetch(c, follow->job, &failed);

	if (code != EXIT_OK)
		return fail(code, "%s", c->error);
	list_indexes(&failed, selected, &list);
	free(failed.indexes);
	if (list.len > 0 && job_array_parse_list(buffer_bytes(&list), &storage, &indexes))
		return fail_bad_response();
	if (list.len > 0)
		code = print_elements(c, follow, &indexes, true);
	if (code == EXIT_OK && failed.total > failed.count)
		return fail(EXIT_ERROR, "%u failed elements have left the history",
			    failed.total - failed.count);
	if (list.len == 0 && !selected && failed.cancelled > 0) {
		print_notice("no element has failed; %u %s cancelled", failed.cancelled,
			     failed.cancelled == 1 ? "was" : "were");
		return EXIT_OK;
	}
	if (list.len == 0) {
		print_notice("no %selement has failed", selected ? "such " : "");
		return EXIT_OK;
	}
	return code;
}

static int print_array(struct command_context *ctx, const struct follow_options *follow)
{
	const char *indexes = option_value(ctx->line, "--indexes");
	struct job_array selected = {0};
	AUTO_BUFFER storage = {0};
	const char *expected =
		indexes ? job_array_parse_list(bytes_str(indexes), &storage, &selected) : NULL;

	if (expected)
		return fail(EXIT_USAGE, "--indexes takes %s, not `%.100s`", expected, indexes);
	if (option_is_set(ctx->line, "--failed"))
		return print_failed(ctx->client, follow, indexes ? &selected : NULL);
	return print_elements(ctx->client, follow, indexes ? &selected : NULL, false);
}

static int run_logs(struct command_context *ctx)
{
	struct follow_options follow = {0};
	struct follow_result result;
	bool is_array = false;

	if (ctx->format != FORMAT_TABLE)
		return fail(EXIT_USAGE, "`witan logs` prints raw output and does not take -o");
	int code = read_options(ctx->line, &follow);
	if (code == EXIT_OK)
		code = resolve_job(ctx->client, ctx->line->arguments[0], &follow.job, &is_array);
	if (code != EXIT_OK)
		return code;
	if (is_array)
		return print_array(ctx, &follow);
	if (option_is_set(ctx->line, "--failed"))
		return fail(EXIT_USAGE,
			    "--failed selects elements of an array, and this is a single job; "
			    "leave it out");
	if (option_is_set(ctx->line, "--indexes"))
		return fail(EXIT_USAGE, "--indexes requires an array");
	code = follow_job(ctx->client, &follow, &result);
	if (client_is_retryable(code) || code == EXIT_ERROR || code == EXIT_DENIED)
		return fail(code, "%s", ctx->client->error);
	return code == EXIT_OK && follow_has_gap(&result) ? EXIT_ERROR : code;
}

static const struct command_option options[] = {
	{.name = "--follow", .alias = "-f", .help = "Keep printing until the job ends"},
	{.name = "--step", .value = "STEP", .help = "Print only this step, by name or number"},
	{.name = "--attempt",
	 .value = "N",
	 .help = "Print an earlier attempt, if its worker still has the output",
	 .set = set_attempt},
	{.name = "--indexes",
	 .value = "INDEXES",
	 .help = "Print only these elements of an array, such as 1-100 or 1,3,7-9"},
	{.name = "--failed", .help = "Print only the failed elements of an array"},
	{.name = "--stdout", .help = "Print only stdout"},
	{.name = "--stderr", .help = "Print only stderr"},
	LABEL_OPTION,
	{.name = "--timestamps", .help = "Prefix each line with the time it was written"},
	{.name = "--tail",
	 .value = "N",
	 .help = "Start with the last N lines of the job, or of each element or task",
	 .set = set_tail},
	{.name = "--since",
	 .value = "TIME",
	 .help = "Start at a time (2026-12-24T17:00:00Z, today or yesterday) or a duration ago "
		 "(10m); not with --tail",
	 .set = set_since},
	{0},
};

const struct command logs_command = {
	.name = "logs",
	.summary = "Print a job's output",
	.description = "Prints stdout and stderr in the order they were written. The output is "
		       "stored on the worker; if that is gone, only the last 4 KiB of each stream "
		       "remain. Exits with 1 if some output is unavailable. For an array, it "
		       "prints one element after another, and starts each line with the index.",
	.arguments = {{.name = "ID", .help = JOB_ID_HELP, .kind = VALUE_JOB}},
	.options = {options, unused_output_options},
	.examples = {"witan logs 3ce67dc0", "witan logs --tail 20 -f 3ce67dc0",
		     "witan logs --failed --stderr 3ce67dc0"},
	.run = run_logs,
};
