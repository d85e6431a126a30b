/* `witan events`: the local node's history of cluster events. */
#include <stdio.h>

#include "cli/client/arguments.h"
#include "cli/client/watch.h"
#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"
#include "cli/format/listing_reader.h"
#include "core/proto/node_columns.h"
#include "core/proto/node_rpc.h"

struct event_cursor {
	enum output_format format;
	uint64_t last_number; /* sequence number of the last event printed */
};

/* Use fixed column widths, because later rows are not known yet. */
static void print_line(const struct table *table, uint32_t row, bool wide)
{
	char text[LOG_LINE_MAX];
	int padding = 0; /* deferred to avoid trailing blanks */

	for (uint32_t i = 0; i < table->column_count; i++) {
		if (!table_shows_column(table, i, wide))
			continue;
		int len = table_cell_text(table_cell(table, row, i), text, sizeof(text));
		printf("%*s%s", padding, "", text);
		padding = len < 9 ? 11 - len : 2;
	}
	putchar('\n');
}

static int fetch_new_events(void *context, struct client *c, bool reconnected, struct bytes *body)
{
	struct event_cursor *cursor = context;

	if (reconnected)
		cursor->last_number = 0; /* a restarted node counts from 1 again */
	const struct events_request request = {.after = cursor->last_number};
	struct pages pages = {.method = RPC_EVENTS,
			      .arguments = ARGUMENTS(events_request_encode, &request)};

	return pages_read_all(&pages, c, body);
}

static int print_new_events(void *context, struct bytes body)
{
	struct event_cursor *cursor = context;
	AUTO_TABLE table = {0};

	if (table_decode(body, &table) != OK)
		return fail_bad_response();
	if (table.row_count > 0)
		cursor->last_number =
			table_get(&table, table.row_count - 1, history_columns[HISTORY_NUMBER].name)
				.number;
	if (output_format_is_table(cursor->format))
		for (uint32_t row = 0; row < table.row_count; row++)
			print_line(&table, row, cursor->format == FORMAT_WIDE);
	else
		render_table(&table, cursor->format == FORMAT_JSON ? FORMAT_JSONL : cursor->format,
			     false);
	return EXIT_OK;
}

static int run_events(struct command_context *ctx)
{
	struct event_cursor cursor = {.format = ctx->format};
	const struct watcher watcher = {&cursor, fetch_new_events, print_new_events};

	if (option_is_set(ctx->line, "--follow"))
		return watch_poll(ctx->client, &watcher);
	return command_show_listing(ctx, RPC_EVENTS,
				    ARGUMENTS(events_request_encode, &(struct events_request){0}));
}

static const struct command_option options[] = {
	{.name = "--follow", .alias = "-f", .help = "Keep printing new events"},
	{0},
};

const struct command events_command = {
	.name = "events",
	.summary = "Show recent cluster events seen by the local node",
	.description = "Lists, with their times, members that joined, left, failed or restarted, "
		       "changes of labels, of the director and its state, and events sent with "
		       "`witan event`.",
	.options = {options, output_options},
	.examples = {"witan events", "witan events -f -o jsonl"},
	.run = run_events,
};
