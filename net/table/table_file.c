/* Checks the encoding of a table file, and chooses its parser. */
#include "net/table/table_file.h"

#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/text.h"
#include "core/base/text_file.h"
#include "net/table/internal.h"

/* 0 if there is none. */
static uint32_t first_line_that_is_not_utf8(struct bytes text)
{
	for (uint32_t line = 1, code_point; text.len > 0;) {
		const size_t len = text_decode_utf8(text, &code_point);

		if (len == 0)
			return line;
		line += code_point == '\n';
		text = bytes_of(text.data + len, text.len - len);
	}
	return 0;
}

static bool is_workbook(struct bytes content)
{
	return bytes_has_prefix(content, BYTES("PK\x03\x04")) ||
	       bytes_has_prefix(content, BYTES("\xd0\xcf\x11\xe0"));
}

static bool read_text(struct bytes text, struct input_table *table)
{
	struct bytes start = bytes_trim(text, " \t\n");

	if (bytes_has_prefix(start, BYTES("{")))
		return table_read_json_lines(text, table);
	if (bytes_strip_prefix(&start, BYTES("[")) &&
	    bytes_has_prefix(bytes_trim(start, " \t\n"), BYTES("{")))
		return input_table_fail(table, "this is a JSON array; write one object on each "
					       "line, as `jq -c '.[]'` does");
	if (table_read_csv(text, table))
		return true;
	if (memmem(text.data, text.len, "\n{\"", 3))
		return input_table_fail(table, "this looks like JSON Lines, but the first line is "
					       "not an object; delete it");
	return false;
}

bool table_file_read(struct buffer *content, struct input_table *table)
{
	if (is_workbook(buffer_bytes(content)))
		return input_table_fail(table, "this is a workbook or a ZIP archive; save the "
					       "sheet as CSV UTF-8");
	const char *problem = text_file_normalize(content);

	if (problem)
		return input_table_fail(table, "%s; save it as CSV UTF-8", problem);
	const struct bytes text = buffer_bytes(content);
	const uint32_t line = first_line_that_is_not_utf8(text);

	if (line > 0)
		return input_table_fail(table, "line %u is not UTF-8; save the file as CSV UTF-8",
					line);
	if (text.len > 0 && !read_text(text, table))
		return false;
	if (table->lines.count > 0)
		return true;
	return input_table_fail(table, "%s, so nothing would run",
				table->names.len > 0 ? "there are no rows below the column names"
						     : "the table is empty");
}
