/* `witan jobs`: the job listing. */
#include <stdio.h>

#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"
#include "cli/cmd/listing.h"
#include "core/base/must.h"
#include "sched/api/jobs.h"

#define STATE_NAMES                                                                                \
	"pending, scheduled, queued, executing, stopping, stopped, failing, failed, aborting, "    \
	"aborted, executed, done, cancelling, cancelled"

static int set_states(void *target, const char *value)
{
	struct pages *pages = target;
	struct bytes rest = bytes_str(value);

	do {
		const struct bytes name = bytes_split(rest, ',', &rest);
		enum job_state state = JOB_PENDING;

		while (state < JOB_STATE_COUNT &&
		       !bytes_equal(name, bytes_str(job_state_name(state))))
			state++;
		if (state == JOB_STATE_COUNT)
			return fail(EXIT_USAGE,
				    "--state: unknown state `%.*s`; the states are " STATE_NAMES,
				    (int)name.len, (const char *)name.data);
		pages->query.states |= 1u << state;
	} while (rest.len > 0);
	return EXIT_OK;
}

static int parse_filters(struct command_context *ctx, struct pages *pages)
{
	struct listing_query *query = &pages->query;

	if (option_is_set(ctx->line, "--state") && option_is_set(ctx->line, "--failed"))
		return fail(EXIT_USAGE, "--state and --failed cannot be combined");
	option_copy(ctx->line, "--name", query->name, sizeof(query->name));
	option_copy(ctx->line, "--search", query->search, sizeof(query->search));
	option_copy(ctx->line, "--worker", query->worker, sizeof(query->worker));
	option_copy(ctx->line, "--array", query->array, sizeof(query->array));
	return command_parse_query(ctx, pages);
}

/* The default table. If it cannot show all jobs, the newest alone could hide those that run, so it
 * shows the director's overview instead. */
static int show_default_table(struct command_context *ctx, struct pages *pages)
{
	struct bytes listing;
	int code = pages_read_all(pages, ctx->client, &listing);

	if (code != EXIT_OK)
		return fail(code, "%s", ctx->client->error);
	if (pages->has_more)
		code = client_call_or_fail(ctx->client, RPC_JOBS, pages->arguments, &listing);
	if (code == EXIT_OK)
		code = render_listing(listing, ctx->format, false);
	(void)fflush(stdout);
	if (code == EXIT_OK && pages->has_more)
		fprintf(stderr,
			"witan: only %u jobs are shown: running ones first, then the newest; "
			"--limit 0 shows all\n",
			JOB_LISTING_ROWS_MAX);
	return code;
}

static int run_jobs(struct command_context *ctx)
{
	const struct job_list_request request = {.all = option_is_set(ctx->line, "--all"),
						 .failed_only =
							 option_is_set(ctx->line, "--failed"),
						 .limit = JOB_LISTING_ROWS_MAX};
	struct buffer arguments;
	const bool is_single_table =
		output_format_is_table(ctx->format) && !option_is_set(ctx->line, "--watch");
	struct pages pages = {.method = RPC_JOBS,
			      .max_rows = is_single_table ? JOB_LISTING_ROWS_MAX : 0};
	int code = parse_filters(ctx, &pages);

	if (code != EXIT_OK)
		return code;
	buffer_init(&arguments, 64);
	enum err err = job_list_request_encode(&request, &arguments);
	must(err == OK);
	pages.arguments = buffer_bytes(&arguments);
	if (is_single_table && !request.failed_only && !option_is_set(ctx->line, "--limit") &&
	    !listing_query_has_filter(&pages.query))
		code = show_default_table(ctx, &pages);
	else
		code = command_show_pages(ctx, &pages, 0);
	buffer_fini(&arguments);
	return code;
}

static const struct command_option options[] = {
	{.name = "--all", .alias = "-a", .help = "Include jobs that have ended"},
	{.name = "--failed", .help = "List only jobs that have failed"},
	{.name = "--state",
	 .value = "STATES",
	 .help = "List only jobs in these states, separated by commas",
	 .set = set_states},
	{.name = "--name",
	 .value = "NAME",
	 .help = "List only jobs with exactly this name",
	 .max_len = NAME_MAX_LEN},
	{.name = "--search",
	 .value = "TEXT",
	 .help = "List only jobs whose name or id contains this text",
	 .max_len = NAME_MAX_LEN},
	{.name = "--worker",
	 .value = "NODE",
	 .help = "List only jobs and array elements whose latest attempt is on this worker",
	 .max_len = NAME_MAX_LEN,
	 .kind = VALUE_WORKER},
	{.name = "--array",
	 .value = "ID",
	 .help = "List the elements of this array that have started",
	 .max_len = JOB_REF_LEN,
	 .kind = VALUE_JOB},
	{0},
};

const struct command jobs_command = {
	.name = "jobs",
	.summary = "List waiting and running jobs",
	.description = "The newest submission comes first. A table stops at 1000 jobs unless "
		       "--limit is given; the other formats list all.\n"
		       "The states are " STATE_NAMES ".",
	.options = {options, history_filter_options, watch_options, output_options},
	.examples = {"witan jobs", "witan jobs --failed -o name",
		     "witan jobs --all --name backup --since 2d"},
	.run = run_jobs,
};
