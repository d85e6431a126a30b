/* Polling for --watch and `events --follow`. */
#include "cli/client/watch.h"

#include <poll.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

#include "cli/base/clock.h"
#include "cli/base/fail.h"
#include "cli/client/failover.h"
#include "cli/format/render_json.h"
#include "core/base/limits.h"
#include "core/base/text.h"

#define POLL_INTERVAL_MS 500

struct listing_watch {
	struct pages request;
	struct pages result;        /* of the latest fetch */
	struct buffer responses[2]; /* double buffer; `previous` borrows from one */
	struct table previous;
	uint32_t next_slot; /* the buffer to overwrite next */
	enum output_format format;
	bool full_screen;
	const struct listing_drawer *drawer; /* or NULL */
};

static void print_change(void *context, enum table_change change, const struct table *table,
			 uint32_t row)
{
	static const char *const change_names[] = {"new", "changed", "gone"};
	const struct listing_watch *w = context;
	char text[1024];

	if (w->format == FORMAT_JSON || w->format == FORMAT_JSONL) {
		render_json_line(json_pack("{s:s, s:o}", "change", change_names[change], "row",
					   render_json_row(table, row)),
				 stdout);
		return;
	}
	printf("%s %-7s", text_time((uint64_t)time(NULL) * 1000000).s, change_names[change]);
	for (uint32_t i = 0; i < table->column_count; i++) {
		if (!table_shows_column(table, i, w->format == FORMAT_WIDE) ||
		    (i != table_name_column(table) && w->format == FORMAT_NAME))
			continue;
		table_display_text(table, row, i, text, sizeof(text));
		printf("  %s", text);
	}
	putchar('\n');
}

/* Redraw the screen. Rows and lines are clipped so that the header does not scroll away. */
static void draw(const struct table *table, enum output_format format, bool has_more)
{
	struct table visible = *table;
	uint32_t rows = terminal_rows();
	uint32_t max_rows = rows > 4 ? rows - 3 : 1;

	visible.truncate_lines = true;
	if (visible.row_count > max_rows)
		visible.row_count = max_rows;
	fputs("\033[?7l\033[H\033[J", stdout);
	render_table(&visible, format, false);
	if (visible.row_count < table->row_count)
		printf("and %s%u more\n", has_more ? "at least " : "",
		       table->row_count - visible.row_count);
	fputs("\033[?7h", stdout);
}

/* It is drawn each time, because the times in it go on. */
static void draw_view(const struct listing_drawer *drawer, const struct table *table, bool is_cut)
{
	fputs("\033[H\033[J", stdout);
	drawer->draw(drawer->context, table, is_cut);
}

static int on_listing(void *context, struct bytes body)
{
	struct listing_watch *w = context;
	struct buffer *latest = &w->responses[w->next_slot],
		      *previous = &w->responses[!w->next_slot];
	struct table current;

	buffer_clear(latest);
	enum err err = buffer_append(latest, body);
	if (err != OK || table_decode(buffer_bytes(latest), &current) != OK)
		return fail_bad_response();
	if (!w->full_screen)
		table_diff(&w->previous, &current,
			   w->format != FORMAT_TABLE && w->format != FORMAT_NAME, print_change, w);
	else if (w->drawer)
		draw_view(w->drawer, &current, w->result.has_more);
	else if (!bytes_equal(buffer_bytes(latest), buffer_bytes(previous)))
		draw(&current, w->format, w->result.has_more);
	table_fini(&w->previous);
	w->previous = current;
	w->next_slot = !w->next_slot;
	return EXIT_OK;
}

int watch_poll(struct client *c, const struct watcher *w)
{
	struct pollfd reader = {.fd = STDOUT_FILENO}; /* detects a closed pipe while idle */
	bool had_response = false, reconnected = false;

	for (;;) {
		struct bytes body;
		const int64_t started_ms = monotonic_ms();
		int code = w->fetch(w->context, c, reconnected, &body);
		/* Leave the director at least as much time as a large listing takes. */
		const int took_ms = code == EXIT_OK ? (int)(monotonic_ms() - started_ms) : 0;

		if (code == EXIT_OK) {
			had_response = true;
			reconnected = false;
			failover_end(c);
			code = w->on_response(w->context, body);
			if (code != EXIT_OK)
				return code;
			(void)fflush(stdout);
		} else if (!had_response || !client_is_retryable(code)) {
			return fail(code, "%s", c->error);
		} else {
			failover_report(c, bytes_str(c->error));
		}
		if (poll(&reader, 1, POLL_INTERVAL_MS + took_ms) > 0)
			return EXIT_OK;
		if (c->fd < 0) {
			reconnected = true;
			(void)client_reconnect(c, POLL_INTERVAL_MS);
		}
	}
}

static int fetch_pages(void *context, struct client *c, bool reconnected, struct bytes *body)
{
	struct listing_watch *w = context;

	(void)reconnected;
	w->result = w->request;
	return pages_read_all(&w->result, c, body);
}

int watch_pages(struct client *c, const struct pages *request, enum output_format format,
		const struct listing_drawer *drawer)
{
	struct listing_watch w = {.request = *request,
				  .drawer = drawer,
				  .format = format,
				  .full_screen =
					  isatty(STDOUT_FILENO) && output_format_is_table(format)};

	if (format == FORMAT_CSV)
		return fail(EXIT_USAGE, "--watch has no CSV output; use -o jsonl");
	if (w.full_screen && w.request.max_rows == 0)
		w.request.max_rows = JOB_LISTING_ROWS_MAX;
	buffer_init(&w.responses[0], SIZE_MAX);
	buffer_init(&w.responses[1], SIZE_MAX);
	int code = watch_poll(c, &(struct watcher){&w, fetch_pages, on_listing});
	table_fini(&w.previous);
	buffer_fini(&w.responses[0]);
	buffer_fini(&w.responses[1]);
	return code;
}
