/* Reads the rows out of a submission, and writes back those that are to run. */
#include "cli/job/sweep/sweep_rows.h"

#include <sodium.h>
#include <stdlib.h>

#include "cli/base/fail.h"
#include "cli/job/submit/request.h"
#include "core/base/bytes_ops.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "sched/shared/job/arrays/row.h"

/* Stands for a row that does not run, since an element's index is the number of its line. */
#define UNUSED_LINE "-"

/* --- Hashes --- */

static uint64_t hash_of(const struct bytes *texts, uint32_t count)
{
	return get_u64(results_values_hash(texts, count).b) | 1;
}

uint64_t sweep_hash_command(const struct job_spec *spec)
{
	const struct exec_options *options = &spec->exec_options;
	const uint32_t step_count = job_spec_is_gang(spec) ? 1 : job_spec_step_count(spec);
	struct bytes texts[STEPS_MAX + 7] = {spec->env,
					     bytes_of(options->files.upload.hash, BLOB_HASH_SIZE),
					     bytes_str(spec->directory),
					     bytes_str(options->image.reference),
					     bytes_str(options->image.entrypoint),
					     options->files.download,
					     options->files.inputs.text};
	uint32_t count = 7;

	for (uint32_t i = 0; i < step_count; i++)
		texts[count++] = job_spec_step(spec, i).command;
	return hash_of(texts, count);
}

uint64_t sweep_hash_settings(const struct job_spec *spec)
{
	AUTO_BUFFER encoded = BUFFER_INIT(SIZE_MAX);
	struct submit_request request = {.spec = *spec};

	request.spec.array = (struct job_array){0};
	request.spec.lines = (struct job_lines){0};
	request.spec.columns = request.spec.exec_options.secrets = (struct bytes){0};
	request.spec.not_before_us = 0;
	must_ok(submit_request_encode(&request, &encoded));
	return hash_of(&(struct bytes){encoded.data, encoded.len}, 1);
}

/* --- Columns --- */

/* A tab ends each encoded value. */
static void append_reordered(struct buffer *text, struct bytes line, const uint32_t *order,
			     uint32_t count)
{
	struct bytes values[COLUMNS_MAX];

	for (uint32_t i = 0; i < count; i++)
		values[i] = bytes_split(line, '\t', &line);
	for (uint32_t i = 0; i < count; i++) {
		buffer_must_append(text, values[order[i]]);
		buffer_must_append(text, BYTES("\t"));
	}
	buffer_must_append(text, BYTES("\n"));
}

int sweep_reorder_columns(struct submission *submission, const uint32_t *order)
{
	struct line_file *inputs = &submission->line_file;
	struct buffer text = BUFFER_INIT(SIZE_MAX), names = BUFFER_INIT(SIZE_MAX);
	struct submit_request job;
	struct columns columns;

	must_ok(submit_request_decode(buffer_bytes(&submission->request), &job));
	columns_read(buffer_bytes(&inputs->columns), &columns);
	struct pack p = pack_message(&names, columns.count);

	for (uint32_t i = 0; i < columns.count; i++)
		pack_text(&p, columns.names[order[i]]);
	must_ok(pack_end(&p));
	for (struct bytes rest = buffer_bytes(&inputs->text); rest.len > 0;)
		append_reordered(&text, bytes_split(rest, '\n', &rest), order, columns.count);
	line_file_replace(inputs, &text, inputs->lines.count, &job.spec);
	buffer_fini(&inputs->columns);
	inputs->columns = names;
	job.spec.columns = buffer_bytes(&names);
	return request_replace(&submission->request, &job);
}

/* --- Rows --- */

static void read_indexes(struct sweep_rows *out, const struct job_array *range)
{
	uint32_t index = range->first;

	for (uint32_t i = 0; i < out->count; i++, index = job_array_next(range, index))
		out->rows[i] = (struct sweep_row){.position = index,
						  .values = results_values_hash(NULL, 0),
						  .is_selected = true};
}

static void read_table(struct sweep_rows *out, const struct line_file *inputs,
		       const struct job_array *range, uint32_t name_column)
{
	AUTO_BUFFER storage = BUFFER_INIT(LINE_LENGTH_MAX);
	struct bytes rest = buffer_bytes(&inputs->text);
	struct bytes *values = out->columns.values;

	/* No value is longer than its line, so the names never move. */
	const bool is_reserved = buffer_reserve(&out->names, inputs->text.len) != NULL;

	must(is_reserved);
	for (uint32_t i = 0; i < out->count; i++) {
		struct sweep_row *row = &out->rows[i];

		values[0] = out->lines[i] = bytes_split(rest, '\n', &rest);
		if (inputs->columns.len > 0) {
			const bool is_valid =
				row_decode(out->lines[i], values, out->columns.count, &storage);

			must(is_valid);
		}
		*row = (struct sweep_row){.position = i + 1,
					  .values = results_values_hash(values, out->columns.count),
					  .is_selected = job_array_contains(range, i + 1)};
		if (name_column == out->columns.count)
			continue;
		row->name = bytes_of(out->names.data + out->names.len, values[name_column].len);
		buffer_must_append(&out->names, values[name_column]);
	}
}

int sweep_rows_read(struct sweep_rows *out, const struct line_file *inputs,
		    const struct job_array *range, const char *named_by)
{
	*out = (struct sweep_rows){.names = BUFFER_INIT(SIZE_MAX)};
	sweep_read_columns(inputs, &out->columns);
	out->count = inputs->lines.count > 0 ? inputs->lines.count : job_array_count(range);
	if (out->count > SWEEP_ROWS_MAX / 2)
		return fail(EXIT_USAGE, "--results can keep track of %u rows; split the sweep",
			    SWEEP_ROWS_MAX / 2);
	out->rows = must_calloc(out->count, sizeof(*out->rows));
	if (inputs->lines.count == 0) {
		read_indexes(out, range);
		return EXIT_OK;
	}
	out->lines = must_calloc(out->count, sizeof(*out->lines));
	read_table(out, inputs, range, columns_find(&out->columns, bytes_str(named_by)));
	return EXIT_OK;
}

void sweep_rows_set_origins(struct sweep_rows *rows, uint64_t command,
			    const struct sweep_inputs *files)
{
	uint32_t position = 0;

	for (struct sweep_row *row = rows->rows; row < rows->rows + rows->count; row++) {
		if (!row->is_selected)
			continue;
		row->origin = sweep_inputs_of_row(files, position++);
		row->origin.command = command;
	}
}

static int arrange_lines(const struct sweep_rows *rows, struct line_file *inputs,
			 struct job_spec *spec)
{
	const uint32_t count = spec->array.last;
	struct bytes *lines = must_calloc(count, sizeof(*lines));
	AUTO_BUFFER text = BUFFER_INIT(LINES_SIZE_MAX);
	enum err err = OK;

	for (uint32_t i = 0; i < rows->count; i++)
		if (rows->rows[i].runs)
			lines[rows->rows[i].index - 1] = rows->lines[i];
	for (uint32_t i = 0; i < count && err == OK; i++) {
		err = buffer_append(&text, lines[i].len > 0 ? lines[i] : BYTES(UNUSED_LINE));
		if (err == OK)
			err = buffer_append(&text, BYTES("\n"));
	}
	free(lines);
	if (err != OK)
		return fail(EXIT_USAGE, "the rows exceed the limit of %u MiB; split them",
			    LINES_SIZE_MAX >> 20);
	line_file_replace(inputs, &text, count, spec);
	return EXIT_OK;
}

int sweep_rows_apply(const struct sweep_rows *rows, const struct sweep_plan *plan,
		     struct submission *submission)
{
	AUTO_BUFFER ranges = {0};
	struct submit_request job;

	must_ok(submit_request_decode(buffer_bytes(&submission->request), &job));
	if (job.spec.array.step == 0)
		return EXIT_OK;
	const char *problem =
		job_array_parse_list(buffer_bytes(&plan->indexes), &ranges, &job.spec.array);

	if (problem)
		return fail(EXIT_ERROR, "the rows to run are not %s", problem);
	const int code =
		rows->lines ? arrange_lines(rows, &submission->line_file, &job.spec) : EXIT_OK;

	return code == EXIT_OK ? request_replace(&submission->request, &job) : code;
}

void sweep_rows_fini(struct sweep_rows *rows)
{
	free(rows->rows);
	free(rows->lines);
	buffer_fini(&rows->names);
}
