/* Lays out tables, and prints a listing in the chosen format. */
#include "cli/format/render.h"

#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/format/csv.h"
#include "cli/format/render_json.h"
#include "cli/format/text_width.h"
#include "core/base/id.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "core/proto/listing.h"
#include "core/proto/rpc.h"
#include "sched/shared/api/job_columns.h"

#define CELL_TEXT_MAX 1024u
#define COLUMN_GAP    2u

const char *const output_format_names[] = {"table", "wide", "json", "jsonl", "name", "csv", NULL};

bool output_format_is_table(enum output_format format)
{
	return format == FORMAT_TABLE || format == FORMAT_WIDE;
}

struct layout {
	const struct table *table;
	uint32_t first_column;
	bool wide;
	uint32_t failure_column;                  /* see find_failure_column() */
	uint32_t terminal_width;                  /* 0 for unlimited */
	uint32_t widths[LISTING_COLUMNS_MAX];     /* in characters */
	uint32_t id_lengths[LISTING_COLUMNS_MAX]; /* displayed prefix of ids; 0 for all */
};

uint32_t terminal_rows(void)
{
	struct winsize size = {0};

	return ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_row > 0 ? size.ws_row : 24;
}

/* 0 if unknown or stdout is not a terminal. */
static uint32_t terminal_columns(void)
{
	struct winsize size = {0};

	return ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 ? size.ws_col : 0;
}

/* A table of jobs shows FAILURE once a row has one. Returns that column, or column_count. */
static uint32_t find_failure_column(const struct table *table)
{
	const uint32_t column = table_find_column(table, job_columns[JOB_COLUMN_FAILURE].name);

	for (uint32_t row = 0; column < table->column_count && row < table->row_count; row++)
		if (table_cell(table, row, column)->kind == CELL_TEXT)
			return column;
	return table->column_count;
}

static bool is_shown(const struct layout *layout, uint32_t column)
{
	return column >= layout->first_column &&
	       (column == layout->failure_column ||
		table_shows_column(layout->table, column, layout->wide));
}

/* Row 0 is the header. */
static void format_cell(const struct layout *layout, uint32_t row, uint32_t column,
			char text[CELL_TEXT_MAX])
{
	const struct table *table = layout->table;

	if (row > 0) {
		table_display_text(table, row - 1, column, text, CELL_TEXT_MAX);
		if (layout->id_lengths[column] && strlen(text) == ID_TEXT_LEN)
			text[layout->id_lengths[column]] = '\0';
		return;
	}
	snprintf(text, CELL_TEXT_MAX, "%.*s", BYTES_ARG(table->names[column]));
	for (char *c = text; *c; c++)
		*c = (char)(*c == '_' ? ' ' : *c >= 'a' && *c <= 'z' ? *c - 32 : *c);
}

/* Compute the column widths and return the width of a line. */
static uint32_t measure_columns(struct layout *layout)
{
	uint32_t total = 0;
	char text[CELL_TEXT_MAX];

	for (uint32_t i = 0; i < layout->table->column_count; i++) {
		layout->widths[i] = 0;
		for (uint32_t row = 0; row <= layout->table->row_count && is_shown(layout, i);
		     row++) {
			format_cell(layout, row, i, text);
			uint32_t len = text_width(bytes_str(text));
			layout->widths[i] = len > layout->widths[i] ? len : layout->widths[i];
		}
		total += layout->widths[i] ? layout->widths[i] + COLUMN_GAP : 0;
	}
	return total ? total - COLUMN_GAP : 0;
}

/* The shortest prefix, at least SHORT_ID_LEN, that distinguishes the ids in a column. Returns 0 if
 * the column holds anything but ids. */
static uint32_t unique_id_prefix_len(const struct table *table, uint32_t column)
{
	uint32_t len = 0;

	for (uint32_t row = 0; row < table->row_count; row++) {
		const struct listing_cell *cell = table_cell(table, row, column);
		char text[ID_TEXT_LEN + 1];
		struct id id;

		if (cell->kind == CELL_NIL)
			continue;
		table_cell_text(cell, text, sizeof(text));
		if (cell->kind != CELL_TEXT || cell->text.len != ID_TEXT_LEN ||
		    id_parse(text, &id) != OK)
			return 0;
		len = SHORT_ID_LEN;
	}
	struct bytes *ids = table_sorted_texts(table, column);
	for (uint32_t i = 1; i < table->row_count; i++)
		while (ids[i - 1].len && !bytes_equal(ids[i - 1], ids[i]) &&
		       !memcmp(ids[i - 1].data, ids[i].data, len))
			len++;
	free(ids);
	return len;
}

static void print_line(const struct layout *layout, uint32_t row)
{
	uint32_t position = 0, padding = 0; /* padding is deferred to avoid trailing blanks */
	char text[CELL_TEXT_MAX];

	for (uint32_t i = layout->first_column; i < layout->table->column_count; i++) {
		if (!is_shown(layout, i))
			continue;
		format_cell(layout, row, i, text);
		uint32_t len = text_width(bytes_str(text));
		if (layout->table->truncate_lines && layout->terminal_width &&
		    position + padding + len > layout->terminal_width) {
			uint32_t available = layout->terminal_width > position + padding
						     ? layout->terminal_width - position - padding
						     : 0;

			text[text_fit(bytes_str(text), available).len] = '\0';
			if (*text)
				printf("%*s%s", (int)padding, "", text);
			break;
		}
		printf("%*s%s", (int)padding, "", text);
		position += padding + len;
		padding = layout->widths[i] - len + COLUMN_GAP;
	}
	putchar('\n');
}

/* Print the columns from `first` on. Ids are abbreviated if the table is wider than the
 * terminal. */
static void print_columns(const struct table *table, uint32_t first, bool wide)
{
	struct layout layout = {.table = table,
				.first_column = first,
				.wide = wide,
				.failure_column = find_failure_column(table),
				.terminal_width = terminal_columns()};

	if (measure_columns(&layout) > layout.terminal_width && layout.terminal_width) {
		for (uint32_t i = first; i < table->column_count; i++)
			layout.id_lengths[i] = unique_id_prefix_len(table, i);
		(void)measure_columns(&layout);
	}
	for (uint32_t row = 0; row <= table->row_count; row++)
		print_line(&layout, row);
}

/* Print the first `columns` cells of a row as `name value` lines. */
static void print_fields(const struct table *table, uint32_t row, uint32_t columns)
{
	for (uint32_t i = 0; i < columns; i++) {
		const struct listing_cell *cell = table_cell(table, row, i);
		char *text = must_malloc(cell->text.len + CELL_TEXT_MAX);

		table_cell_text(cell, text, cell->text.len + CELL_TEXT_MAX);
		printf("%-18.*s %s\n", BYTES_ARG(table->names[i]), text);
		free(text);
	}
}

static void print_vertical(const struct table *table)
{
	for (uint32_t row = 0; row < table->row_count; row++) {
		print_fields(table, row, table->column_count - table->data_column_count);
		if (row + 1 < table->row_count)
			putchar('\n');
	}
}

void render_job_id(struct id job, bool as_json)
{
	if (as_json)
		render_json_id(job);
	else
		fputs(id_text(job).s, stdout);
	putchar('\n');
}

void render_text(struct bytes text)
{
	if (text.len > 0 && isatty(STDOUT_FILENO)) {
		char *clean = must_strndup((const char *)text.data, text.len);
		char *rest = clean, *piece;

		while ((piece = strsep(&rest, "\t"))) { /* keep tabs */
			text_sanitize(piece, true);
			printf("%s%s", piece, rest ? "\t" : "");
		}
		free(clean);
	} else {
		fwrite(text.data, 1, text.len, stdout);
	}
}

int render_with_header(struct bytes encoded, enum output_format format, uint32_t header_columns)
{
	AUTO_TABLE table = {0};

	if (!output_format_is_table(format))
		return render_listing(encoded, format, false);
	if (table_decode(encoded, &table) != OK)
		return fail_bad_response();
	if (table.row_count > 0)
		print_fields(&table, 0,
			     header_columns < table.column_count ? header_columns
								 : table.column_count);
	if (table.row_count > 0 && table.column_count > header_columns) {
		putchar('\n');
		print_columns(&table, header_columns, format == FORMAT_WIDE);
	}
	return EXIT_OK;
}

void render_table(const struct table *table, enum output_format format, bool vertical)
{
	static bool has_csv_header; /* the pages of a listing share it */
	char text[CELL_TEXT_MAX];

	switch (format) {
	case FORMAT_CSV:
		csv_write_table(stdout, table, !has_csv_header);
		has_csv_header = true;
		break;
	case FORMAT_TABLE:
	case FORMAT_WIDE:
		if (vertical)
			print_vertical(table);
		else
			print_columns(table, 0, format == FORMAT_WIDE);
		break;
	case FORMAT_JSON:
		render_json_part(table, 0, true);
		break;
	case FORMAT_JSONL:
		render_json_lines(table);
		break;
	case FORMAT_NAME:
		for (uint32_t row = 0; row < table->row_count && table->column_count; row++) {
			table_cell_text(
				table_cell(table, row, vertical ? 0 : table_name_column(table)),
				text, sizeof(text));
			puts(text);
		}
		break;
	}
}

int render_listing(struct bytes encoded, enum output_format format, bool vertical)
{
	AUTO_TABLE table = {0};

	if (table_decode(encoded, &table) != OK)
		return fail_bad_response();
	render_table(&table, format, vertical);
	return EXIT_OK;
}

int render_builder(struct listing_builder *listing, enum output_format format, bool vertical)
{
	AUTO_BUFFER encoded = BUFFER_INIT(FRAME_MAX);

	int code = listing_encode(listing, &encoded) == OK
			   ? render_listing(buffer_bytes(&encoded), format, vertical)
			   : fail(EXIT_ERROR, "the listing is too large to print");
	listing_fini(listing);
	return code;
}
