/* Replaces the columns in paths by values, or by wildcards. */
#include "sched/shared/job/arrays/row_paths.h"

#include <limits.h>
#include <string.h>

#include "core/base/bytes_ops.h"

#define ERROR_TOO_LONG "the path is too long"

static bool ends_with_escape(struct bytes text)
{
	size_t count = 0;

	while (count < text.len && text.data[text.len - 1 - count] == '\\')
		count++;
	return count % 2 == 1;
}

/* Consume `rest` up to the end of the next column's placeholder. */
static bool next_column(const struct columns *columns, struct bytes *rest, struct bytes *before,
			uint32_t *column)
{
	struct bytes unread = *rest;

	for (struct bytes skipped, name; placeholder_next(&unread, &skipped, &name);) {
		*column = columns_find(columns, name);
		if (*column == columns->count || ends_with_escape(skipped))
			continue;
		*before = bytes_of(rest->data, (size_t)(name.data - 1 - rest->data));
		*rest = unread;
		return true;
	}
	return false;
}

bool row_path_has_column(const struct columns *columns, struct bytes path)
{
	struct bytes before;
	uint32_t column;

	return next_column(columns, &path, &before, &column);
}

static enum err append_value(struct buffer *out, struct bytes value, enum row_path_kind kind)
{
	enum err err = OK;

	for (size_t i = 0; i < value.len && err == OK; i++) {
		if (kind == ROW_PATH_DOWNLOAD && strchr("\\*?[]{},", value.data[i]))
			err = buffer_append(out, BYTES("\\"));
		if (err == OK)
			err = buffer_append(out, bytes_of(value.data + i, 1));
	}
	return err;
}

static uint32_t count_parents(struct bytes path)
{
	uint32_t count = 0;

	while (path.len > 0)
		count += bytes_equal(bytes_split(path, '/', &path), BYTES(".."));
	return count;
}

static const char *check_expanded(struct bytes path, struct bytes expanded)
{
	if (expanded.data[0] == '/' && path.data[0] != '/')
		return "it is an absolute path, and a value cannot lead out of its directory";
	if (count_parents(expanded) > count_parents(path))
		return "it has `..`, and a value cannot lead out of its directory";
	if (memchr(expanded.data, '\n', expanded.len))
		return "it has a line break";
	return NULL;
}

/* Whether what follows an empty value leaves the path with the name of the directory before it. */
static bool names_only_directory(struct bytes before, struct bytes after)
{
	return (before.len == 0 || before.data[before.len - 1] == '/') &&
	       bytes_trim(after, "/").len == 0;
}

const char *row_path_expand(struct bytes path, const struct columns *row, enum row_path_kind kind,
			    struct buffer *out)
{
	struct bytes rest = path, before;
	bool lacks_name = false;
	uint32_t column;

	buffer_clear(out);
	while (next_column(row, &rest, &before, &column)) {
		if (buffer_append(out, before) != OK ||
		    append_value(out, row->values[column], kind) != OK)
			return ERROR_TOO_LONG;
		lacks_name = row->values[column].len == 0 &&
			     names_only_directory(buffer_bytes(out), rest);
	}
	if (buffer_append(out, rest) != OK || out->len >= PATH_MAX)
		return ERROR_TOO_LONG;
	if (out->len == 0)
		return NULL;
	if (lacks_name)
		return "a value is empty, so it names a whole directory";
	return check_expanded(path, buffer_bytes(out));
}

/* `pattern` is consumed. Its braces have been expanded, so those that remain are literal. */
static const char *add_download(struct buffer *pattern, struct buffer *out)
{
	if (buffer_append(pattern, bytes_of("", 1)) != OK)
		return ERROR_TOO_LONG;
	return job_files_add_download(out, (const char *)pattern->data);
}

const char *row_paths_expand_downloads(struct bytes patterns, const struct columns *row,
				       struct buffer *out)
{
	AUTO_BUFFER expanded = BUFFER_INIT(DOWNLOAD_TEXT_MAX);
	const char *problem = NULL;

	while (patterns.len > 0 && !problem) {
		const struct bytes pattern = bytes_split(patterns, '\n', &patterns);

		problem = row_path_expand(pattern, row, ROW_PATH_DOWNLOAD, &expanded);
		if (!problem)
			problem = expanded.len > 0 ? add_download(&expanded, out) : "it is empty";
	}
	return problem;
}

void value_shapes_add(struct value_shapes *shapes, const struct columns *row)
{
	for (uint32_t i = 0; i < row->count; i++) {
		struct bytes value = row->values[i];

		if (value.len == 0) /* what follows it may start with a dot */
			shapes->is_hidden[i] = true;
		else if (memchr(value.data, '/', value.len))
			shapes->has_slash[i] = true;
		while (value.len > 0) {
			const struct bytes component = bytes_split(value, '/', &value);
			const bool is_prefix = value.len > 0 && bytes_equal(component, BYTES("."));

			if (component.len > 0 && component.data[0] == '.' && !is_prefix)
				shapes->is_hidden[i] = true;
		}
	}
}

/* Removes the last component, which may be empty. */
static void cut_to_directory(struct buffer *path)
{
	while (path->len > 0 && path->data[path->len - 1] != '/')
		path->len--;
}

static bool ends_with_star(const struct buffer *pattern)
{
	return pattern->len > 0 && pattern->data[pattern->len - 1] == '*' &&
	       !ends_with_escape(bytes_of(pattern->data, pattern->len - 1));
}

const char *row_path_widen(struct bytes pattern, const struct columns *columns,
			   const struct value_shapes *shapes, struct buffer *out)
{
	AUTO_BUFFER wide = BUFFER_INIT(DOWNLOAD_TEXT_MAX);
	struct bytes before;
	uint32_t column;
	enum err err = OK;

	while (err == OK && next_column(columns, &pattern, &before, &column)) {
		err = buffer_append(&wide, before);
		const bool starts_component = wide.len == 0 || wide.data[wide.len - 1] == '/';
		const bool has_slash = shapes->has_slash[column];
		const bool needs_whole_directory =
			starts_component ? shapes->is_hidden[column] : has_slash;

		if (needs_whole_directory) {
			cut_to_directory(&wide);
			pattern = BYTES(".");
		} else if (err == OK && has_slash) {
			err = buffer_append(&wide, BYTES("**/*"));
		} else if (err == OK && !ends_with_star(&wide)) {
			err = buffer_append(&wide, BYTES("*"));
		}
	}
	if (err != OK || buffer_append(&wide, pattern) != OK)
		return ERROR_TOO_LONG;
	return add_download(&wide, out);
}
