/* Lists each row's paths for witan-files, and adds its selections to the rows. */
#include "cli/job/files/row_uploads.h"

#include <stdio.h>
#include <stdlib.h>

#include "cli/base/fail.h"
#include "cli/base/files.h"
#include "cli/job/files/files_child.h"
#include "cli/job/files/upload.h"
#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "core/base/string_order.h"
#include "core/base/text.h"
#include "core/os/fd.h"
#include "sched/shared/job/arrays/row.h"
#include "sched/shared/job/arrays/row_files.h"
#include "sched/shared/job/arrays/row_paths.h"
#include "sched/shared/job/spec/submit_request.h"
#include "sched/shared/proto/files/prepare_protocol.h"

#define END_OF_PATH bytes_of("", 1)

static bool exists_in(const char *directory, struct bytes path)
{
	char whole[2 * PATH_MAX];

	snprintf(whole, sizeof(whole), "%s/%.*s", path.data[0] == '/' ? "" : directory,
		 BYTES_ARG(path));
	return file_exists(whole);
}

static void add_path(struct buffer *paths, struct bytes path)
{
	buffer_must_append(paths, path);
	buffer_must_append(paths, END_OF_PATH);
}

static void split_paths(struct row_uploads *out, const struct upload_origin *origin,
			const struct line_file *inputs)
{
	struct columns columns;

	*out = (struct row_uploads){.shared.paths = BUFFER_INIT(SIZE_MAX),
				    .own = BUFFER_INIT(SIZE_MAX)};
	memcpy(out->shared.directory, origin->directory, sizeof(origin->directory));
	columns_read(buffer_bytes(&inputs->columns), &columns);
	for (struct bytes rest = buffer_bytes(&origin->paths); rest.len > 0;) {
		const struct bytes path = bytes_split(rest, '\0', &rest);
		const bool is_own =
			row_path_has_column(&columns, path) && !exists_in(origin->directory, path);

		add_path(is_own ? &out->own : &out->shared.paths, path);
	}
}

void row_uploads_init(struct row_uploads *out, const struct upload_origin *origin,
		      const struct line_file *inputs)
{
	split_paths(out, origin, inputs);
	if (inputs->own_upload[0])
		add_path(&out->own, bytes_str(inputs->own_upload));
}

void row_uploads_fini(struct row_uploads *uploads)
{
	upload_origin_fini(&uploads->shared);
	buffer_fini(&uploads->own);
}

/* --- The list of rows --- */

static int list_row(struct bytes paths, const struct columns *row, uint32_t number,
		    struct buffer *out)
{
	AUTO_BUFFER expanded = BUFFER_INIT(PATH_MAX);
	enum err err = OK;

	while (paths.len > 0 && err == OK) {
		const struct bytes path = bytes_split(paths, '\0', &paths);
		const char *problem = row_path_expand(path, row, ROW_PATH_UPLOAD, &expanded);

		if (problem)
			return fail(EXIT_USAGE, "row %u cannot upload `%.*s`: %s", number,
				    BYTES_ARG(path), problem);
		if (expanded.len > 0 && (err = buffer_append(out, buffer_bytes(&expanded))) == OK)
			err = buffer_append(out, END_OF_PATH);
	}
	if (err != OK || buffer_append(out, END_OF_PATH) != OK)
		return fail(EXIT_USAGE,
			    "the upload paths of all rows exceed %u MiB; split the rows",
			    PREPARE_ROWS_MAX >> 20);
	return EXIT_OK;
}

static int list_rows(const struct row_uploads *uploads, const struct line_file *inputs,
		     const struct job_array *range, struct buffer *out)
{
	AUTO_BUFFER values = BUFFER_INIT(LINE_LENGTH_MAX);
	struct bytes rest = buffer_bytes(&inputs->text);
	struct columns row;
	int code = EXIT_OK;

	columns_read(buffer_bytes(&inputs->columns), &row);
	for (uint32_t number = 1; rest.len > 0 && code == EXIT_OK; number++) {
		const struct bytes line = bytes_split(rest, '\n', &rest);

		if (!job_array_contains(range, number))
			continue;
		if (!row_decode(line, row.values, row.count, &values))
			return fail(EXIT_ERROR, "row %u does not have one value for each column",
				    number);
		code = list_row(buffer_bytes(&uploads->own), &row, number, out);
	}
	return code;
}

/* Sorted, so that the paths in one directory are adjacent. */
static void add_distinct_paths(struct buffer *out, struct bytes rows)
{
	size_t count = 0;

	for (size_t i = 0; i < rows.len; i++)
		count += rows.data[i] == '\0';
	const char **paths = must_calloc(count + 1, sizeof(*paths));

	for (size_t i = 0; i < count; i++)
		paths[i] = (const char *)bytes_split(rows, '\0', &rows).data;
	qsort(paths, count, sizeof(*paths), string_order);
	for (size_t i = 0; i < count; i++)
		if (paths[i][0] && (i == 0 || strcmp(paths[i], paths[i - 1]) != 0))
			add_path(out, bytes_str(paths[i]));
	free(paths);
}

int row_uploads_expand(struct upload_origin *origin, const struct line_file *inputs,
		       struct bytes request)
{
	AUTO_ROW_UPLOADS uploads = {0};
	AUTO_BUFFER rows = BUFFER_INIT(PREPARE_ROWS_MAX);
	struct submit_request job;

	split_paths(&uploads, origin, inputs);
	if (uploads.own.len == 0)
		return EXIT_OK;
	if (submit_request_decode(request, &job) != OK)
		return fail(EXIT_USAGE, ERROR_JOB_TOO_LARGE);
	const int code = list_rows(&uploads, inputs, &job.spec.array, &rows);

	if (code != EXIT_OK)
		return code;
	buffer_fini(&origin->paths);
	buffer_init(&origin->paths, SIZE_MAX);
	buffer_must_append(&origin->paths, buffer_bytes(&uploads.shared.paths));
	add_distinct_paths(&origin->paths, buffer_bytes(&rows));
	return EXIT_OK;
}

void row_uploads_warn_of_missing(const struct row_uploads *uploads, const struct line_file *inputs,
				 const struct job_array *range)
{
	AUTO_BUFFER rows = BUFFER_INIT(PREPARE_ROWS_MAX);
	struct bytes first = {0};
	uint32_t count = 0;

	if (list_rows(uploads, inputs, range, &rows) != EXIT_OK)
		return;
	for (struct bytes rest = buffer_bytes(&rows); rest.len > 0;) {
		const struct bytes path = bytes_split(rest, '\0', &rest);

		if (path.len > 0 && !exists_in(uploads->shared.directory, path) && count++ == 0)
			first = path;
	}
	if (count > 0)
		print_warning("%u path(s) to upload do not exist, such as %.*s", count,
			      BYTES_ARG(first));
}

/* --- Sending --- */

static int add_selections(struct line_file *inputs, struct bytes selections, struct job_spec *spec)
{
	AUTO_BUFFER text = BUFFER_INIT(LINES_SIZE_MAX);
	struct bytes rest = buffer_bytes(&inputs->text), selection;

	for (uint32_t number = 1; rest.len > 0; number++) {
		const size_t start = text.len;
		enum err err = buffer_append(&text, bytes_split(rest, '\n', &rest));

		if (err == OK && job_array_contains(&spec->array, number)) {
			if (!bytes_take_record(&selections, &selection))
				return fail(EXIT_ERROR, "witan-files is of another version");
			err = row_files_append_selection(&text, selection);
		}
		if (err == OK && text.len - start > LINE_LENGTH_MAX)
			return fail(EXIT_USAGE,
				    "with the list of its files, row %u is longer than %u KiB",
				    number, LINE_LENGTH_MAX >> 10);
		if (err != OK || buffer_append(&text, BYTES("\n")) != OK)
			return fail(
				EXIT_USAGE,
				"with the lists of their files, the rows exceed %u MiB; split them",
				LINES_SIZE_MAX >> 20);
	}
	line_file_replace(inputs, &text, inputs->lines.count, spec);
	inputs->has_selections = true;
	return EXIT_OK;
}

int row_uploads_send(const struct row_uploads *uploads, struct client *c, bool rereads,
		     struct line_file *inputs, struct job_spec *spec, struct buffer *storage)
{
	AUTO_BUFFER rows = BUFFER_INIT(PREPARE_ROWS_MAX);
	AUTO_BUFFER answer = BUFFER_INIT(PREPARE_MESSAGE_MAX);
	struct row_files files = row_files_of(spec);
	int code = list_rows(uploads, inputs, &spec->array, &rows);

	if (code == EXIT_OK)
		code = upload_for_submission(c, &uploads->shared, buffer_bytes(&rows), rereads,
					     &spec->exec_options.files.upload, &answer);
	if (code != EXIT_OK)
		return code;
	struct bytes selections = buffer_bytes(&answer);

	if (!bytes_take_record(&selections, &files.shared) ||
	    row_files_encode(&files, storage) != OK)
		return fail(EXIT_ERROR, "witan-files is of another version");
	spec->row_files = buffer_bytes(storage);
	return add_selections(inputs, selections, spec);
}

/* --- Fingerprints --- */

static int ask_helper(const struct row_uploads *uploads, const char *table, struct bytes rows,
		      struct buffer *out)
{
	AUTO_BUFFER arguments = BUFFER_INIT(SIZE_MAX);
	char absolute[PATH_MAX];
	struct files_child child;

	add_path(&arguments, bytes_str(table[0] && realpath(table, absolute) ? absolute : ""));
	buffer_must_append(&arguments, buffer_bytes(&uploads->shared.paths));
	if (!files_child_start(&child, FINGERPRINT_VERB, uploads->shared.directory,
			       buffer_bytes(&arguments), FILES_CHILD_SOCKET))
		return EXIT_ERROR;
	files_child_send(&child, rows);
	const bool has_answer = fd_read_all(child.fd, out);

	return files_child_finish(&child) && has_answer ? EXIT_OK : EXIT_USAGE;
}

int row_uploads_fingerprint(const struct row_uploads *uploads, const struct line_file *inputs,
			    const struct job_array *range, struct buffer *out)
{
	AUTO_BUFFER rows = BUFFER_INIT(PREPARE_ROWS_MAX);
	const size_t size = sizeof(uint64_t) * (uploads->own.len > 0 ? job_array_count(range) : 1);
	int code = EXIT_OK;

	if (uploads->own.len > 0)
		code = list_rows(uploads, inputs, range, &rows);
	else
		buffer_must_append(&rows, END_OF_PATH);
	if (uploads->own.len == 0 && uploads->shared.paths.len == 0)
		buffer_must_append(out, bytes_of((uint8_t[sizeof(uint64_t)]){0}, size));
	else if (code == EXIT_OK)
		code = ask_helper(uploads, inputs->path, buffer_bytes(&rows), out);
	if (code == EXIT_OK && out->len != size)
		return fail(EXIT_ERROR, "witan-files is of another version");
	for (size_t i = 0; i < out->len; i += sizeof(uint64_t))
		out->data[i] |= 1;
	return code;
}
