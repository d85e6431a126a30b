/* Parses filters and prints paged listings. */
#include "cli/cmd/listing.h"

#include <pwd.h>
#include <stdio.h>
#include <time.h>

#include "cli/client/watch.h"
#include "cli/format/render_json.h"
#include "cli/job/submit/level_check.h"
#include "cli/job/submit/parse_time.h"
#include "cli/view/calendar_views.h"
#include "cli/view/job_list_view.h"
#include "cli/view/node_views.h"
#include "cli/view/usage_views.h"
#include "core/base/text.h"

static int set_limit(void *target, const char *value)
{
	struct pages *pages = target;

	if (text_to_u32(value, &pages->max_rows) != OK)
		return fail(EXIT_USAGE, "--limit: `%s` is not a number of rows", value);
	return EXIT_OK;
}

static int parse_past_time(const char *option, const char *value, uint64_t *out_us)
{
	const uint64_t now_us = (uint64_t)time(NULL) * 1000000;
	char full[64];
	uint64_t age_us;

	if (parse_day_name(value, now_us, DAY_LOCAL, out_us))
		return EXIT_OK;
	snprintf(full, sizeof(full), "%s%s", value, strchr(value, ':') ? "" : "T00:00");
	if (text_to_duration(value, &age_us) == OK)
		*out_us = age_us < now_us ? now_us - age_us : 0;
	/* A time without a date would be read as its next occurrence. */
	else if (!strchr(full, '-') || parse_start_time(full, now_us, out_us) != OK)
		return fail(EXIT_USAGE,
			    "%s: `%s` is not an age like 2h, or a time like 2026-12-24, "
			    "2026-12-24T18:00 or 2026-12-24T17:00:00Z",
			    option, value);
	if (*out_us == 0)
		*out_us = 1; /* 0 would mean no bound */
	return EXIT_OK;
}

static int set_since(void *target, const char *value)
{
	return parse_past_time("--since", value, &((struct pages *)target)->query.since_us);
}

static int set_until(void *target, const char *value)
{
	return parse_past_time("--until", value, &((struct pages *)target)->query.until_us);
}

#define LIMIT_OPTION                                                                               \
	{                                                                                          \
		.name = "--limit", .value = "N", .help = "Select at most N rows; 0 for all",       \
		.set = set_limit                                                                   \
	}

const struct command_option limit_options[] = {
	LIMIT_OPTION,
	{0},
};

const struct command_option history_filter_options[] = {
	{.name = "--user",
	 .alias = "--owner",
	 .value = "USER",
	 .help = "Select those of this user, token or uid",
	 .max_len = NAME_MAX_LEN},
	{.name = "--since",
	 .value = "TIME",
	 .help = "Select those from this time on: 2h (ago), today, yesterday, 2026-12-24 or "
		 "2026-12-24T18:00",
	 .set = set_since},
	{.name = "--until",
	 .value = "TIME",
	 .help = "Select those before this time",
	 .set = set_until},
	LIMIT_OPTION,
	{0},
};

int command_parse_query(struct command_context *ctx, struct pages *pages)
{
	struct listing_query *query = &pages->query;

	/* An unset shell variable must not select everything. */
	for (uint32_t i = 0; i < ctx->line->option_count; i++) {
		const struct option_use *use = &ctx->line->options[i];

		if (use->option->max_len && !use->value[0])
			return fail(EXIT_USAGE, "%s needs a value that is not empty",
				    use->option->name);
	}
	option_copy(ctx->line, "--user", query->user, sizeof(query->user));
	query->has_uid = text_to_u32(query->user, &query->uid) == OK;
	/* The accounts of a remote client's machine are not the cluster's. */
	const struct passwd *account = query->user[0] && !query->has_uid && !ctx->client->remote
					       ? getpwnam(query->user)
					       : NULL;
	if (account) {
		query->has_uid = true;
		query->uid = account->pw_uid;
	}
	return options_apply(ctx->line, pages);
}

typedef void listing_view(const struct screen *screen, const struct table *table);

struct listing_views {
	enum rpc_method method;
	listing_view *whole, *cut;
};

/* NULL if the listing has none, or the reader is no person. */
static const struct listing_views *find_views(struct command_context *ctx, enum rpc_method method)
{
	static const struct listing_views views[] = {
		{RPC_MEMBERS, view_members, view_members},
		{RPC_WORKERS, view_workers, view_some_workers},
		{RPC_JOBS, view_jobs, view_some_jobs},
		{RPC_JOB_EXPLAIN, view_candidates, view_candidates},
		{RPC_PLAN, view_candidates, view_candidates},
		{RPC_JOB_ATTEMPTS, view_attempts, view_attempts},
		{RPC_USAGE, view_usage, view_usage},
		{RPC_CALENDARS, view_calendar, view_some_of_calendar},
		{RPC_DIRECTOR_STATUS, view_director, view_director}};

	for (size_t i = 0; i < sizeof(views) / sizeof(*views); i++)
		if (views[i].method == method && command_screen(ctx))
			return &views[i];
	return NULL;
}

int command_print_listing(struct command_context *ctx, struct printed_listing listing)
{
	const struct listing_views *views = find_views(ctx, listing.method);
	AUTO_TABLE table = {0};

	if (views) {
		if (table_decode(listing.encoded, &table) != OK)
			return fail_bad_response();
		(listing.is_cut ? views->cut : views->whole)(&ctx->screen, &table);
		return EXIT_OK;
	}
	return listing.header_columns
		       ? render_with_header(listing.encoded, ctx->format, listing.header_columns)
		       : render_listing(listing.encoded, ctx->format, false);
}

static int fail_to_read(struct client *c, const struct pages *pages, int code)
{
	if (pages->method == RPC_PLAN)
		level_check_explain_job(c, code, pages->arguments);
	return fail(code, "%s", c->error);
}

static int print_whole(struct command_context *ctx, const struct pages *pages, struct bytes listing,
		       uint32_t header_columns)
{
	const int code = command_print_listing(
		ctx, (struct printed_listing){pages->method, listing, header_columns,
					      .is_cut = pages->has_more});

	(void)fflush(stdout);
	if (pages->has_more && output_format_is_table(ctx->format))
		fprintf(stderr, "witan: the table stops at row %u; --limit 0 shows all\n",
			pages->row_count);
	return code;
}

static int print_table(struct command_context *ctx, struct pages *pages, uint32_t header_columns)
{
	struct bytes listing;
	const int code = pages_read_all(pages, ctx->client, &listing);

	if (code != EXIT_OK)
		return fail_to_read(ctx->client, pages, code);
	return print_whole(ctx, pages, listing, header_columns);
}

/* Holds one page at a time. After a failure the JSON array stays open, so that no parser takes it
 * for the whole listing. */
static int print_stream(struct command_context *ctx, struct pages *pages)
{
	while (!pages->done && !ferror(stdout)) {
		const uint32_t printed = pages->row_count;
		AUTO_TABLE page = {0};
		int code = pages_next(pages, ctx->client, &page);

		if (code != EXIT_OK)
			return fail_to_read(ctx->client, pages, code);
		if (ctx->format == FORMAT_JSON)
			render_json_part(&page, printed, pages->done);
		else
			render_table(&page, ctx->format, false);
	}
	return EXIT_OK;
}

struct watched_view {
	struct command_context *ctx;
	const struct listing_views *views;
	const struct table *table; /* while it is being drawn */
	bool is_cut;
};

static void draw_page(const struct screen *screen, void *context)
{
	const struct watched_view *view = context;

	(view->is_cut ? view->views->cut : view->views->whole)(screen, view->table);
}

static void draw_watched_view(void *context, const struct table *table, bool is_cut)
{
	struct watched_view *view = context;

	view->table = table;
	view->is_cut = is_cut;
	view_draw_page(command_screen(view->ctx), terminal_rows(), draw_page, view);
}

static int watch_listing(struct command_context *ctx, const struct pages *pages)
{
	struct watched_view view = {.ctx = ctx, .views = find_views(ctx, pages->method)};
	const struct listing_drawer drawer = {&view, draw_watched_view};

	return watch_pages(ctx->client, pages, ctx->format, view.views ? &drawer : NULL);
}

static void explain_missing_rows(const struct command_context *ctx, const struct pages *pages)
{
	const struct listing_query *query = &pages->query;

	if (query->since_us != 0)
		pages_warn_of_history(pages->history_start_us, query->since_us);
	if (pages->row_count == 0 && query->user[0] && !query->has_uid &&
	    !strchr(query->user, ':') && !ctx->client->remote)
		fprintf(stderr,
			"witan: this machine has no user `%s`, and nothing matches a login or "
			"token of that name\n",
			query->user);
}

int command_show_pages(struct command_context *ctx, struct pages *pages, uint32_t header_columns)
{
	if (option_is_set(ctx->line, "--watch"))
		return watch_listing(ctx, pages);
	int code = output_format_is_table(ctx->format) ? print_table(ctx, pages, header_columns)
						       : print_stream(ctx, pages);
	if (code == EXIT_OK)
		explain_missing_rows(ctx, pages);
	return code;
}

int command_show_read_pages(struct command_context *ctx, const struct pages *pages,
			    struct bytes listing)
{
	const int code = print_whole(ctx, pages, listing, 0);

	if (code == EXIT_OK)
		explain_missing_rows(ctx, pages);
	return code;
}
