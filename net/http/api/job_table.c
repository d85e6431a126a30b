/* Builds a request's table from the text of a file and from lists. */
#include "net/http/api/job_table.h"

#include <stdlib.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "net/http/api/value.h"
#include "net/http/base/limits.h"
#include "net/table/table_file.h"

static_assert(HTTP_LARGE_BODY_MAX == 2 * LINES_SIZE_MAX + HTTP_BODY_MAX, "a table must fit a body");

static const struct api_field list_fields[] = {
	FIELD("name", STRING, "The column", .required = true, .min = 1, .max = COLUMN_NAME_MAX),
	FIELD("values", STRING, "Its values", .required = true, .list = true, .min_items = 1),
	{0},
};

const struct api_schema job_list_of_values_schema = {"EachRequest", list_fields, NULL};

bool job_table_is_requested(const json_t *input, const struct job_file *file)
{
	return value_has(input, "each_row") || value_has_content(input, "each") ||
	       file->each_row[0] || file->each.len > 0;
}

bool job_table_copy_text(struct api_call *call, const char *field, struct buffer *out)
{
	buffer_init(out, LINES_SIZE_MAX + 1); /* for lines_prepare() */
	const struct bytes text = value_bytes(call->input, field);

	if (text.len > LINES_SIZE_MAX)
		return api_fail(call, 413, field,
				"`%s` is larger than the limit of %u MiB; split it", field,
				LINES_SIZE_MAX >> 20);
	buffer_must_append(out, text);
	return true;
}

static bool read_rows(struct api_call *call, struct input_table *table)
{
	AUTO_BUFFER content = {0};

	if (!job_table_copy_text(call, "each_row", &content))
		return false;
	return table_file_read(&content, table) ||
	       api_fail(call, 400, "each_row", "`each_row`: %s", table->error);
}

static bool combine(const json_t *list, struct input_table *table)
{
	const json_t *items = json_object_get(list, "values");
	const size_t count = json_array_size(items);
	struct bytes *values = must_calloc(count + 1, sizeof(*values));

	for (size_t i = 0; i < count; i++)
		values[i] = bytes_str(json_string_value(json_array_get(items, i)));
	const bool is_added = input_table_combine(table, value_bytes(list, "name"), values, count);

	free(values);
	return is_added;
}

/* The request's lists replace those of the job file. */
static bool read_lists(const json_t *lists, const struct job_file *file, struct input_table *table)
{
	struct bytes rest = json_array_size(lists) > 0 ? BYTES("") : buffer_bytes(&file->each);

	while (rest.len > 0)
		if (!input_table_combine_list(table, bytes_split(rest, '\0', &rest)))
			return false;
	for (size_t i = 0; i < json_array_size(lists); i++)
		if (!combine(json_array_get(lists, i), table))
			return false;
	return true;
}

bool job_table_read(struct api_call *call, struct job_file *file, struct input_table *table)
{
	const json_t *input = call->input;
	const bool has_rows = value_has(input, "each_row");

	if (value_has(input, "each_line") || file->each_line[0])
		return api_fail(call, 400, "each_line",
				"`each_line` cannot be combined with `each_row` or `each`");
	if (file->each_row[0] && !has_rows)
		return api_fail(call, 400, "each_row",
				"the job file needs a table; give its contents in `each_row`");
	if (has_rows && !read_rows(call, table))
		return false;
	if (!read_lists(json_object_get(input, "each"), file, table))
		return api_fail(call, 400, "each", "`each`: %s", table->error);
	return input_table_attach(table, &file->submit.spec) ||
	       api_fail(call, 400, has_rows ? "each_row" : "each", "%s", table->error);
}
