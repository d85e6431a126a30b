/* The command and variables of the element for a row. */
#include <stdlib.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "sched/shared/job/arrays/columns.h"
#include "sched/shared/job/arrays/row.h"
#include "sched/shared/job/arrays/row_files.h"

#define ERROR_ROW_TOO_LARGE                                                                        \
	"with the values of its row, an argument exceeds 64 KiB or the job exceeds 768 KiB"

void row_storage_fini(struct row_storage *storage)
{
	buffer_fini(&storage->command);
	buffer_fini(&storage->env);
	buffer_fini(&storage->download);
	buffer_fini(&storage->row_files);
}

static enum err expand_argument(struct bytes argument, const struct columns *row,
				struct buffer *out)
{
	buffer_clear(out);
	for (struct bytes before, name; placeholder_next(&argument, &before, &name);) {
		const uint32_t i = columns_find(row, name);
		const struct bytes as_written = bytes_of(name.data - 1, name.len + 2);

		if (buffer_append(out, before) != OK ||
		    buffer_append(out, i < row->count ? row->values[i] : as_written) != OK)
			return ERR_TOO_BIG;
	}
	return buffer_append(out, argument);
}

static const char *expand_command(struct bytes command, const struct columns *row,
				  struct buffer *out)
{
	AUTO_BUFFER expanded = BUFFER_INIT(JOB_TEXT_MAX);
	struct unpack u;
	const uint32_t count = unpack_init_array(&u, command);
	struct pack p = pack_message(out, count);

	for (uint32_t i = 0; i < count; i++) {
		const struct bytes argument = unpack_text(&u, JOB_TEXT_MAX);

		if (expand_argument(argument, row, &expanded) != OK)
			return ERROR_ROW_TOO_LARGE;
		if (i == 0 && expanded.len == 0 && argument.len > 0)
			return "the column that names the program is empty";
		pack_text(&p, buffer_bytes(&expanded));
	}
	return pack_end(&p) == OK ? NULL : ERROR_ROW_TOO_LARGE;
}

static const char *expand_steps(const struct job_spec *spec, const struct columns *row,
				struct buffer *out)
{
	/* The tasks of a multi-node job share one step. */
	const uint32_t count = job_spec_is_gang(spec) ? 1 : job_spec_step_count(spec);
	struct job_step *steps = must_calloc(count, sizeof(*steps));
	AUTO_BUFFER commands = BUFFER_INIT(JOB_SIZE_MAX);
	const char *problem = NULL;

	for (uint32_t i = 0; i < count && !problem; i++) {
		const size_t start = commands.len;

		steps[i] = job_spec_step(spec, i);
		problem = expand_command(steps[i].command, row, &commands);
		steps[i].command.len = commands.len - start;
	}
	/* The buffer no longer moves. */
	for (size_t i = 0, offset = 0; i < count && !problem; i++) {
		steps[i].command.data = commands.data + offset;
		offset += steps[i].command.len;
	}
	if (!problem && job_steps_encode(steps, count, out) != OK)
		problem = ERROR_ROW_TOO_LARGE;
	free(steps);
	return problem;
}

/* The row's variables, then those of `env` that they do not replace. */
static enum err encode_environment(struct bytes env, const struct columns *row, struct buffer *out)
{
	AUTO_BUFFER entries = BUFFER_INIT(JOB_SIZE_MAX);
	AUTO_BUFFER entry = BUFFER_INIT(JOB_TEXT_MAX);
	struct pack p = pack_to(&entries);
	uint32_t count = row->count;
	struct unpack u;

	for (uint32_t i = 0; i < row->count; i++) {
		buffer_clear(&entry);
		buffer_must_append(&entry, bytes_str(column_variable(row->names[i]).s));
		buffer_must_append(&entry, BYTES("="));
		buffer_must_append(&entry, row->values[i]);
		pack_text(&p, buffer_bytes(&entry));
	}
	for (uint32_t left = unpack_init_array(&u, env); left > 0; left--) {
		const struct bytes own = unpack_text(&u, JOB_TEXT_MAX);

		if (columns_have_variable(row, bytes_before(own, '=')))
			continue;
		pack_text(&p, own);
		count++;
	}
	if (pack_end(&p) != OK)
		return ERR_TOO_BIG;
	p = pack_message(out, count);
	pack_raw(&p, buffer_bytes(&entries));
	return pack_end(&p);
}

const char *columns_apply_row(struct job_spec *spec, struct bytes line, struct row_storage *storage)
{
	AUTO_BUFFER values = BUFFER_INIT(LINE_LENGTH_MAX);
	const bool has_steps = spec->steps.len > 0;
	struct job_spec element = *spec;
	struct columns row;

	row_storage_fini(storage);
	*storage = (struct row_storage){0};
	buffer_init(&storage->command, JOB_SIZE_MAX);
	buffer_init(&storage->env, JOB_SIZE_MAX);
	columns_read(spec->columns, &row);
	const struct bytes selection =
		row_files_of(spec).shared.len > 0 ? row_files_take_selection(&line) : BYTES("");

	if (!row_decode(line, row.values, row.count, &values))
		return "its row does not have one value for each column";
	const char *problem = has_steps ? expand_steps(spec, &row, &storage->command)
					: expand_command(spec->command, &row, &storage->command);

	if (!problem)
		problem = row_files_apply(&element, &row, selection, storage);
	if (problem)
		return problem;
	if (encode_environment(spec->env, &row, &storage->env) != OK)
		return ERROR_ROW_TOO_LARGE;
	if (has_steps)
		element.steps = buffer_bytes(&storage->command);
	else
		element.command = buffer_bytes(&storage->command);
	element.env = buffer_bytes(&storage->env);
	if (job_spec_size(&element) > JOB_SIZE_MAX)
		return ERROR_ROW_TOO_LARGE;
	*spec = element;
	return NULL;
}
