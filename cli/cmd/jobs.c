/* `witan jobs`: the job listing. */
#include <pwd.h>
#include <stdio.h>

#include "cli/client/watch.h"
#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "sched/api/jobs.h"

static int set_user(void *target, const char *value)
{
	struct row_filter *filter = target;

	filter->column = "UID";
	if (text_to_u64(value, &filter->number) == OK)
		return EXIT_OK;
	const struct passwd *user = getpwnam(value);
	if (!user)
		return fail(EXIT_USAGE, "--user: this machine has no user `%s`; give a uid", value);
	filter->number = user->pw_uid;
	return EXIT_OK;
}

static int show_once(struct command_context *ctx, struct bytes arguments, struct row_filter filter)
{
	struct table table;
	struct bytes body;
	int code = client_call_or_fail(ctx->client, RPC_JOBS, arguments, &body);

	if (code != EXIT_OK)
		return code;
	if (table_decode(body, &table) != OK)
		return fail_bad_response();
	const bool truncated = table.row_count >= JOB_LISTING_ROWS_MAX;
	table_filter(&table, filter);
	render_table(&table, ctx->format, false);
	if (truncated)
		fprintf(stderr, "witan: only %u jobs are %s: running ones first, then the newest\n",
			JOB_LISTING_ROWS_MAX, filter.column ? "searched" : "shown");
	table_fini(&table);
	return EXIT_OK;
}

static int run_jobs(struct command_context *ctx)
{
	const struct job_list_request request = {.all = option_is_set(ctx->line, "--all"),
						 .failed_only =
							 option_is_set(ctx->line, "--failed"),
						 .limit = JOB_LISTING_ROWS_MAX};
	struct buffer arguments;
	struct row_filter filter = {0};
	int code = options_apply(ctx->line, &filter);

	if (code != EXIT_OK)
		return code;
	buffer_init(&arguments, 64);
	enum err err = job_list_request_encode(&request, &arguments);
	must(err == OK);
	if (option_is_set(ctx->line, "--watch"))
		code = watch_listing(ctx->client, RPC_JOBS, buffer_bytes(&arguments), filter,
				     ctx->format);
	else
		code = show_once(ctx, buffer_bytes(&arguments), filter);
	buffer_fini(&arguments);
	return code;
}

static const struct command_option options[] = {
	{.name = "--all", .alias = "-a", .help = "Include jobs that have ended"},
	{.name = "--failed", .help = "List only jobs that have failed"},
	{.name = "--user",
	 .value = "USER",
	 .help = "List only jobs submitted by this user name or uid",
	 .set = set_user},
	{0},
};

const struct command jobs_command = {
	.name = "jobs",
	.summary = "List waiting and running jobs",
	.description = "At most 1000 jobs are shown: running ones first, then the newest.",
	.options = {options, watch_options, output_options},
	.examples = {"witan jobs", "witan jobs --failed -o name"},
	.run = run_jobs,
};
