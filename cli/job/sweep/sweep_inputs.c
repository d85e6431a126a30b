/* witan-files hashes what is uploaded. Files that the workers find in place are hashed here. */
#include "cli/job/sweep/sweep_inputs.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/base/files.h"
#include "cli/job/files/files_child.h"
#include "cli/job/submit/standard_input.h"
#include "cli/job/sweep/file_rows.h"
#include "cli/job/sweep/named_files.h"
#include "cli/job/sweep/results_index.h"
#include "cli/job/sweep/sweep_plan.h"
#include "core/base/bytes_ops.h"
#include "core/os/fd.h"
#include "sched/shared/job/arrays/row.h"
#include "sched/shared/job/arrays/row_paths.h"
#include "sched/shared/proto/files/prepare_protocol.h"

/* Files in place may add up to terabytes, so a larger one counts by its size and time. */
#define IN_PLACE_READ_MAX    (256u << 10)
#define END_OF_PATH          bytes_of("", 1)

#define OTHER_HELPER_MESSAGE "witan-files is of another version"

static_assert(DIGEST_UNREADABLE == ORIGIN_UNREADABLE, "a digest is used as it is");

static uint64_t mix(uint64_t hash, struct bytes more)
{
	uint8_t encoded[sizeof(hash)];

	put_u64(encoded, hash);
	return get_u64(results_values_hash((struct bytes[]){{encoded, sizeof(encoded)}, more}, 2)
			       .b) |
	       1;
}

static uint64_t mix_number(uint64_t hash, uint64_t number)
{
	uint8_t encoded[sizeof(number)];

	put_u64(encoded, number);
	return mix(hash, bytes_of(encoded, sizeof(encoded)));
}

static void append_number(struct buffer *out, uint64_t number)
{
	uint8_t encoded[sizeof(number)];

	put_u64(encoded, number);
	buffer_must_append(out, bytes_of(encoded, sizeof(encoded)));
}

void sweep_read_columns(const struct line_file *inputs, struct columns *out)
{
	columns_read(buffer_bytes(&inputs->columns), out);
	if (out->count == 0 && inputs->lines.count > 0)
		out->names[out->count++] = BYTES("line");
}

typedef void row_visitor(void *context, const struct columns *row);

static void visit_rows(const struct line_file *table, const struct job_array *range,
		       row_visitor *visitor, void *context)
{
	AUTO_BUFFER values = BUFFER_INIT(LINE_LENGTH_MAX);
	struct bytes rest = buffer_bytes(&table->text);
	struct columns row;

	sweep_read_columns(table, &row);
	for (uint32_t number = 1; rest.len > 0; number++) {
		const struct bytes line = bytes_split(rest, '\n', &rest);

		if (!job_array_contains(range, number))
			continue;
		row.values[0] = line; /* all that a list of lines has */
		if (table->columns.len == 0 || row_decode(line, row.values, row.count, &values))
			visitor(context, &row);
	}
}

/* `row` has one column, which gets each index. */
static void visit_indexes(const struct job_array *range, struct columns *row, row_visitor *visitor,
			  void *context)
{
	char text[sizeof("4294967295")];

	for (uint32_t i = range->first; i <= range->last; i = job_array_next(range, i)) {
		snprintf(text, sizeof(text), "%u", i);
		row->values[0] = bytes_str(text);
		visitor(context, row);
	}
	row->values[0] = BYTES("");
}

/* --- Files in place --- */

static uint64_t hash_in_place(const char *path)
{
	AUTO_BUFFER content = BUFFER_INIT(2 * IN_PLACE_READ_MAX);
	struct stat st;

	if (stat(path, &st) != 0 || !S_ISREG(st.st_mode))
		return ORIGIN_UNREADABLE;
	if (st.st_size <= IN_PLACE_READ_MAX && file_read_at(AT_FDCWD, path, &content))
		return mix(0, buffer_bytes(&content));
	return mix_number(mix_number((uint64_t)st.st_size, (uint64_t)st.st_mtim.tv_sec),
			  (uint64_t)st.st_mtim.tv_nsec);
}

struct files_in_place {
	const char *directory; /* the job's */
	struct buffer *own;
};

/* This machine may have the files under another directory than the workers. */
static void add_file_of_row(void *context, const struct columns *row)
{
	const struct files_in_place *files = context;
	const struct bytes name = file_rows_path(row);
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/%.*s",
		 bytes_has_prefix(name, BYTES("/")) ? "" : files->directory, BYTES_ARG(name));
	uint64_t hash = hash_in_place(path);

	if (hash == ORIGIN_UNREADABLE && bytes_to_string(name, path, sizeof(path)))
		hash = hash_in_place(path);
	append_number(files->own, hash);
}

static void mix_file(void *context, const char *path)
{
	uint64_t *hash = context;

	*hash = mix_number(*hash, hash_in_place(path));
}

/* `job rerun` may be called in another directory. A link in the path may change, and is not resolved. */
static void list_shared_file(void *paths, const char *path)
{
	char directory[PATH_MAX];

	if (path[0] != '/' && getcwd(directory, sizeof(directory))) {
		buffer_must_append(paths, bytes_str(directory));
		buffer_must_append(paths, BYTES("/"));
	}
	buffer_must_append(paths, bytes_str(path));
	buffer_must_append(paths, END_OF_PATH);
}

struct named_by_rows {
	struct named_files *files;
	struct buffer *hashes;
	bool has_any;
};

static void add_named_by_row(void *context, const struct columns *row)
{
	struct named_by_rows *named = context;
	uint64_t hash = 0;

	named_files_visit(named->files, row, true, mix_file, &hash);
	append_number(named->hashes, hash);
	named->has_any = named->has_any || hash != 0;
}

static void add_named_files(const struct line_file *table, const struct job_spec *spec,
			    const struct upload_origin *uploads, const struct job_array *range,
			    const uint64_t *known_outputs, struct sweep_inputs *out)
{
	struct named_files files;
	struct named_by_rows named = {.files = &files, .hashes = &out->named};
	struct columns columns;

	sweep_read_columns(table, &columns);
	named_files_init(&files, spec, uploads, &columns, known_outputs ? *known_outputs : 0);
	named_files_visit(&files, &columns, false, list_shared_file, &out->in_place);
	out->shared_files.in_place = buffer_bytes(&out->in_place);
	if (table->lines.count > 0)
		visit_rows(table, range, add_named_by_row, &named);
	else if (named_files_depend_on_row(&files, &columns) &&
		 job_array_count(range) <= SWEEP_ROWS_MAX)
		visit_indexes(range, &columns, add_named_by_row, &named);
	if (!named.has_any)
		buffer_clear(&out->named);
	out->coverage.has_files_in_place = named.has_any || out->in_place.len > 0;
	out->outputs = known_outputs ? *known_outputs : ~files.found;
	named_files_fini(&files);
}

static void add_files_in_place(const struct line_file *table, const struct job_spec *spec,
			       const struct upload_origin *uploads, const struct job_array *range,
			       const uint64_t *known_outputs, struct sweep_inputs *out)
{
	struct columns columns;

	add_named_files(table, spec, uploads, range, known_outputs, out);
	buffer_must_append(&out->mounts, spec->exec_options.image.mounts);
	out->shared_files.mounts = buffer_bytes(&out->mounts);
	columns_read(buffer_bytes(&table->columns), &columns);
	if (spec->directory[0] && !table->path[0] && file_rows_have_columns(&columns)) {
		out->coverage.has_files_in_place = true;
		visit_rows(table, range, add_file_of_row,
			   &(struct files_in_place){spec->directory, &out->own});
	}
}

/* --- Uploads --- */

struct row_paths {
	struct bytes templates;
	struct buffer list;
	bool is_full;
};

static void add_to_list(struct row_paths *paths, struct bytes path)
{
	if (buffer_append(&paths->list, path) != OK ||
	    buffer_append(&paths->list, END_OF_PATH) != OK)
		paths->is_full = true;
}

/* The upload refuses a row whose value cannot be in a path. */
static void list_row(void *context, const struct columns *row)
{
	struct row_paths *paths = context;
	AUTO_BUFFER path = BUFFER_INIT(PATH_MAX);

	for (struct bytes rest = paths->templates; rest.len > 0;)
		if (!row_path_expand(bytes_split(rest, '\0', &rest), row, ROW_PATH_UPLOAD, &path) &&
		    path.len > 0)
			add_to_list(paths, buffer_bytes(&path));
	add_to_list(paths, BYTES(""));
}

static bool contains(struct bytes text, const char *name)
{
	return text.len > 0 && memmem(text.data, text.len, name, strlen(name));
}

/* The path of the table, unless the command or a variable has its name; else "". Inside an uploaded
 * directory, such a table is no shared file, so that a corrected row does not concern the others. */
static const char *find_unread_table(const struct line_file *table, const struct job_spec *spec)
{
	const uint32_t step_count = job_spec_is_gang(spec) ? 1 : job_spec_step_count(spec);
	const char *name = basename(table->path);

	for (uint32_t i = 0; i < step_count; i++)
		if (contains(job_spec_step(spec, i).command, name))
			return "";
	return contains(spec->env, name) ? "" : table->path;
}

static int ask_helper(const struct upload_origin *shared, const char *unread_table, bool rereads,
		      struct bytes rows, struct buffer *answer)
{
	AUTO_BUFFER arguments = BUFFER_INIT(SIZE_MAX);
	struct files_child child;

	buffer_must_append(&arguments, bytes_str(unread_table));
	buffer_must_append(&arguments, END_OF_PATH);
	buffer_must_append(&arguments, buffer_bytes(&shared->paths));
	if (!files_child_start(&child, rereads ? DIGEST_REREAD_VERB : DIGEST_VERB,
			       shared->directory, buffer_bytes(&arguments), FILES_CHILD_SOCKET))
		return EXIT_ERROR;
	files_child_send(&child, rows);
	const bool has_answer = fd_read_all(child.fd, answer);

	return files_child_finish(&child) && has_answer ? EXIT_OK : EXIT_USAGE;
}

static int add_uploads(const struct row_uploads *uploads, const struct line_file *table,
		       const struct job_spec *spec, const struct job_array *range, bool rereads,
		       struct sweep_inputs *out)
{
	struct row_paths paths = {.templates = buffer_bytes(&uploads->own),
				  .list = BUFFER_INIT(PREPARE_ROWS_MAX)};
	AUTO_BUFFER answer = BUFFER_INIT(SIZE_MAX);
	const size_t row_count = uploads->own.len > 0 ? job_array_count(range) : 0;

	if (!realpath(find_unread_table(table, spec), out->shared_files.unread_table))
		out->shared_files.unread_table[0] = '\0';
	if (row_count > 0)
		visit_rows(table, range, list_row, &paths);
	const int code =
		paths.is_full ? fail(EXIT_USAGE,
				     "the upload paths of all rows exceed %u MiB; split the rows",
				     PREPARE_ROWS_MAX >> 20)
			      : ask_helper(&uploads->shared, out->shared_files.unread_table,
					   rereads, buffer_bytes(&paths.list), &answer);

	buffer_fini(&paths.list);
	if (code != EXIT_OK)
		return code;
	if (answer.len != (1 + row_count) * sizeof(uint64_t))
		return fail(EXIT_ERROR, OTHER_HELPER_MESSAGE);
	if (uploads->shared.paths.len > 0)
		out->shared_files.upload = get_u64(answer.data);
	buffer_must_append(&out->own,
			   bytes_of(answer.data + sizeof(uint64_t), answer.len - sizeof(uint64_t)));
	return EXIT_OK;
}

/* --- All of them --- */

#define NO_SHARED_FILES 1u

static uint64_t hash_shared(const struct shared_files *files)
{
	uint64_t hash = NO_SHARED_FILES;

	if (files->upload != 0)
		hash = mix_number(hash, files->upload);
	for (struct bytes rest = files->in_place; rest.len > 0;) {
		const char *path = (const char *)bytes_split(rest, '\0', &rest).data;

		if (file_is_regular(path))
			mix_file(&hash, path);
	}
	return files->mounts.len > 0 ? mix(hash, files->mounts) : hash;
}

int sweep_inputs_read(const struct command_line *line, const struct submission *submission,
		      const struct job_spec *spec, const struct job_array *range,
		      bool needs_file_times, const uint64_t *known_outputs,
		      struct sweep_inputs *out)
{
	const struct line_file *table = &submission->line_file;
	AUTO_ROW_UPLOADS uploads = {0};
	int code = file_options_read_uploads(line, &submission->uploads, table, &uploads);

	*out = (struct sweep_inputs){.coverage.has_shared_uploads = uploads.shared.paths.len > 0,
				     .own = BUFFER_INIT(SIZE_MAX),
				     .named = BUFFER_INIT(SIZE_MAX),
				     .file_times = BUFFER_INIT(SIZE_MAX),
				     .in_place = BUFFER_INIT(SIZE_MAX),
				     .mounts = BUFFER_INIT(SIZE_MAX)};
	const bool has_uploads = uploads.shared.paths.len + uploads.own.len > 0;

	if (code == EXIT_OK && has_uploads)
		code = add_uploads(&uploads, table, spec, range, option_is_set(line, "--reread"),
				   out);
	if (code == EXIT_OK && needs_file_times)
		code = row_uploads_fingerprint(&uploads, table, range, &out->file_times);
	if (code == EXIT_OK)
		add_files_in_place(table, spec, has_uploads ? &uploads.shared : NULL, range,
				   known_outputs, out);
	out->shared = hash_shared(&out->shared_files);
	return code;
}

static uint64_t number_at(const struct buffer *numbers, size_t position)
{
	const size_t count = numbers->len / sizeof(uint64_t);

	if (count == 0)
		return 0;
	return get_u64(numbers->data + (position < count ? position : 0) * sizeof(uint64_t));
}

struct result_origin sweep_inputs_of_row(const struct sweep_inputs *inputs, uint32_t position)
{
	return (struct result_origin){.shared = inputs->shared,
				      .secrets = inputs->secrets,
				      .own = number_at(&inputs->own, position),
				      .named = number_at(&inputs->named, position),
				      .file_times = number_at(&inputs->file_times, position)};
}

void sweep_inputs_fini(struct sweep_inputs *inputs)
{
	buffer_fini(&inputs->own);
	buffer_fini(&inputs->named);
	buffer_fini(&inputs->file_times);
	buffer_fini(&inputs->in_place);
	buffer_fini(&inputs->mounts);
}

int sweep_inputs_add_stdin(const struct command_line *line, struct client *c, uint64_t *command)
{
	struct blob_id id;
	int fd;
	int code = standard_input_save(line, c, &fd, &id);

	if (code != EXIT_OK)
		return code;
	if (lseek(fd, 0, SEEK_SET) != 0 || dup2(fd, STDIN_FILENO) < 0)
		code = fail(EXIT_ERROR, "cannot keep standard input: %s", strerror(errno));
	close(fd);
	*command = mix(*command, bytes_of(id.hash, sizeof(id.hash)));
	return code;
}

static int digest_new_upload(const struct upload_origin *upload, bool rereads,
			     struct shared_files *files)
{
	AUTO_BUFFER answer = BUFFER_INIT(SIZE_MAX);
	const int code = ask_helper(upload, files->unread_table, rereads, BYTES(""), &answer);

	if (code != EXIT_OK)
		return code;
	if (answer.len != sizeof(uint64_t))
		return fail(EXIT_ERROR, OTHER_HELPER_MESSAGE);
	files->upload = get_u64(answer.data);
	return EXIT_OK;
}

int sweep_inputs_read_rerun(struct id job, const struct upload_origin *upload, bool rereads,
			    struct rerun_files *out)
{
	AUTO_BUFFER storage = BUFFER_INIT(SHARED_FILES_RECORD_MAX);
	struct shared_files files = shared_files_load(job, &storage);

	*out = (struct rerun_files){0};
	/* The job is no sweep, or was not submitted from here, so nothing tells what to hash. */
	if (upload && files.upload == 0) {
		out->shared = UNKNOWN_SHARED_FILES;
		return EXIT_OK;
	}
	if (storage.len == 0)
		return EXIT_OK;
	const int code = upload ? digest_new_upload(upload, rereads, &files) : EXIT_OK;

	if (code == EXIT_OK)
		*out = (struct rerun_files){.upload = files.upload, .shared = hash_shared(&files)};
	return code;
}
