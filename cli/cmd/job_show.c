/* Fetches what is known of one job, and prints it. */
#include "cli/cmd/job_show.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "cli/client/arguments.h"
#include "cli/client/pages.h"
#include "cli/job/follow/error_line.h"
#include "cli/job/job_detail.h"
#include "cli/view/job_view.h"
#include "sched/shared/api/jobs.h"
#include "sched/shared/api/usage.h"

#define ATTRIBUTE_TEXT_MAX    2048
#define ERROR_LINE_TIMEOUT_MS 2000 /* short, because the rest is useful without it */

static int print_steps_if_several(struct command_context *ctx, const char *job)
{
	struct bytes body;
	AUTO_TABLE table = {0};
	int code = command_call_job(ctx, RPC_JOB_STEPS, job, &body);

	if (code != EXIT_OK)
		return code;
	if (table_decode(body, &table) != OK)
		return fail_bad_response();
	if (table.row_count > 1) {
		putchar('\n');
		render_table(&table, ctx->format, false);
	}
	return EXIT_OK;
}

/* Prints nothing if the cluster does not record usage yet. */
static int print_array_usage(struct command_context *ctx, struct id array)
{
	const struct usage_request request = {.by = 0};
	struct pages pages = {.method = RPC_USAGE,
			      .arguments = ARGUMENTS(usage_request_encode, &request)};
	struct bytes listing;

	memcpy(pages.query.array, id_text(array).s, ID_TEXT_LEN);
	const int code = pages_read_all(&pages, ctx->client, &listing);

	if (code != EXIT_OK)
		return fail(code, "%s", ctx->client->error);
	putchar('\n');
	return render_listing(listing, ctx->format, false);
}

/* Continue the job's `NAME value` lines with the attributes that have no line yet. */
static int print_attributes(struct bytes body)
{
	struct listing_cell pair;
	AUTO_TABLE table = {0};

	if (table_decode(body, &table) != OK)
		return fail_bad_response();
	struct listing_cell pairs = table_get(&table, 0, job_columns[JOB_COLUMN_ATTRIBUTES].name);

	while (listing_list_next(&pairs, &pair)) {
		char text[ATTRIBUTE_TEXT_MAX], *value = text;

		table_cell_text(&pair, text, sizeof(text));
		char *name = strsep(&value, "=");

		for (char *c = name; *c; c++)
			*c = (char)(*c == '_' ? ' ' : toupper((unsigned char)*c));
		if (value &&
		    table_find_column(&table, name) >= table.column_count - table.data_column_count)
			printf("%-18s %s\n", name, value);
	}
	return EXIT_OK;
}

struct output_summary {
	bool is_denied;
	struct error_line error; /* empty unless the job has failed */
};

static struct output_summary read_output_summary(struct client *c, const struct job_detail *job)
{
	struct job_wait_request request = {.cursor = JOB_CURSOR_NOW};
	struct output_summary summary = {0};
	struct job_status status;
	struct bytes body;

	id_format(job_detail_id(job, JOB_COLUMN_ID), request.prefix);
	if (client_try(c, RPC_JOB_WAIT, id_none, ARGUMENTS(job_wait_request_encode, &request),
		       ERROR_LINE_TIMEOUT_MS, &body) != EXIT_OK ||
	    job_status_decode(body, &status) != OK)
		return summary;
	summary.is_denied = status.output_is_denied;
	if (job_detail_has_ended(job) && !job_detail_cell(job, JOB_COLUMN_SUCCEEDED).number &&
	    status.state != JOB_CANCELLED)
		summary.error =
			error_line_find(status.err_tail, status.err_size > status.err_tail.len);
	return summary;
}

static int print_view(struct command_context *ctx, struct bytes body)
{
	AUTO_JOB_DETAIL job = {0};
	AUTO_TABLE steps = {0};

	if (job_detail_decode(body, &job) != OK)
		return fail_bad_response();
	const struct output_summary output = read_output_summary(ctx->client, &job);

	if (job_detail_cell(&job, JOB_COLUMN_STEP_COUNT).number > 1) {
		const int code =
			command_call_job(ctx, RPC_JOB_STEPS, ctx->line->arguments[0], &body);

		if (code != EXIT_OK)
			return code;
		if (table_decode(body, &steps) != OK)
			return fail_bad_response();
	}
	view_job(&ctx->screen,
		 &(struct job_view){&job.table, &steps, output.error.s, output.is_denied});
	return EXIT_OK;
}

int job_show_run(struct command_context *ctx)
{
	const char *job = ctx->line->arguments[0];
	struct bytes body;
	int code = command_call_job(ctx, RPC_JOB, job, &body);

	if (code == EXIT_OK && command_screen(ctx))
		return print_view(ctx, body);
	if (code == EXIT_OK)
		code = render_listing(body, ctx->format, true);
	if (code != EXIT_OK || !output_format_is_table(ctx->format))
		return code;
	const struct id id = row_id(body, 0, job_columns[JOB_COLUMN_ID].name);
	const bool is_array = row_number(body, 0, job_columns[JOB_COLUMN_ARRAY_TOTAL].name) > 0;

	code = print_attributes(body);
	if (code == EXIT_OK)
		code = print_steps_if_several(ctx, job);
	return code == EXIT_OK && is_array ? print_array_usage(ctx, id) : code;
}
