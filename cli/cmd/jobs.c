/* `witan jobs`: the job listing. */
#include <stdio.h>
#include <string.h>

#include "cli/client/arguments.h"
#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"
#include "cli/cmd/job_filter.h"
#include "cli/cmd/jobs_by_id.h"
#include "cli/cmd/listing.h"
#include "cli/view/job_list_view.h"
#include "sched/shared/api/job_columns.h"
#include "sched/shared/api/jobs.h"

/* Move the jobs that `overview` lists to the front, in its order. */
static void order_like(struct table *jobs, const struct table *overview)
{
	const struct column *id_column = &job_columns[JOB_COLUMN_ID];
	struct listing_cell moved[LISTING_COLUMNS_MAX];
	const size_t width = jobs->column_count, row_size = width * sizeof(*moved);
	uint32_t placed = 0;

	for (uint32_t i = 0; i < overview->row_count; i++) {
		const struct bytes id = column_read(overview, i, id_column).text;
		uint32_t row = placed;

		while (row < jobs->row_count &&
		       !bytes_equal(column_read(jobs, row, id_column).text, id))
			row++;
		if (row == jobs->row_count)
			continue;
		struct listing_cell *front = &jobs->cells[placed * width];

		memcpy(moved, &jobs->cells[row * width], row_size);
		memmove(front + width, front, (row - placed) * row_size);
		memcpy(front, moved, row_size);
		placed++;
	}
}

static int render_ordered(struct command_context *ctx, struct bytes listing, struct bytes overview)
{
	AUTO_TABLE jobs = {0}, order = {0};

	if (table_decode(listing, &jobs) != OK || table_decode(overview, &order) != OK)
		return fail_bad_response();
	order_like(&jobs, &order);
	if (command_screen(ctx))
		view_jobs(&ctx->screen, &jobs);
	else
		render_table(&jobs, ctx->format, false);
	return EXIT_OK;
}

/* Pages are ordered by submission, which never changes. A listing that fits the director's overview
 * takes its order instead: active jobs, then the most recently ended. A table that cannot show all
 * jobs is the overview itself, because the newest alone could hide those that run. */
static int show_unfiltered(struct command_context *ctx, struct pages *pages)
{
	struct pages first = *pages;
	struct bytes listing, overview;

	first.max_rows = JOB_LISTING_ROWS_MAX;
	int code = pages_read_all(&first, ctx->client, &listing);

	if (code != EXIT_OK)
		return fail(code, "%s", ctx->client->error);
	const bool is_partial = first.has_more;

	if (is_partial &&
	    (!output_format_is_table(ctx->format) || option_is_set(ctx->line, "--failed")))
		return command_show_pages(ctx, pages, 0);
	code = client_call_or_fail(ctx->client, RPC_JOBS, pages->arguments, &overview);
	if (code != EXIT_OK)
		return code;
	if (!is_partial)
		return render_ordered(ctx, listing, overview);
	code = command_print_listing(ctx,
				     (struct printed_listing){RPC_JOBS, overview, .is_cut = true});
	(void)fflush(stdout);
	if (code == EXIT_OK)
		fprintf(stderr,
			"witan: only %u jobs are shown: running ones first, then the newest; "
			"--limit 0 shows all\n",
			JOB_LISTING_ROWS_MAX);
	return code;
}

static bool selects_ended_jobs(const struct command_line *line)
{
	return option_is_set(line, "--all") || option_is_set(line, "--failed") ||
	       option_is_set(line, "--state") || option_is_set(line, "--results");
}

/* A listing that has stopped at its limit is not meant to be whole. Returns the exit code. */
static int report_forgotten_elements(const struct pages *pages)
{
	if (pages->forgotten_count == 0 || pages->has_more)
		return EXIT_OK;
	(void)fflush(stdout);
	return fail(
		EXIT_ERROR,
		"this listing is incomplete: %llu of the array's elements have left the history; "
		"`witan job show %s` counts all elements by outcome, and " ADVICE_KEEP_ELEMENTS,
		(unsigned long long)pages->forgotten_count, pages->query.array);
}

static int run_jobs(struct command_context *ctx)
{
	const bool has_ids = ctx->line->argument_count > 0;
	struct job_list_request request = {.all = has_ids || option_is_set(ctx->line, "--all"),
					   .failed_only = option_is_set(ctx->line, "--failed"),
					   .all_elements = true,
					   .limit = JOB_LISTING_ROWS_MAX};
	const bool is_single_table =
		output_format_is_table(ctx->format) && !option_is_set(ctx->line, "--watch");
	struct pages pages = {.method = RPC_JOBS,
			      .max_rows = is_single_table ? JOB_LISTING_ROWS_MAX : 0};
	int code = job_filter_parse(ctx, &pages);

	if (code != EXIT_OK)
		return code;
	pages.query.uses_result_quota = option_is_set(ctx->line, "--results");
	if (has_ids)
		return jobs_by_id_show(ctx, request, pages);
	pages.arguments = ARGUMENTS(job_list_request_encode, &request);
	if (!option_is_set(ctx->line, "--watch") && !option_is_set(ctx->line, "--limit") &&
	    !listing_query_has_filter(&pages.query))
		return show_unfiltered(ctx, &pages);
	code = command_show_pages(ctx, &pages, 0);
	if (code == EXIT_OK && is_single_table && pages.row_count == 0 && command_screen(ctx) &&
	    !selects_ended_jobs(ctx->line))
		puts("To include those that have ended, add --all");
	return code == EXIT_OK ? report_forgotten_elements(&pages) : code;
}

const struct command jobs_command = {
	.name = "jobs",
	.summary = "List waiting and running jobs",
	.description = "Active jobs come first; with a filter, --limit or over 1000 jobs, the "
		       "newest submission does. A table stops at 1000 jobs unless "
		       "--limit is given; the other formats list all. With --array, it exits with "
		       "1 if elements "
		       "in the selected states have left the history.\n"
		       "The states are " STATE_NAMES ".",
	.arguments = {{.name = "ID",
		       .help = "List only these jobs, in this order, also if they have ended",
		       .max_count = UNLIMITED,
		       .kind = VALUE_JOB,
		       .optional = true,
		       .skips_bad_names = true}},
	.options = {job_list_options, history_filter_options, watch_options, output_options},
	.examples = {"witan jobs", "witan jobs --failed -o name",
		     "witan jobs --all --name backup --since 2d"},
	.run = run_jobs,
};
