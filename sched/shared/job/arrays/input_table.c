/* Adding columns, rows and combinations. */
#include "sched/shared/job/arrays/input_table.h"

#include <fnmatch.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "core/base/text_value.h"
#include "sched/shared/job/arrays/row.h"

#define EXCERPT_MAX 60u

void input_table_init(struct input_table *table)
{
	*table = (struct input_table){.names = BUFFER_INIT(JOB_TEXT_MAX),
				      .rows = BUFFER_INIT(LINES_SIZE_MAX),
				      .warnings = BUFFER_INIT(INPUT_TABLE_WARNINGS_MAX),
				      .doubts = BUFFER_INIT(INPUT_TABLE_DOUBTS_MAX)};
}

void input_table_fini(struct input_table *table)
{
	buffer_fini(&table->names);
	buffer_fini(&table->rows);
	buffer_fini(&table->warnings);
	buffer_fini(&table->doubts);
	row_storage_fini(&table->job);
}

/* --- Messages --- */

bool input_table_fail(struct input_table *table, const char *format, ...)
{
	char error[sizeof(table->error)]; /* the arguments may include the previous one */
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(error, sizeof(error), format, arguments);
	va_end(arguments);
	text_sanitize(error, false);
	memcpy(table->error, error, strlen(error) + 1);
	return false;
}

bool input_table_fail_at(struct input_table *table, uint32_t line)
{
	return input_table_fail(table, "line %u: %s", line, table->error);
}

void input_table_warn(struct input_table *table, const char *format, ...)
{
	char warning[INPUT_TABLE_MESSAGE_MAX];
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(warning, sizeof(warning), format, arguments);
	va_end(arguments);
	text_sanitize(warning, false);
	if (table->warnings.len + strlen(warning) >= table->warnings.limit)
		return;
	buffer_must_append(&table->warnings, bytes_str(warning));
	buffer_must_append(&table->warnings, BYTES("\n"));
}

void input_table_doubt(struct input_table *table, uint32_t column, const char *format, ...)
{
	char message[INPUT_TABLE_MESSAGE_MAX];
	struct pack p = pack_to(&table->doubts);
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(message, sizeof(message), format, arguments);
	va_end(arguments);
	pack_u64(&p, column);
	pack_bin(&p, bytes_str(message));
	must_ok(pack_end(&p));
}

struct bytes input_table_excerpt(struct bytes value)
{
	return value.len > 0 ? text_prefix(value, EXCERPT_MAX) : BYTES("");
}

/* --- Building --- */

bool input_table_add_column(struct input_table *table, struct bytes name)
{
	const char *problem = column_name_problem(name);
	struct columns columns;

	columns_read(buffer_bytes(&table->names), &columns);
	if (problem)
		return input_table_fail(table, "`%.*s` cannot be the name of a column: %s",
					BYTES_ARG(input_table_excerpt(name)), problem);
	if (columns.count == COLUMNS_MAX)
		return input_table_fail(table, "more than the limit of %u columns", COLUMNS_MAX);
	if (columns_find(&columns, name) < columns.count)
		return input_table_fail(table, "two columns are named `%.*s`; rename one",
					BYTES_ARG(name));
	const uint32_t other = columns_find_variable(&columns, name);

	if (other < columns.count)
		return input_table_fail(
			table, "the columns `%.*s` and `%.*s` would both be $%s; rename one",
			BYTES_ARG(columns.names[other]), BYTES_ARG(name), column_variable(name).s);
	struct buffer names = BUFFER_INIT(table->names.limit);
	struct pack p = pack_message(&names, columns.count + 1);

	for (uint32_t i = 0; i < columns.count; i++)
		pack_text(&p, columns.names[i]);
	pack_text(&p, name);
	must_ok(pack_end(&p));
	buffer_fini(&table->names);
	table->names = names;
	return true;
}

bool input_table_add_header(struct input_table *table, const struct columns *header)
{
	for (uint32_t i = 0; i < header->count; i++) {
		uint32_t total = 0, occurrence = 0;

		for (uint32_t j = 0; j < header->count; j++) {
			total +=
				column_names_have_same_variable(header->names[i], header->names[j]);
			if (j == i)
				occurrence = total;
		}
		const struct column_name name =
			column_name_of(header->names[i], total > 1 ? occurrence : 0);

		if (!input_table_add_column(table, bytes_str(name.s)))
			return false;
	}
	return true;
}

/* Append a row that begins with the encoded values of `prefix`. */
static bool append_row(struct input_table *table, struct bytes prefix, const struct bytes *values,
		       uint32_t count)
{
	const size_t start = table->rows.len;
	enum err err = buffer_append(&table->rows, prefix);

	for (uint32_t i = 0; i < count && err == OK; i++) {
		if (values[i].len > 0 && memchr(values[i].data, 0, values[i].len))
			return input_table_fail(table, "a value contains a NUL byte");
		err = row_append_value(&table->rows, values[i]);
	}
	if (table->rows.len - start > LINE_LENGTH_MAX)
		return input_table_fail(table, "a row is longer than the limit of %u KiB",
					LINE_LENGTH_MAX >> 10);
	if (err != OK || buffer_append(&table->rows, BYTES("\n")) != OK)
		return input_table_fail(table, "the rows exceed the limit of %u MiB; split them",
					LINES_SIZE_MAX >> 20);
	table->lines.count++;
	return true;
}

bool input_table_add_row(struct input_table *table, const struct bytes *values, uint32_t count)
{
	return append_row(table, BYTES(""), values, count);
}

bool input_table_combine(struct input_table *table, struct bytes name, const struct bytes *values,
			 size_t count)
{
	const bool is_first = table->names.len == 0;

	if (!input_table_add_column(table, name))
		return false;
	if (count == 0)
		return input_table_fail(table, "`%.*s` has no values", BYTES_ARG(name));
	AUTO_BUFFER earlier = table->rows;
	struct bytes rest = is_first ? BYTES("\n") : buffer_bytes(&earlier);

	buffer_init(&table->rows, LINES_SIZE_MAX);
	table->lines.count = 0;
	while (rest.len > 0) {
		const struct bytes row = bytes_split(rest, '\n', &rest);

		for (size_t i = 0; i < count; i++)
			if (!append_row(table, row, &values[i], 1))
				return false;
	}
	return true;
}

/* Such as 1-5, 1..5 or {1..9..2}. A range ascends, unlike the month 2026-01. */
static bool is_range(const char *text)
{
	char *end;

	if (fnmatch("?([{])+([0-9])@(..|-)+([0-9])?(..+([0-9]))?([}])", text, FNM_EXTMATCH) != 0)
		return false;
	const unsigned long first = strtoul(text + strspn(text, "{"), &end, 10);

	return *end == '.' || first < strtoul(end + 1, NULL, 10);
}

/* Refuses a single value that was meant to be several. */
static bool check_list_is_expanded(struct input_table *table, struct bytes name,
				   struct bytes values)
{
	const struct bytes start = input_table_excerpt(text_trim(values));
	char text[EXCERPT_MAX + 1], advice[INPUT_TABLE_MESSAGE_MAX / 2];

	if (!bytes_to_string(start, text, sizeof(text)) || values.len == 0 || text[0] == '"' ||
	    memchr(values.data, ',', values.len))
		return true;
	if (is_range(text))
		snprintf(advice, sizeof(advice),
			 "for a range, write `--each %.*s=$(seq -s, FIRST LAST)`",
			 BYTES_ARG(input_table_excerpt(name)));
	else if (fnmatch("+([0-9.]) [0-9.]*", text, FNM_EXTMATCH) == 0 &&
		 !text[strspn(text, "0123456789. ")])
		snprintf(advice, sizeof(advice), "separate values with commas");
	else if (memchr(values.data, '*', values.len) || memchr(values.data, '\n', values.len))
		snprintf(advice, sizeof(advice),
			 "for files, use --each-file, and for lines --each-line");
	else
		return true;
	return input_table_fail(table,
				"`%s` would be one value; %s. If it is one, write '%.*s=\"VALUE\"'",
				text, advice, BYTES_ARG(input_table_excerpt(name)));
}

bool input_table_combine_list(struct input_table *table, struct bytes list)
{
	struct bytes rest, value;
	const struct bytes name = bytes_split(list, '=', &rest);
	size_t count = 0;
	const char *problem = NULL;

	if (name.len == list.len)
		return input_table_fail(table, "`%.*s` is not NAME=A,B,..., such as seed=1,2,3",
					BYTES_ARG(input_table_excerpt(list)));
	if (!check_list_is_expanded(table, name, rest))
		return false;
	struct bytes *values = must_calloc(rest.len + 1, sizeof(*values));

	while (text_list_next(&rest, LIST_COMMAS, &value)) {
		if (value.len == 0)
			problem = "an empty value";
		else if (value.data[0] == '"' && !memchr(value.data + 1, '"', value.len - 1))
			problem = "a comma within quotes";
		values[count++] = value;
	}
	const bool is_added =
		problem ? input_table_fail(table, "`%.*s` has %s; only a table file can hold that",
					   BYTES_ARG(input_table_excerpt(name)), problem)
			: input_table_combine(table, text_trim(name), values, count);

	free(values);
	return is_added;
}
