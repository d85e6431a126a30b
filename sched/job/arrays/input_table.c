/* Adding columns, rows and combinations, and checking them against a job's command. */
#include "sched/job/arrays/input_table.h"

#include <ctype.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "core/base/text_value.h"
#include "sched/job/arrays/row.h"

#define EXCERPT_MAX     60u
#define RESPONSE_FIELDS 5u
/* The total size of the elements that one submission builds in order to check their rows. */
#define CHECKED_SIZE_MAX (64u << 20)

void input_table_init(struct input_table *table)
{
	*table = (struct input_table){.names = BUFFER_INIT(JOB_TEXT_MAX),
				      .rows = BUFFER_INIT(LINES_SIZE_MAX),
				      .warnings = BUFFER_INIT(INPUT_TABLE_WARNINGS_MAX)};
}

void input_table_fini(struct input_table *table)
{
	buffer_fini(&table->names);
	buffer_fini(&table->rows);
	buffer_fini(&table->warnings);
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

bool input_table_combine_list(struct input_table *table, struct bytes list)
{
	struct bytes rest, value;
	const struct bytes name = bytes_split(list, '=', &rest);
	size_t count = 0;
	const char *problem = NULL;

	if (name.len == list.len)
		return input_table_fail(table, "`%.*s` is not NAME=A,B,..., such as seed=1,2,3",
					BYTES_ARG(input_table_excerpt(list)));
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

/* --- Attaching --- */

/* Unlike the braces of JSON or awk. {}, {1}, {.} and {#} are habits from GNU parallel. But find and
 * regular expressions use {} and {1} too, so those do not count in a job that uses a column. */
static bool looks_like_name(struct bytes name, const struct columns *columns, bool uses_column)
{
	size_t digits = 0;

	if (columns_find_variable(columns, name) < columns->count)
		return true;
	while (digits < name.len && isdigit(name.data[digits]))
		digits++;
	if (digits == name.len)
		return !uses_column;
	for (size_t i = 0; i < name.len; i++)
		if (!isalnum(name.data[i]) && !strchr("_.#/%", name.data[i]) && name.data[i] < 0x80)
			return false;
	return true;
}

/* Braces in an argument with other syntax are left to the program. */
static bool has_unknown_name(struct bytes argument, const struct columns *columns, bool uses_column,
			     struct bytes *unknown)
{
	bool is_found = false;

	for (struct bytes before, name; placeholder_next(&argument, &before, &name);) {
		if (!placeholder_is_plain_text(before))
			return false;
		if (!is_found && columns_find(columns, name) == columns->count &&
		    looks_like_name(name, columns, uses_column)) {
			*unknown = name;
			is_found = true;
		}
	}
	return is_found && placeholder_is_plain_text(argument);
}

static bool has_column_in_command(const struct job_spec *spec, const struct columns *columns)
{
	struct unpack u;

	for (uint32_t i = 0; i < job_spec_step_count(spec); i++)
		for (uint32_t left = unpack_init_array(&u, job_spec_step(spec, i).command);
		     left > 0; left--)
			if (columns_appear_in(columns, unpack_text(&u, JOB_TEXT_MAX)))
				return true;
	return false;
}

static bool find_unknown_name(const struct job_spec *spec, const struct columns *columns,
			      struct bytes *name)
{
	const bool uses_column = has_column_in_command(spec, columns);
	struct unpack u;

	for (uint32_t i = 0; i < job_spec_step_count(spec); i++)
		for (uint32_t left = unpack_init_array(&u, job_spec_step(spec, i).command);
		     left > 0; left--)
			if (has_unknown_name(unpack_text(&u, JOB_TEXT_MAX), columns, uses_column,
					     name))
				return true;
	return false;
}

static bool find_misplaced(const struct job_spec *spec, const struct columns *columns,
			   struct misplaced_column *out)
{
	for (uint32_t i = 0; i < job_spec_step_count(spec); i++)
		if (columns_find_misplaced(columns, spec->exec_options.image.entrypoint,
					   job_spec_step(spec, i).command, out))
			return true;
	return false;
}

static bool is_ascii(struct bytes text)
{
	for (size_t i = 0; i < text.len; i++)
		if (text.data[i] >= 0x80)
			return false;
	return true;
}

/* Whether `text` has $COLUMN_name or ${COLUMN_name} for a name that is not ASCII. A shell ends the
 * variable's name at the first such character, and silently expands another one. */
static bool has_unreadable_variable(struct bytes text, const struct columns *columns,
				    struct bytes *name)
{
	while (text.len > 0) {
		(void)bytes_split(text, '$', &text);
		(void)bytes_strip_prefix(&text, BYTES("{"));
		if (!bytes_has_prefix(text, BYTES(COLUMN_VARIABLE_PREFIX)))
			continue;
		for (uint32_t i = 0; i < columns->count; i++) {
			*name = columns->names[i];
			if (!is_ascii(*name) &&
			    bytes_has_prefix(text, bytes_str(column_variable(*name).s)))
				return true;
		}
	}
	return false;
}

static bool find_unreadable_variable(const struct job_spec *spec, const struct columns *columns,
				     struct bytes *name)
{
	struct unpack u;

	for (uint32_t i = 0; i < job_spec_step_count(spec); i++)
		for (uint32_t left = unpack_init_array(&u, job_spec_step(spec, i).command);
		     left > 0; left--)
			if (has_unreadable_variable(unpack_text(&u, JOB_TEXT_MAX), columns, name))
				return true;
	return false;
}

static bool refuse_unreadable_variable(struct input_table *table, struct bytes name)
{
	return input_table_fail(table,
				"a script or a text cannot contain {%.*s}, and a shell cannot read "
				"its variable, whose name is not ASCII; rename the column, or pass "
				"it as an argument: `sh -c 'PROGRAM \"TEXT $1\"' sh '{%.*s}'`",
				BYTES_ARG(input_table_excerpt(name)), BYTES_ARG(name));
}

static bool refuse_misplaced(struct input_table *table, const struct misplaced_column *misplaced)
{
	const struct bytes name = input_table_excerpt(misplaced->name);
	const struct bytes argument = input_table_excerpt(misplaced->argument);
	const struct column_variable variable = column_variable(misplaced->name);

	if (misplaced->is_script && misplaced->argument.len == misplaced->name.len + strlen("{}"))
		return input_table_fail(table,
					"{%.*s} as a script would run a value as code; if the "
					"column holds commands, write the script as `eval \"$%s\"`",
					BYTES_ARG(name), variable.s);
	if (misplaced->is_script)
		return input_table_fail(table,
					"{%.*s} in the script `%.*s` would run a value as code; "
					"write \"$%s\" in its place",
					BYTES_ARG(name), BYTES_ARG(argument), variable.s);
	return input_table_fail(
		table,
		"{%.*s} in `%.*s` is beside spaces, quotes or brackets, where a "
		"value could run as code. In code, read the variable %s. For text, "
		"put the whole argument in a column, or let a shell join it: `sh -c "
		"'PROGRAM \"TEXT $%s\"'`",
		BYTES_ARG(name), BYTES_ARG(argument), variable.s, variable.s);
}

static bool check_placeholders(struct input_table *table, const struct job_spec *spec)
{
	char known[INPUT_TABLE_MESSAGE_MAX / 2] = "";
	struct misplaced_column misplaced;
	struct columns columns;
	struct bytes unknown, unreadable;

	columns_read(spec->columns, &columns);
	if (find_unreadable_variable(spec, &columns, &unreadable))
		return refuse_unreadable_variable(table, unreadable);
	for (uint32_t i = 0; i < columns.count; i++)
		text_append(known, sizeof(known), " {%.*s}", BYTES_ARG(columns.names[i]));
	if (!find_misplaced(spec, &columns, &misplaced)) {
		if (find_unknown_name(spec, &columns, &unknown))
			input_table_warn(table,
					 "{%.*s} is not a column, so it is passed as written; the "
					 "columns are%s",
					 BYTES_ARG(input_table_excerpt(unknown)), known);
		return true;
	}
	if (!is_ascii(misplaced.name))
		return refuse_unreadable_variable(table, misplaced.name);
	if (!misplaced.is_script && has_unknown_name(misplaced.argument, &columns, false, &unknown))
		return input_table_fail(
			table,
			"{%.*s} is not a column; to pass it as written, use `sh -c` "
			"with \"$%s\" for {%.*s}. The columns are%s",
			BYTES_ARG(input_table_excerpt(unknown)), column_variable(misplaced.name).s,
			BYTES_ARG(input_table_excerpt(misplaced.name)), known);
	return refuse_misplaced(table, &misplaced);
}

/* Trying a million rows would take seconds, so this skips those that cannot fail: a row that has
 * no empty value, and would fit even if each placeholder took all of it. A small request
 * can still describe terabytes of elements, so the work is bounded. The director cancels the
 * element of a bad row that was not tried, with the same reason. */
static bool check_rows(struct input_table *table, const struct job_spec *spec)
{
	const struct bytes commands = spec->steps.len > 0 ? spec->steps : spec->command;
	struct bytes rest = buffer_bytes(&table->rows);
	AUTO_ROW_STORAGE storage = {0};
	size_t placeholders = 0, checked_size = 0;

	for (size_t i = 0; i < commands.len; i++)
		placeholders += commands.data[i] == '{';
	for (uint32_t number = 1; rest.len > 0 && checked_size < CHECKED_SIZE_MAX; number++) {
		const struct bytes row = bytes_split(rest, '\n', &rest);
		const bool has_empty = row.data[0] == '\t' || memmem(row.data, row.len, "\t\t", 2);

		if (!has_empty && job_spec_size(spec) + placeholders * row.len <= JOB_TEXT_MAX)
			continue;
		struct job_spec element = *spec;
		const char *problem = columns_apply_row(&element, row, &storage);

		if (problem)
			return input_table_fail(table, "row %u: %s", number, problem);
		checked_size += job_spec_size(spec) + job_spec_size(&element);
	}
	return true;
}

bool input_table_attach(struct input_table *table, struct job_spec *spec)
{
	must(table->lines.count > 0);
	crypto_generichash(table->lines.hash.b, sizeof(table->lines.hash.b), table->rows.data,
			   table->rows.len, NULL, 0);
	job_spec_set_lines(spec, table->lines);
	spec->columns = buffer_bytes(&table->names);
	return check_placeholders(table, spec) && check_rows(table, spec);
}

/* --- The response of witan-fetch --- */

enum err input_table_encode(const struct input_table *table, struct buffer *out)
{
	struct pack p = pack_message(out, table->error[0] ? 1 : RESPONSE_FIELDS);

	pack_str(&p, table->error);
	if (table->error[0])
		return pack_end(&p);
	pack_bin(&p, buffer_bytes(&table->warnings));
	pack_raw(&p, buffer_bytes(&table->names));
	pack_u64(&p, table->lines.count);
	pack_bin(&p, buffer_bytes(&table->rows));
	return pack_end(&p);
}

static bool has_rows(struct bytes text, uint32_t count)
{
	if (text.len == 0 || text.data[text.len - 1] != '\n')
		return false;
	for (; text.len > 0 && count > 0; count--)
		if (bytes_split(text, '\n', &text).len == 0)
			return false;
	return text.len == 0 && count == 0;
}

bool input_table_decode(struct bytes response, struct input_table *table)
{
	struct unpack u = unpack_of(response);

	(void)unpack_array(&u, 1);
	unpack_str(&u, table->error, sizeof(table->error));
	if (unpack_err(&u) == OK && table->error[0])
		return false;
	const struct bytes warnings = unpack_bin(&u, INPUT_TABLE_WARNINGS_MAX);
	const struct bytes names = columns_decode(&u);
	const uint32_t count = unpack_u32(&u);
	const struct bytes rows = unpack_bin(&u, LINES_SIZE_MAX);

	if (unpack_err(&u) != OK || !has_rows(rows, count))
		return input_table_fail(table, "cannot decode the response of witan-fetch; check "
					       "that it has the same version as witan");
	buffer_must_append(&table->warnings, warnings);
	buffer_must_append(&table->names, names);
	buffer_must_append(&table->rows, rows);
	table->lines.count = count;
	return true;
}
