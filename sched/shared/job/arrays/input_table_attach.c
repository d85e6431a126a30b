/* Makes a job an array over a table, and tries its rows. */
#include <sodium.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "sched/shared/job/arrays/input_table.h"
#include "sched/shared/job/arrays/placeholder_check.h"
#include "sched/shared/job/arrays/table_command.h"

/* The total size of the elements that one submission builds in order to check their rows. */
#define CHECKED_SIZE_MAX (64u << 20)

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

/* After table_command_prepare(), the command also has the columns of the variables and the directory. */
static bool check_doubts(struct input_table *table, const struct job_spec *spec)
{
	struct unpack u = unpack_of(buffer_bytes(&table->doubts));
	struct columns columns;

	columns_read(spec->columns, &columns);
	const bool names_any = placeholder_is_in_command(spec, &columns);

	while (u.remaining.len > 0 && unpack_err(&u) == OK) {
		const uint32_t column = unpack_u32(&u);
		const struct bytes message = unpack_bin(&u, INPUT_TABLE_MESSAGE_MAX);
		const bool is_named = column < columns.count &&
				      placeholder_names_column(spec, columns.names[column]);

		if (is_named || !names_any)
			return input_table_fail(table, "%.*s", BYTES_ARG(message));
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
	return table_command_prepare(table, spec) && check_doubts(table, spec) &&
	       check_rows(table, spec);
}
