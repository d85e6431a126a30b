/* `witan workers`: the director's worker table. */
#include <string.h>

#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"
#include "cli/cmd/listing.h"
#include "cli/format/worker_row.h"
#include "cli/setup/node_starter.h"
#include "core/proto/node_columns.h"
#include "core/proto/status_values.h"
#include "sched/shared/api/worker_columns.h"

static bool is_alive_with_roles(const struct table *members, uint32_t row, const char *roles)
{
	return !strcmp(table_string(members, row, &member_columns[MEMBER_ROLES_TEXT]).s, roles) &&
	       !strcmp(table_string(members, row, &member_columns[MEMBER_STATE]).s,
		       MEMBER_TEXT_ALIVE);
}

/* A scheduler with in_process_worker = auto keeps the worker role, but leaves the listing. */
static void report_idle_schedulers(const struct table *members, const struct table *workers)
{
	bool has_dedicated_worker = false;
	uint32_t idle = 0;

	for (uint32_t row = 0; row < members->row_count; row++) {
		has_dedicated_worker |= is_alive_with_roles(members, row, "worker");
		if (is_alive_with_roles(members, row, "scheduler,worker"))
			idle += table_find_row(
					workers, worker_columns[WORKER_ID].name,
					table_string(members, row, &member_columns[MEMBER_ID]).s) ==
				workers->row_count;
	}
	if (has_dedicated_worker && idle > 0)
		print_notice("%u scheduler(s) stopped running jobs because a worker joined. To "
			     "keep them "
			     "working, run on each:\n  " FIX_SCHEDULERS_RUN_JOBS,
			     idle);
}

static bool has_free_slot(const struct table *workers)
{
	for (uint32_t row = 0; row < workers->row_count; row++)
		if (worker_row_accepts_jobs(workers, row) &&
		    column_read(workers, row, &worker_columns[WORKER_SLOTS_USED]).number <
			    column_read(workers, row, &worker_columns[WORKER_SLOTS_TOTAL]).number)
			return true;
	return false;
}

/* `witan join` has given this advice, so a person gets it again only when it would help. */
static void check_idle_schedulers(struct command_context *ctx)
{
	AUTO_TABLE members = {0}, workers = {0};
	struct bytes listing;
	AUTO_BUFFER copy = {0}; /* fetching the members overwrites `listing` */

	if (pages_read_all(&(struct pages){.method = RPC_WORKERS}, ctx->client, &listing) !=
	    EXIT_OK)
		return;
	buffer_init(&copy, listing.len);
	if (buffer_append(&copy, listing) == OK &&
	    table_decode(buffer_bytes(&copy), &workers) == OK &&
	    !(command_screen(ctx) && has_free_slot(&workers)) &&
	    command_fetch_members(ctx, &members) == EXIT_OK)
		report_idle_schedulers(&members, &workers);
}

static int run_workers(struct command_context *ctx)
{
	struct pages pages = {.method = RPC_WORKERS};
	int code = command_parse_query(ctx, &pages);

	if (code == EXIT_OK)
		code = command_show_pages(ctx, &pages, 0);
	if (code == EXIT_OK && output_format_is_table(ctx->format) &&
	    !option_is_set(ctx->line, "--watch") &&
	    (ctx->client->remote || node_starter_find(ctx->config) == STARTER_UNIT))
		check_idle_schedulers(ctx);
	return code;
}

const struct command workers_command = {
	.name = "workers",
	.alias = "runners",
	.summary = "List workers with their state, slots and jobs",
	.description = "The WHY column explains why a worker gets no new jobs.",
	.options = {limit_options, watch_options, output_options},
	.examples = {"witan workers", "witan workers --watch -o wide"},
	.run = run_workers,
};
