/* `witan events`: the local node's history of cluster events. */
#include <stdio.h>
#include <string.h>

#include "cli/base/command.h"
#include "cli/client/local.h"
#include "cli/client/watch.h"
#include "cli/format/listing_reader.h"
#include "cli/format/render.h"
#include "core/base/must.h"
#include "core/base/pack.h"

struct event_cursor {
	enum output_format format;
	uint64_t last_number; /* sequence number of the last event printed */
	struct buffer arguments;
};

static struct bytes next_arguments(void *context, bool reconnected)
{
	struct event_cursor *cursor = context;
	struct pack p;

	if (reconnected)
		cursor->last_number = 0; /* a restarted node counts from 1 again */
	buffer_clear(&cursor->arguments);
	pack_init(&p, &cursor->arguments);
	pack_array(&p, 1);
	pack_u64(&p, cursor->last_number);
	must(pack_err(&p) == OK);
	return buffer_bytes(&cursor->arguments);
}

/* Use fixed column widths, because later rows are not known yet. */
static void print_line(const struct table *table, uint32_t row, bool wide)
{
	char text[256];
	int padding = 0; /* deferred to avoid trailing blanks */

	for (uint32_t i = 0; i < table->column_count; i++) {
		if (table->wide_only[i] && !wide)
			continue;
		int len = table_cell_text(table_cell(table, row, i), text, sizeof(text));
		printf("%*s%s", padding, "", text);
		padding = len < 9 ? 11 - len : 2;
	}
	putchar('\n');
}

static int print_new_events(void *context, struct bytes body)
{
	struct event_cursor *cursor = context;
	struct table table;

	if (table_decode(body, &table) != OK)
		return fail_bad_response();
	if (table.row_count > 0)
		cursor->last_number = row_number(body, table.row_count - 1, "number");
	if (cursor->format == FORMAT_TABLE || cursor->format == FORMAT_WIDE)
		for (uint32_t row = 0; row < table.row_count; row++)
			print_line(&table, row, cursor->format == FORMAT_WIDE);
	else
		render_table(&table, cursor->format == FORMAT_JSON ? FORMAT_JSONL : cursor->format,
			     false);
	table_fini(&table);
	return EXIT_OK;
}

static int events(struct client *c, int count, char **rest, enum output_format format)
{
	struct event_cursor cursor = {.format = format};
	struct bytes body;
	bool follow = false;
	int code;

	for (int i = 0; i < count; i++) {
		if (strcmp(rest[i], "-f") != 0 && strcmp(rest[i], "--follow") != 0)
			return fail(EXIT_USAGE, "`witan events` takes -f, not `%s`", rest[i]);
		follow = true;
	}
	buffer_init(&cursor.arguments, 64);
	if (follow)
		code = watch_poll(c, RPC_EVENTS,
				  &(struct watcher){&cursor, next_arguments, print_new_events});
	else if ((code = client_call_or_fail(c, RPC_EVENTS, next_arguments(&cursor, true),
					     &body)) == EXIT_OK)
		code = render_listing(body, format, false);
	buffer_fini(&cursor.arguments);
	return code;
}

int events_command(int argc, char **argv)
{
	return client_act(argc, argv, events);
}
