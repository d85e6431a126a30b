/* Warnings about units, totals and decimal commas. They never change a row. */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "core/base/bytes_ops.h"
#include "net/table/internal.h"

#define NUMBER_TEXT_MAX 64u

bool value_is_number(struct bytes value)
{
	char text[NUMBER_TEXT_MAX], *end;

	if (value.len == 0 || !isdigit(value.data[value.len - 1]) ||
	    !bytes_to_string(value, text, sizeof(text)))
		return false;
	(void)strtod(text, &end);
	return *end == '\0';
}

/* Such as 0,5 or 1.234,5, or 1,234.5 */
static bool is_number_with_comma(struct bytes value)
{
	const uint8_t *comma = value.len > 0 ? memchr(value.data, ',', value.len) : NULL;

	if (!comma || comma == value.data || !isdigit(comma[-1]) ||
	    !isdigit(value.data[value.len - 1]))
		return false;
	for (size_t i = 0; i < value.len; i++)
		if (!strchr("0123456789,.-", value.data[i]))
			return false;
	return true;
}

static bool is_total(struct bytes value)
{
	char text[sizeof("grand total")];

	return bytes_to_string(value, text, sizeof(text)) &&
	       (!strcasecmp(text, "total") || !strcasecmp(text, "grand total") ||
		!strcasecmp(text, "sum"));
}

void row_review_add(struct row_review *review, struct input_table *table, const struct columns *row,
		    uint32_t line)
{
	const bool is_first = review->row_count++ == 0;
	bool *has_text = is_first ? review->starts_with_text : review->continues_with_text;

	if (is_first)
		review->first_line = line;
	review->total_line = is_total(row->values[0]) ? line : 0;
	for (uint32_t i = 0; i < row->count; i++) {
		const struct bytes value = row->values[i];

		if (!review->has_warned_of_comma && is_number_with_comma(value)) {
			input_table_warn(
				table,
				"line %u: `%.*s` is passed as written, with its comma; most "
				"programs expect numbers such as 1234.5",
				line, BYTES_ARG(input_table_excerpt(value)));
			review->has_warned_of_comma = true;
		}
		if (!has_text[i] && !(is_first && value.len == 0))
			has_text[i] = !value_is_number(value);
	}
}

void row_review_finish(const struct row_review *review, struct input_table *table)
{
	struct columns columns;

	columns_read(buffer_bytes(&table->names), &columns);
	for (uint32_t i = 0; i < columns.count && review->row_count > 2; i++) {
		if (!review->starts_with_text[i] || review->continues_with_text[i])
			continue;
		input_table_warn(table,
				 "line %u is the only one without a number for `%.*s`; if it holds "
				 "units or names, delete it, because it runs like any row",
				 review->first_line, BYTES_ARG(columns.names[i]));
		break;
	}
	if (review->total_line > 0)
		input_table_warn(table, "line %u looks like a total; it runs like any row",
				 review->total_line);
}
