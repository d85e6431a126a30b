/* Finds a missing header, units, totals and decimal commas. It never changes a row. */
#include <ctype.h>
#include <fnmatch.h>
#include <math.h>
#include <stdlib.h>

#include "core/base/bytes_ops.h"
#include "net/table/internal.h"

#define NUMBER_TEXT_MAX 64u
/* A spreadsheet adds exact values, and writes rounded ones. */
#define TOTAL_TOLERANCE 0.05

#define THREE_DIGITS    "[0-9][0-9][0-9]"
/* 0,5 or 1.234,5 or 1,234.5 */
#define NUMBER_WITH_COMMA                                                                          \
	"?(-)+([0-9])@(*(." THREE_DIGITS "),+([0-9])|+(," THREE_DIGITS ")?(.+([0-9])))"
#define TOTAL_LABEL "@(total|totals|grand total|sum)?(:)"
/* What stands for a number, and so is no unit. */
#define NO_NUMBER "@(|na|n/a|nan|none|null|inf|-inf|auto|default|all)"

static bool read_number(struct bytes value, double *number)
{
	char text[NUMBER_TEXT_MAX], *end;

	if (value.len == 0 || !isdigit(value.data[value.len - 1]) ||
	    !bytes_to_string(value, text, sizeof(text)))
		return false;
	*number = strtod(text, &end);
	return *end == '\0';
}

bool value_is_number(struct bytes value)
{
	double number;

	return read_number(value, &number);
}

static bool matches(struct bytes value, const char *pattern)
{
	char text[NUMBER_TEXT_MAX];

	return bytes_to_string(value, text, sizeof(text)) &&
	       fnmatch(pattern, text, FNM_EXTMATCH | FNM_CASEFOLD) == 0;
}

static bool is_number_with_comma(struct bytes value)
{
	return bytes_before(value, ',').len < value.len && matches(value, NUMBER_WITH_COMMA);
}

/* Whole numbers beside words are ordinary names, as in `district,2018`. */
void row_review_header(struct input_table *table, const struct csv_row *header)
{
	const struct columns *columns = &header->columns;
	uint32_t number_count = 0, doubtful = 0;
	bool has_fraction = false;

	for (uint32_t i = 0; i < columns->count; i++) {
		const struct bytes name = columns->names[i];

		if (header->is_name_quoted[i] ||
		    !(value_is_number(name) || is_number_with_comma(name)))
			continue;
		number_count++;
		if (!matches(name, "+([0-9])")) {
			has_fraction = true;
			doubtful = i;
		}
	}
	if (has_fraction || number_count == columns->count)
		input_table_doubt(
			table, INPUT_TABLE_NO_COLUMN,
			"line %u of the table would not run, because it is taken for the names of "
			"the columns; add a header above it. If `%.*s` is a name, put it in double "
			"quotes",
			header->line, BYTES_ARG(columns->names[doubtful]));
}

/* Where commas separate the cells, such a value needs its quotes, so those of the name count. */
static void review_comma(struct row_review *review, struct input_table *table,
			 const struct csv_row *row, uint32_t column)
{
	const bool needs_quotes = row->delimiter == ',';
	const bool is_meant =
		needs_quotes ? row->is_name_quoted[column] : row->is_value_quoted[column];

	if (is_meant || review->has_comma[column])
		return;
	review->has_comma[column] = true;
	input_table_doubt(table, column,
			  "line %u of the table has `%.*s` for `%.*s`, which most programs "
			  "misread; write numbers as 1234.5. To pass the comma, put %s in double "
			  "quotes",
			  row->line, BYTES_ARG(row->columns.values[column]),
			  BYTES_ARG(input_table_excerpt(row->columns.names[column])),
			  needs_quotes ? "the column's name" : "each such value");
}

/* Add the row to the sums. Returns whether one of its numbers may be the sum of those above it. One with a
 * comma may be, because its value is not known. */
static bool add_to_sums(struct row_review *review, const struct columns *row)
{
	bool may_have_sum = false;

	for (uint32_t i = 0; i < row->count; i++) {
		double number;

		if (is_number_with_comma(row->values[i]))
			may_have_sum = true;
		if (!read_number(row->values[i], &number))
			continue;
		if (review->has_comma[i] ||
		    fabs(number - review->sum[i]) <= TOTAL_TOLERANCE * fabs(number))
			may_have_sum = true;
		review->sum[i] += number;
	}
	return may_have_sum;
}

void row_review_add(struct row_review *review, struct input_table *table, const struct csv_row *row)
{
	const bool is_first = review->row_count++ == 0;
	bool has_number = false;

	for (uint32_t i = 0; i < row->columns.count; i++) {
		const struct bytes value = row->columns.values[i];
		const bool has_comma = is_number_with_comma(value);
		const bool is_number = has_comma || value_is_number(value);

		if (has_comma)
			review_comma(review, table, row, i);
		has_number = has_number || is_number;
		if (is_number)
			continue;
		if (is_first)
			review->starts_with_unit[i] =
				!row->is_value_quoted[i] && !matches(value, NO_NUMBER);
		else
			review->continues_with_text[i] = true;
	}
	if (is_first) {
		review->first_line = row->line;
		review->first_row_has_number = has_number;
	}
	const bool may_have_sum = add_to_sums(review, &row->columns);
	const bool may_be_total = !is_first && may_have_sum && !row->is_value_quoted[0];

	review->total_line =
		may_be_total && matches(row->columns.values[0], TOTAL_LABEL) ? row->line : 0;
}

bool row_review_finish(const struct row_review *review, struct input_table *table)
{
	const bool may_have_units = review->row_count > 2 && !review->first_row_has_number;
	struct columns columns;

	columns_read(buffer_bytes(&table->names), &columns);
	for (uint32_t i = 0; i < columns.count && may_have_units; i++)
		if (review->starts_with_unit[i] && !review->continues_with_text[i])
			return input_table_fail(
				table,
				"line %u is the only one without a number for `%.*s`; if it holds "
				"units or names, delete it. To run it, put that cell in double "
				"quotes",
				review->first_line, BYTES_ARG(columns.names[i]));
	if (review->total_line > 0)
		return input_table_fail(table,
					"line %u looks like a total; delete it. To run it, put its "
					"first cell in double quotes",
					review->total_line);
	return true;
}
