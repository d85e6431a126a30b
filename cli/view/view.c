/* Lays out tables, fields and paragraphs. */
#include "cli/view/view.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "cli/format/text_width.h"
#include "core/base/bytes_ops.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/os/clock.h"

#define DEFAULT_WIDTH    80u
#define VIEW_COLUMNS_MAX 16u
#define GAP              2u
#define FIELD_INDENT     2u
#define NARROWEST_TEXT   8u
#define ELLIPSIS         "…"

bool terminal_wants_colour(void)
{
	const char *no_colour = getenv("NO_COLOR");

	return isatty(STDOUT_FILENO) && !(no_colour && no_colour[0]);
}

struct screen screen_of_terminal(bool is_remote)
{
	const char *type = getenv("TERM");
	struct winsize size = {0};

	(void)ioctl(STDOUT_FILENO, TIOCGWINSZ, &size);
	return (struct screen){.out = stdout,
			       .width = size.ws_col > 0 ? size.ws_col : DEFAULT_WIDTH,
			       .has_colour =
				       terminal_wants_colour() && type && strcmp(type, "dumb") != 0,
			       .is_remote = is_remote,
			       .now_us = clock_wall_us()};
}

/* --- Texts --- */

void view_add(struct view_text *text, const char *separator, const char *format, ...)
{
	char whole[sizeof(text->s) + sizeof(ELLIPSIS)];
	const int len =
		snprintf(whole, sizeof(whole), "%s%s", text->s, text->s[0] ? separator : "");
	const size_t used = (size_t)min_u64((uint64_t)len, sizeof(whole) - 1);
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(whole + used, sizeof(whole) - used, format, arguments);
	va_end(arguments);
	const struct bytes kept = text_prefix(bytes_str(whole), sizeof(text->s) - sizeof(ELLIPSIS));

	snprintf(text->s, sizeof(text->s), "%.*s%s", BYTES_ARG(kept),
		 whole[kept.len] ? ELLIPSIS : "");
	for (char *c = text->s; (c = strpbrk(c, "\t\n"));)
		*c = ' ';
	text_sanitize(text->s, false);
}

static void add_scalar(struct view_text *text, const char *separator, struct listing_cell cell,
		       const struct screen *screen)
{
	struct text_short storage;

	if (cell.kind == CELL_TIME)
		view_add(text, separator, "%s", phrase_moment(cell.number, screen->now_us).s);
	else if (cell.kind == CELL_DURATION)
		view_add(text, separator, "%s", phrase_duration(cell.number).s);
	else if (cell.kind == CELL_U64)
		view_add(text, separator, "%" PRIu64, cell.number);
	else if (cell.kind == CELL_BOOL)
		view_add(text, separator, "%s", cell.number ? "yes" : "no");
	else if (listing_cell_format(cell, &storage).text.len > 0)
		view_add(text, separator, "%.*s",
			 BYTES_ARG(listing_cell_format(cell, &storage).text));
}

void view_add_cell(struct view_text *text, const char *separator, struct listing_cell cell,
		   const struct screen *screen)
{
	struct listing_cell item;

	if (cell.kind != CELL_LIST)
		add_scalar(text, separator, cell, screen);
	for (; listing_list_next(&cell, &item); separator = ", ")
		add_scalar(text, separator, item, screen);
}

void view_add_short_id(struct view_row row, const struct column *id, struct view_text *out)
{
	const struct bytes text = column_read(row.table, row.index, id).text;

	view_add_cell(
		out, "",
		(struct listing_cell){.kind = CELL_TEXT, .text = text_prefix(text, SHORT_ID_LEN)},
		row.screen);
}

static void format_cell(struct view_row row, const struct view_column *column,
			struct view_text *out)
{
	out->s[0] = '\0';
	out->tone = TONE_PLAIN;
	if (column->format)
		column->format(row, out);
	else if (column->source)
		view_add_cell(out, "", column_read(row.table, row.index, column->source),
			      row.screen);
	else
		view_add_cell(out, "", table_get(row.table, row.index, column->title), row.screen);
}

/* --- Lines --- */

static void write_text(const struct screen *screen, struct bytes text, enum tone tone)
{
	static const char *const codes[] = {[TONE_GOOD] = "32",
					    [TONE_ACTIVE] = "36",
					    [TONE_WARNING] = "33",
					    [TONE_BAD] = "31",
					    [TONE_HEADING] = "1"};

	if (screen->has_colour && tone != TONE_PLAIN)
		fprintf(screen->out, "\033[%sm%.*s\033[0m", codes[tone], BYTES_ARG(text));
	else
		fprintf(screen->out, "%.*s", BYTES_ARG(text));
}

/* Returns the width that it has taken. */
static uint32_t write_cut(const struct screen *screen, const struct view_text *text, uint32_t width)
{
	const struct bytes whole = bytes_str(text->s);

	if (text_width(whole) <= width) {
		write_text(screen, whole, text->tone);
		return text_width(whole);
	}
	const struct bytes start = text_fit(whole, width - 1);

	write_text(screen, start, text->tone);
	write_text(screen, BYTES(ELLIPSIS), text->tone);
	return text_width(start) + 1;
}

/* The cursor is at `indent`, and stays at the end of the last line. */
static void write_wrapped(const struct screen *screen, const struct view_text *text,
			  uint32_t indent)
{
	const uint32_t width =
		screen->width > indent + NARROWEST_TEXT ? screen->width - indent : NARROWEST_TEXT;

	for (struct bytes rest = bytes_str(text->s); rest.len > 0;) {
		write_text(screen, text_take_line(&rest, width), text->tone);
		if (rest.len > 0)
			fprintf(screen->out, "\n%*s", (int)indent, "");
	}
}

void view_print_paragraph(const struct screen *screen, const struct view_text *text)
{
	if (!text->s[0])
		return;
	write_wrapped(screen, text, 0);
	fputc('\n', screen->out);
}

void view_print_line(const struct screen *screen, const struct view_text *text)
{
	(void)write_cut(screen, text, screen->width);
	fputc('\n', screen->out);
}

/* --- Fields --- */

void view_print_field(const struct screen *screen, const struct view_text *title,
		      uint32_t title_width, const struct view_text *text)
{
	const uint32_t indent = FIELD_INDENT + title_width + GAP;

	if (!text->s[0])
		return;
	fprintf(screen->out, "%*s", (int)FIELD_INDENT, "");
	const uint32_t taken = write_cut(
		screen, title, (uint32_t)max_u64(screen->width, NARROWEST_TEXT) - FIELD_INDENT);

	if (taken > title_width)
		fprintf(screen->out, "\n%*s", (int)indent, "");
	else
		fprintf(screen->out, "%*s", (int)(title_width - taken + GAP), "");
	write_wrapped(screen, text, indent);
	fputc('\n', screen->out);
}

uint32_t view_print_fields(struct view_row row, const struct view_column *columns)
{
	uint32_t title_width = 0;
	struct view_text text;

	for (const struct view_column *column = columns; column->title; column++) {
		format_cell(row, column, &text);
		if (text.s[0])
			title_width = (uint32_t)max_u64(title_width, strlen(column->title));
	}
	for (const struct view_column *column = columns; column->title; column++) {
		struct view_text title = {0};

		view_add(&title, "", "%s", column->title);
		format_cell(row, column, &text);
		view_print_field(row.screen, &title, title_width, &text);
	}
	return title_width;
}

/* --- Tables --- */

struct layout {
	const struct screen *screen;
	const struct table *table;
	struct view_table form;
	uint32_t column_count, row_count;
	uint32_t *order;                                             /* of the rows */
	uint32_t wanted[VIEW_COLUMNS_MAX], widths[VIEW_COLUMNS_MAX]; /* 0: it is left out */
};

static void format_at(const struct layout *layout, uint32_t row, uint32_t column,
		      struct view_text *out)
{
	format_cell((struct view_row){layout->screen, layout->table, row},
		    &layout->form.columns[column], out);
}

static int compare_rows(const void *a, const void *b, void *layout)
{
	const uint32_t first = *(const uint32_t *)a, second = *(const uint32_t *)b;
	struct view_text first_text, second_text;

	format_at(layout, first, 0, &first_text);
	format_at(layout, second, 0, &second_text);
	const int order = strverscmp(first_text.s, second_text.s);

	return order != 0 ? order : (first > second) - (first < second);
}

static void measure_columns(struct layout *layout)
{
	struct view_text text;

	for (uint32_t i = 0; i < layout->column_count; i++) {
		const struct view_column *column = &layout->form.columns[i];
		uint64_t width = 0;

		for (uint32_t row = 0; row < layout->row_count; row++) {
			format_at(layout, layout->order[row], i, &text);
			width = max_u64(width, text_width(bytes_str(text.s)));
		}
		if (width > 0)
			layout->wanted[i] = (uint32_t)max_u64(width, strlen(column->title));
		layout->widths[i] = column->min_width > 0 ? (uint32_t)min_u64(layout->wanted[i],
									      column->min_width)
							  : layout->wanted[i];
	}
}

static uint32_t line_width(const struct layout *layout)
{
	uint32_t total = 0;

	for (uint32_t i = 0; i < layout->column_count; i++)
		if (layout->widths[i] > 0)
			total += layout->widths[i] + (total > 0 ? GAP : 0);
	return total;
}

static bool drop_column(struct layout *layout)
{
	uint32_t chosen = 0, highest_rank = 0;

	for (uint32_t i = 0; i < layout->column_count; i++) {
		if (layout->widths[i] > 0 && layout->form.columns[i].drop_rank > highest_rank) {
			highest_rank = layout->form.columns[i].drop_rank;
			chosen = i;
		}
	}
	if (highest_rank > 0)
		layout->widths[chosen] = 0;
	return highest_rank > 0;
}

/* For a terminal that is too narrow even for the columns that stay. */
static bool narrow_widest_column(struct layout *layout)
{
	uint32_t widest = 0;

	for (uint32_t i = 1; i < layout->column_count; i++)
		if (layout->widths[i] > layout->widths[widest])
			widest = i;
	if (layout->widths[widest] <= NARROWEST_TEXT)
		return false;
	layout->widths[widest]--;
	return true;
}

static bool drop_last_column(struct layout *layout)
{
	uint32_t last = layout->column_count - 1;

	while (last > 0 && layout->widths[last] == 0)
		last--;
	if (last > 0)
		layout->widths[last] = 0;
	return last > 0;
}

static bool widen_narrowest_cut_column(struct layout *layout)
{
	uint32_t *narrowest = NULL;

	for (uint32_t i = 0; i < layout->column_count; i++)
		if (layout->widths[i] > 0 && layout->widths[i] < layout->wanted[i] &&
		    (!narrowest || layout->widths[i] < *narrowest))
			narrowest = &layout->widths[i];
	if (narrowest)
		++*narrowest;
	return narrowest != NULL;
}

static void fit_columns(struct layout *layout)
{
	while (line_width(layout) > layout->screen->width)
		if (!drop_column(layout) && !narrow_widest_column(layout) &&
		    !drop_last_column(layout))
			return;
	while (line_width(layout) < layout->screen->width)
		if (!widen_narrowest_cut_column(layout))
			return;
}

/* `row` is NULL for the titles. */
static void print_row(const struct layout *layout, const uint32_t *row)
{
	const struct screen *screen = layout->screen;
	uint32_t start = 0, cursor = 0;

	for (uint32_t i = 0; i < layout->column_count; i++) {
		const struct view_column *column = &layout->form.columns[i];
		struct view_text text = {.tone = TONE_HEADING};

		if (layout->widths[i] == 0)
			continue;
		if (row)
			format_at(layout, *row, i, &text);
		else
			view_add(&text, "", "%s", column->title);
		if (text.s[0]) {
			fprintf(screen->out, "%*s", (int)(start - cursor), "");
			if (column->wraps && layout->form.max_rows == 0)
				write_wrapped(screen, &text, start);
			else
				cursor = start + write_cut(screen, &text, layout->widths[i]);
		}
		start += layout->widths[i] + GAP;
	}
	fputc('\n', screen->out);
}

void view_print_table(const struct screen *screen, const struct table *table,
		      struct view_table form)
{
	struct layout layout = {
		.screen = screen, .table = table, .form = form, .row_count = table->row_count};

	if (table->row_count == 0)
		return;
	while (form.columns[layout.column_count].title)
		layout.column_count++;
	must(layout.column_count <= VIEW_COLUMNS_MAX);
	layout.order = must_calloc(table->row_count, sizeof(*layout.order));
	for (uint32_t row = 0; row < table->row_count; row++)
		layout.order[row] = row;
	if (form.is_sorted)
		qsort_r(layout.order, table->row_count, sizeof(*layout.order), compare_rows,
			&layout);
	if (form.max_rows > 0 && form.max_rows < table->row_count)
		layout.row_count = form.max_rows;
	measure_columns(&layout);
	fit_columns(&layout);
	print_row(&layout, NULL);
	for (uint32_t row = 0; row < layout.row_count; row++)
		print_row(&layout, &layout.order[row]);
	free(layout.order);
}

/* --- Live views --- */

void view_draw_page(const struct screen *screen, uint32_t height,
		    void (*draw)(const struct screen *screen, void *context), void *context)
{
	struct screen page = *screen;
	char *text = NULL;
	size_t size = 0;

	page.out = must_allocated(open_memstream(&text, &size), __FILE__, __LINE__);
	draw(&page, context);
	fclose(page.out);
	struct bytes rest = bytes_of(text, size);

	for (uint32_t row = 1; row <= height && rest.len > 0; row++) {
		const struct bytes line = bytes_split(rest, '\n', &rest);

		if (row < height)
			fprintf(screen->out, "%.*s\n", BYTES_ARG(line));
		else if (rest.len == 0) /* a line end here would scroll the first row away */
			fprintf(screen->out, "%.*s", BYTES_ARG(line));
		else
			fputs(ELLIPSIS, screen->out);
	}
	free(text);
}
