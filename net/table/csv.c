/* CSV and TSV with libcsv. The first row that is not empty names the columns. */
#include <csv.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "core/base/text_value.h"
#include "net/table/internal.h"

#define HEADER_HINT "the first line must name the columns, with no title above it"
/* Never in the text, so it turns quoting off. */
#define NO_QUOTE '\0'
/* The names of a survey's columns are whole questions. */
#define HEADER_LENGTH_MAX (256u << 10)

struct reader {
	struct input_table *table;
	uint8_t quote;
	bool has_failed;
	uint32_t line; /* being parsed */

	/* The current row. Cells beyond COLUMNS_MAX are only counted. */
	struct buffer cells; /* allocated in full, so it never moves */
	struct bytes values[COLUMNS_MAX];
	bool is_quoted[COLUMNS_MAX];
	bool has_quote; /* in the cell that is being parsed */
	uint32_t cell_count;
	uint32_t width; /* up to its last cell that is not empty */

	uint32_t header_line, header_width; /* 0 before the header */
	bool is_named[COLUMNS_MAX];
	bool has_row_names;   /* there has been a warning */
	struct buffer header; /* the cells of that line */
	struct csv_row row;
	struct row_review review;
};

/* --- Rows --- */

static void init_cells(struct reader *r)
{
	buffer_init(&r->cells, r->header.len > 0 ? LINE_LENGTH_MAX : HEADER_LENGTH_MAX);
	const uint8_t *storage = buffer_reserve(&r->cells, r->cells.limit);
	must(storage);
}

static const char *delimiter_name(uint8_t delimiter)
{
	if (delimiter == '\t')
		return "a tab";
	if (delimiter == ';')
		return "a semicolon";
	return delimiter == ',' ? "a comma" : "the separator";
}

/* 1, and then no 2, starts a file without a header. With it, {1} would silently skip that row. */
static bool is_first_numbered_row(const struct reader *r)
{
	return !r->is_quoted[0] && bytes_equal(text_trim(r->values[0]), BYTES("1")) &&
	       (r->width == 1 || !bytes_equal(text_trim(r->values[1]), BYTES("2")));
}

static bool read_header(struct reader *r)
{
	struct columns *header = &r->row.columns;

	if (r->width > COLUMNS_MAX)
		return input_table_fail(r->table, "more than the limit of %u columns", COLUMNS_MAX);
	if (is_first_numbered_row(r))
		return input_table_fail(r->table, "`1` is a value, not a name; " HEADER_HINT
						  ". If it is a name, put it in double quotes");
	/* A name that is wrapped within its cell has a line break. */
	for (size_t i = 0; i < r->cells.len; i++)
		if (r->cells.data[i] == '\n')
			r->cells.data[i] = ' ';
	for (uint32_t i = 0; i < r->width; i++) {
		const struct bytes name = text_trim(r->values[i]);

		r->is_named[i] = name.len > 0;
		if (!r->is_named[i])
			continue;
		r->row.is_name_quoted[header->count] = r->is_quoted[i];
		header->names[header->count++] = name;
	}
	if (!input_table_add_header(r->table, header))
		return false;
	row_review_header(r->table, &r->row);
	r->header = r->cells;
	init_cells(r);
	r->header_line = r->row.line;
	r->header_width = r->width;
	return true;
}

static bool fail_unnamed(const struct reader *r, uint32_t column)
{
	return input_table_fail(r->table,
				"column %u has a value, but no name in line %u; " HEADER_HINT
				", and a value that contains %s needs double quotes",
				column + 1, r->header_line, delimiter_name(r->row.delimiter));
}

/* pandas and R write the rows' numbers or names into a first column without a name. Numbers change
 * when rows are added, so they must not become values. */
static void skip_row_name(struct reader *r, struct bytes value)
{
	if (r->has_row_names || value.len == 0 || value_is_number(value))
		return;
	r->has_row_names = true;
	input_table_warn(r->table, "column 1 has no name, so it is left out; name it to use `%.*s`",
			 BYTES_ARG(input_table_excerpt(value)));
}

static bool repeats_header(const struct columns *row)
{
	bool has_text = false;

	for (uint32_t i = 0; i < row->count; i++) {
		if (!bytes_equal(row->names[i], row->values[i]))
			return false;
		has_text = has_text || !value_is_number(row->names[i]);
	}
	return row->count > 1 && has_text; /* a single value, or numbers, may do so by chance */
}

static bool read_row(struct reader *r)
{
	uint32_t count = 0;

	if (r->width > r->header_width)
		return fail_unnamed(r, r->width - 1);
	if (r->cell_count < r->header_width)
		return input_table_fail(r->table,
					"it has %u of the %u cells in line %u; add the missing "
					"ones, or delete it if it is a note",
					r->cell_count, r->header_width, r->header_line);
	for (uint32_t i = 0; i < r->header_width; i++) {
		if (r->is_named[i]) {
			r->row.is_value_quoted[count] = r->is_quoted[i];
			r->row.columns.values[count++] = r->values[i];
		} else if (i == 0) {
			skip_row_name(r, text_trim(r->values[0]));
		} else if (text_trim(r->values[i]).len > 0) {
			return fail_unnamed(r, i);
		}
	}
	if (repeats_header(&r->row.columns))
		return input_table_fail(r->table, "it repeats the column names; delete it");
	row_review_add(&r->review, r->table, &r->row);
	return input_table_add_row(r->table, r->row.columns.values, count);
}

static void fail_in_row(struct reader *r)
{
	(void)input_table_fail_at(r->table, r->row.line);
	r->has_failed = true;
}

/* --- libcsv --- */

static void on_cell(void *data, size_t len, void *context)
{
	struct reader *r = context;
	const struct bytes cell = len > 0 ? bytes_of(data, len) : BYTES("");
	const size_t start = r->cells.len;

	if (r->has_failed)
		return;
	if (r->quote == NO_QUOTE && bytes_has_prefix(cell, BYTES("\""))) {
		r->has_failed = true;
		return;
	}
	if (buffer_append(&r->cells, cell) != OK) {
		(void)input_table_fail(r->table, "a row is longer than the limit of %zu KiB",
				       r->cells.limit >> 10);
		fail_in_row(r);
		return;
	}
	if (r->cell_count < COLUMNS_MAX) {
		r->values[r->cell_count] = bytes_of(r->cells.data + start, len);
		r->is_quoted[r->cell_count] = r->has_quote && r->quote != NO_QUOTE;
	}
	r->has_quote = false;
	r->cell_count++;
	if (text_trim(cell).len > 0)
		r->width = r->cell_count;
}

static void on_row(int terminator, void *context)
{
	struct reader *r = context;

	(void)terminator;
	if (!r->has_failed && r->width > 0 && !(r->header_line ? read_row(r) : read_header(r)))
		fail_in_row(r);
	buffer_clear(&r->cells);
	r->cell_count = r->width = 0;
	r->row.line = r->line + 1;
}

/* libcsv does not say whether a cell was quoted, so it gets at most one cell at a time. */
static bool parse_line(struct reader *r, struct csv_parser *parser, struct bytes line)
{
	while (line.len > 0) {
		const struct bytes cell = bytes_before(line, r->row.delimiter);
		const size_t len = cell.len < line.len ? cell.len + 1 : cell.len;

		if (bytes_before(cell, '"').len < cell.len)
			r->has_quote = true;
		if (csv_parse(parser, line.data, len, on_cell, on_row, r) != len)
			return false;
		line = bytes_of(line.data + len, line.len - len);
	}
	return csv_parse(parser, "\n", 1, on_cell, on_row, r) == 1;
}

/* Returns false if the quotes are wrong. For other failures, see `has_failed`. */
static bool parse(struct reader *r, struct bytes text)
{
	struct csv_parser parser;
	bool is_valid = true;

	const int result = csv_init(&parser, CSV_STRICT | CSV_STRICT_FINI | CSV_REPALL_NL);
	must(result == 0);
	csv_set_delim(&parser, r->row.delimiter);
	csv_set_quote(&parser, r->quote);
	csv_set_blk_size(&parser, 1u << 20); /* an unclosed quote takes the rest of the file */
	for (; text.len > 0 && is_valid && !r->has_failed; r->line++)
		is_valid = parse_line(r, &parser, bytes_split(text, '\n', &text));
	is_valid = is_valid && csv_fini(&parser, on_cell, on_row, r) == 0;
	csv_free(&parser);
	return is_valid || r->has_failed;
}

/* --- Dialects --- */

/* That of the first line that is not blank, outside quotes. Commas come last, because files with
 * another delimiter do not quote them. */
static uint8_t find_delimiter(struct bytes text)
{
	static const char candidates[] = "\t;,";
	const char *best = NULL;
	bool is_quoted = false, is_blank = true;

	for (size_t i = 0; i < text.len; i++) {
		const char *candidate = is_quoted ? NULL : strchr(candidates, text.data[i]);

		if (candidate && (!best || candidate < best))
			best = candidate;
		is_quoted ^= text.data[i] == '"';
		is_blank = is_blank && strchr(" \t\n", text.data[i]);
		if (text.data[i] == '\n' && is_blank)
			best = NULL;
		if (text.data[i] == '\n' && !is_quoted && !is_blank)
			break;
	}
	return best ? (uint8_t)*best : ',';
}

static void reader_init(struct reader *r, struct bytes *text, struct input_table *table,
			uint8_t quote)
{
	struct bytes rest, first = text_unquote(bytes_split(*text, '\n', &rest));

	*r = (struct reader){.table = table, .quote = quote, .line = 1};
	/* Excel's way to declare the delimiter. */
	if (bytes_strip_prefix(&first, BYTES("sep=")) && first.len == 1) {
		r->row.delimiter = first.data[0];
		r->line++;
		*text = rest;
	} else {
		r->row.delimiter = find_delimiter(*text);
	}
	r->row.line = r->line;
	init_cells(r);
}

/* `bad_quote_line` is 0 unless the quotes are wrong. */
static bool read_with_quote(struct bytes text, struct input_table *table, uint8_t quote,
			    uint32_t *bad_quote_line)
{
	struct reader r;

	reader_init(&r, &text, table, quote);
	const bool has_valid_quotes = parse(&r, text);

	buffer_fini(&r.cells);
	buffer_fini(&r.header);
	*bad_quote_line = has_valid_quotes ? 0 : r.row.line;
	return has_valid_quotes && !r.has_failed && row_review_finish(&r.review, table);
}

/* Many programs never quote, and write 3.5" as it is. That is unambiguous if no cell starts with a
 * quote. */
bool table_read_csv(struct bytes text, struct input_table *table)
{
	uint32_t line, unused;

	if (read_with_quote(text, table, '"', &line))
		return true;
	if (line == 0)
		return false;
	input_table_fini(table);
	input_table_init(table);
	if (read_with_quote(text, table, NO_QUOTE, &unused))
		return true;
	if (table->error[0])
		return false;
	return input_table_fail(table,
				"line %u: a double quote is not closed, or is inside a value; put "
				"the whole value in quotes, and write each quote within it twice",
				line);
}
