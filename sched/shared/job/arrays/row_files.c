/* Encodes the files of rows, and applies them to an array and its elements. */
#include "sched/shared/job/arrays/row_files.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/codec.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "sched/shared/job/arrays/row.h"
#include "sched/shared/job/arrays/row_paths.h"
#include "sched/shared/job/arrays/shared_downloads.h"
#include "sched/shared/proto/files/part_selection.h"

#define BASE64_VARIANT sodium_base64_VARIANT_ORIGINAL_NO_PADDING
#define SHOWN_PATH_MAX 200u

CODEC_ADAPTERS(blob_id, struct blob_id, blob_id_encode(p, value), *value = blob_id_decode(u));

CODEC_TABLE(row_files, row_files, FIELD_TEXT(download, DOWNLOAD_TEXT_MAX),
	    FIELD_BIN(shared, BLOB_ROOT_SIZE_MAX), FIELD_CUSTOM(whole, blob_id),
	    FIELD_BIN(own, LINE_LENGTH_MAX));

enum err row_files_encode(const struct row_files *files, struct buffer *out)
{
	return codec_encode(row_files_table(), files, out);
}

struct bytes row_files_consume(struct unpack *u)
{
	const struct bytes start = u->remaining;
	struct row_files files;

	unpack_skip(u, 1);
	const struct bytes encoded = unpack_since(u, start);

	if (unpack_err(u) == OK && codec_decode(row_files_table(), encoded, &files) != OK)
		unpack_fail(u, ERR_MALFORMED);
	return encoded;
}

struct row_files row_files_of(const struct job_spec *spec)
{
	struct row_files files = {0};

	if (spec->row_files.len > 0)
		must_ok(codec_decode(row_files_table(), spec->row_files, &files));
	return files;
}

struct bytes row_files_download(const struct job_spec *spec)
{
	const struct bytes with_columns = row_files_of(spec).download;

	return with_columns.len > 0 ? with_columns : spec->exec_options.files.download;
}

struct blob_id row_files_stored_upload(const struct job_spec *spec)
{
	const struct blob_id whole = row_files_of(spec).whole;

	return whole.size > 0 ? whole : spec->exec_options.files.upload;
}

const char *row_files_check(const struct job_spec *spec)
{
	const struct row_files files = row_files_of(spec);

	if (spec->row_files.len == 0)
		return NULL;
	if (spec->columns.len == 0 || files.whole.size > 0 || files.own.len > 0)
		return "only an array over a table can have files for each row";
	if (files.shared.len > 0 && spec->exec_options.files.upload.parts_size == 0)
		return "the rows select files, but the job has no upload with parts";
	if (files.download.len > 0 && spec->exec_options.files.download.len == 0)
		return "the rows have download paths, but the array has none";
	return NULL;
}

/* --- Elements --- */

enum err row_files_append_selection(struct buffer *row, struct bytes selection)
{
	const size_t size = sodium_base64_encoded_len(selection.len, BASE64_VARIANT);
	char *text = (char *)buffer_reserve(row, size);

	if (!text)
		return ERR_FULL;
	sodium_bin2base64(text, size, selection.data, selection.len, BASE64_VARIANT);
	text[size - 1] = '\t';
	row->len += size;
	return OK;
}

struct bytes row_files_take_selection(struct bytes *line)
{
	const size_t end = line->len > 0 ? line->len - 1 : 0;

	line->len = end;
	while (line->len > 0 && line->data[line->len - 1] != '\t')
		line->len--;
	return bytes_of(line->data + line->len, end - line->len);
}

static bool select_upload(struct job_spec *element, struct bytes shared, struct bytes text,
			  struct buffer *row_files)
{
	struct blob_id *upload = &element->exec_options.files.upload;
	uint8_t encoded[LINE_LENGTH_MAX];
	struct row_selection selection;
	size_t len;

	if (sodium_base642bin(encoded, sizeof(encoded), (const char *)text.data, text.len, NULL,
			      &len, NULL, BASE64_VARIANT) != 0 ||
	    row_selection_decode(bytes_of(encoded, len), &selection) != OK)
		return false;
	const struct row_files files = {.shared = shared, .whole = *upload, .own = selection.own};

	buffer_init(row_files, JOB_SIZE_MAX);
	if (row_files_encode(&files, row_files) != OK)
		return false;
	selection.root.uid = upload->uid;
	*upload = selection.root;
	return true;
}

const char *row_files_apply(struct job_spec *element, const struct columns *row,
			    struct bytes selection, struct row_storage *storage)
{
	const struct row_files files = row_files_of(element);

	if (files.download.len > 0) {
		buffer_init(&storage->download, DOWNLOAD_TEXT_MAX);
		if (row_paths_expand_downloads(files.download, row, &storage->download))
			return "the values of its row make no valid download path";
		element->exec_options.files.download = buffer_bytes(&storage->download);
	}
	if (files.shared.len > 0 &&
	    !select_upload(element, files.shared, selection, &storage->row_files))
		return "its row does not select its files";
	element->row_files = buffer_bytes(&storage->row_files);
	return NULL;
}

/* --- The array's download paths --- */

void row_downloads_fini(struct row_downloads *downloads)
{
	buffer_fini(&downloads->patterns);
	buffer_fini(&downloads->row_files);
}

static bool fail_in_row(struct row_downloads *out, uint32_t number, struct bytes pattern,
			const char *problem)
{
	snprintf(out->error, sizeof(out->error), "row %u cannot download `%.*s`: %s", number,
		 BYTES_ARG(text_prefix(pattern, SHOWN_PATH_MAX)), problem);
	text_sanitize(out->error, false);
	return false;
}

static bool check_rows(struct row_downloads *out, const struct job_spec *spec, struct bytes rows,
		       struct columns *row, struct value_shapes *shapes)
{
	AUTO_BUFFER values = BUFFER_INIT(LINE_LENGTH_MAX);
	AUTO_BUFFER expanded = BUFFER_INIT(DOWNLOAD_TEXT_MAX);

	for (uint32_t number = 1; rows.len > 0; number++) {
		const struct bytes line = bytes_split(rows, '\n', &rows);

		if (!job_array_contains(&spec->array, number) ||
		    !row_decode(line, row->values, row->count, &values))
			continue;
		value_shapes_add(shapes, row);
		buffer_clear(&expanded);
		for (struct bytes rest = spec->exec_options.files.download; rest.len > 0;) {
			const struct bytes pattern = bytes_split(rest, '\n', &rest);
			const char *problem = row_paths_expand_downloads(pattern, row, &expanded);

			if (problem)
				return fail_in_row(out, number, pattern, problem);
		}
	}
	return true;
}

static bool check_names(struct row_downloads *out, struct bytes patterns,
			const struct columns *columns)
{
	for (struct bytes before, name;
	     columns->count > 0 && placeholder_next(&patterns, &before, &name);) {
		const bool is_escaped = before.len > 0 && before.data[before.len - 1] == '\\';

		if (is_escaped || name.len == 0 || memchr(name.data, ',', name.len) ||
		    memchr(name.data, '\n', name.len) ||
		    columns_find(columns, name) < columns->count)
			continue;
		name = text_prefix(name, COLUMN_NAME_MAX);
		snprintf(out->error, sizeof(out->error),
			 "{%.*s} in a download path is not a column; for a file with that text in "
			 "its "
			 "name, write '\\{%.*s}'",
			 BYTES_ARG(name), BYTES_ARG(name));
		text_sanitize(out->error, false);
		return false;
	}
	return true;
}

bool row_downloads_attach(struct row_downloads *out, struct job_spec *spec, struct bytes rows)
{
	const struct row_files files = {.download = spec->exec_options.files.download};
	struct value_shapes shapes = {0};
	const char *problem = NULL;
	struct columns columns;

	columns_read(spec->columns, &columns);
	if (!check_names(out, files.download, &columns) ||
	    !shared_downloads_check_rows(spec, rows, out->error, sizeof(out->error)))
		return false;
	if (!row_path_has_column(&columns, files.download))
		return true;
	if (!check_rows(out, spec, rows, &columns, &shapes))
		return false;
	buffer_init(&out->patterns, DOWNLOAD_TEXT_MAX);
	buffer_init(&out->row_files, JOB_SIZE_MAX);
	for (struct bytes rest = files.download; rest.len > 0 && !problem;)
		problem = row_path_widen(bytes_split(rest, '\n', &rest), &columns, &shapes,
					 &out->patterns);
	if (problem) {
		snprintf(out->error, sizeof(out->error), "download: %s", problem);
		return false;
	}
	must_ok(row_files_encode(&files, &out->row_files));
	spec->exec_options.files.download = buffer_bytes(&out->patterns);
	spec->row_files = buffer_bytes(&out->row_files);
	return true;
}
