/* Column names, placeholders, and the spec of the element for a row. */
#include "sched/job/columns.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "sched/job/row.h"

#define ERROR_ROW_TOO_LARGE                                                                        \
	"with the values of its row, an argument exceeds 64 KiB or the job exceeds 768 KiB"

/* --- Names --- */

const char *column_name_problem(struct bytes name)
{
	if (name.len == 0)
		return "it is empty";
	if (name.len > COLUMN_NAME_MAX)
		return "it is longer than 128 bytes";
	for (size_t i = 0; i < name.len; i++) {
		if (name.data[i] < ' ')
			return "it contains a control character";
		if (strchr("{}=", name.data[i]))
			return "it contains {, } or =";
	}
	return NULL;
}

static uint8_t variable_character(uint8_t c)
{
	return c >= 0x80 || isalnum(c) ? c : '_';
}

struct column_variable column_variable(struct bytes name)
{
	struct column_variable variable = {COLUMN_VARIABLE_PREFIX};
	char *end = variable.s + strlen(variable.s);

	must(name.len <= COLUMN_NAME_MAX);
	for (size_t i = 0; i < name.len; i++)
		end[i] = (char)variable_character(name.data[i]);
	return variable;
}

static bool have_same_variable(struct bytes a, struct bytes b)
{
	if (a.len != b.len)
		return false;
	for (size_t i = 0; i < a.len; i++)
		if (variable_character(a.data[i]) != variable_character(b.data[i]))
			return false;
	return true;
}

uint32_t columns_find_variable(const struct columns *columns, struct bytes name)
{
	uint32_t i = 0;

	while (i < columns->count && !have_same_variable(columns->names[i], name))
		i++;
	return i;
}

uint32_t columns_find(const struct columns *columns, struct bytes name)
{
	uint32_t i = 0;

	while (i < columns->count && !bytes_equal(columns->names[i], name))
		i++;
	return i;
}

struct bytes columns_decode(struct unpack *u)
{
	const struct bytes start = u->remaining;

	for (uint32_t left = unpack_array_in(u, 1, COLUMNS_MAX); left > 0; left--)
		if (column_name_problem(unpack_text(u, COLUMN_NAME_MAX)))
			unpack_fail(u, ERR_MALFORMED);
	return unpack_since(u, start);
}

void columns_read(struct bytes encoded, struct columns *out)
{
	struct unpack u;

	out->count = unpack_init_array(&u, encoded);
	must(out->count <= COLUMNS_MAX);
	for (uint32_t i = 0; i < out->count; i++)
		out->names[i] = unpack_text(&u, COLUMN_NAME_MAX);
}

/* The variables are in the order of the columns. */
void columns_of_element(const struct job_spec *spec, struct columns *out)
{
	uint32_t found = 0;
	struct unpack u;

	columns_read(spec->columns, out);
	if (spec->lines.count > 0) /* the array itself */
		out->count = 0;
	for (uint32_t left = unpack_init_array(&u, spec->env); left > 0 && found < out->count;
	     left--) {
		struct bytes value;
		const struct bytes name = bytes_split(unpack_text(&u, JOB_TEXT_MAX), '=', &value);

		if (bytes_equal(name, bytes_str(column_variable(out->names[found]).s)))
			out->values[found++] = value;
	}
	out->count = found;
}

/* --- Placeholders --- */

bool placeholder_next(struct bytes *rest, struct bytes *before, struct bytes *name)
{
	size_t open = SIZE_MAX;

	for (size_t i = 0; i < rest->len; i++) {
		if (rest->data[i] == '{') {
			open = i > 0 && rest->data[i - 1] == '$' ? SIZE_MAX : i;
		} else if (rest->data[i] == '}' && open != SIZE_MAX) {
			*before = bytes_of(rest->data, open);
			*name = bytes_of(rest->data + open + 1, i - open - 1);
			*rest = bytes_of(rest->data + i + 1, rest->len - i - 1);
			return true;
		}
	}
	return false;
}

/* The option after which `program` takes a script, or 0. */
static char script_option(struct bytes program)
{
	static const struct {
		const char *name;
		char option;
	} interpreters[] = {{"sh", 'c'},   {"ash", 'c'},   {"bash", 'c'},   {"dash", 'c'},
			    {"ksh", 'c'},  {"zsh", 'c'},   {"csh", 'c'},    {"tcsh", 'c'},
			    {"fish", 'c'}, {"perl", 'e'},  {"python", 'c'}, {"ruby", 'e'},
			    {"node", 'e'}, {"julia", 'e'}, {"Rscript", 'e'}};

	while (program.len > 0 && memchr(program.data, '/', program.len))
		(void)bytes_split(program, '/', &program);
	while (program.len > 0 && strchr("0123456789.", program.data[program.len - 1]))
		program.len--; /* as in python3.12 */
	for (size_t i = 0; i < sizeof(interpreters) / sizeof(*interpreters); i++)
		if (bytes_equal(program, bytes_str(interpreters[i].name)))
			return interpreters[i].option;
	return 0;
}

bool script_finder_next(struct script_finder *finder, struct bytes argument)
{
	if (finder->takes_value) {
		finder->takes_value = false;
		return false;
	}
	if (finder->option && argument.len > 1 && strchr("-+", argument.data[0]) &&
	    !memchr(argument.data, ' ', argument.len)) {
		if (argument.data[1] == '-')
			return false;
		finder->has_option |= memchr(argument.data, finder->option, argument.len) != NULL;
		finder->takes_value = argument.data[argument.len - 1] == 'o'; /* -euo pipefail */
		return false;
	}
	const bool is_script = finder->has_option;

	*finder = (struct script_finder){.option = is_script ? 0 : script_option(argument)};
	return is_script;
}

static bool names_a_column(struct bytes argument, const struct columns *columns)
{
	for (struct bytes before, name; placeholder_next(&argument, &before, &name);)
		if (columns_find(columns, name) < columns->count)
			return true;
	return false;
}

static bool has_column_in_script(struct bytes command, const struct columns *columns)
{
	struct script_finder finder = {0};
	struct unpack u;

	for (uint32_t left = unpack_init_array(&u, command); left > 0; left--) {
		const struct bytes argument = unpack_text(&u, JOB_TEXT_MAX);

		if (script_finder_next(&finder, argument) && names_a_column(argument, columns))
			return true;
	}
	return false;
}

/* The tasks of a multi-node job share one. */
static uint32_t command_count(const struct job_spec *spec)
{
	return job_spec_is_gang(spec) ? 1 : job_spec_step_count(spec);
}

const char *columns_check_spec(const struct job_spec *spec)
{
	struct columns columns;
	struct unpack u;

	if (spec->columns.len == 0)
		return NULL;
	if (spec->lines.count == 0)
		return "the job has columns, but no rows";
	columns_read(spec->columns, &columns);
	for (uint32_t i = 0; i < columns.count; i++)
		if (columns_find_variable(&columns, columns.names[i]) != i)
			return "two columns have the same variable";
	if (unpack_init_array(&u, spec->env) + columns.count >
	    ARGV_MAX - ARRAY_ENV_COUNT - LAUNCH_VARIABLES_MAX)
		return "a job has at most 998 columns and environment variables together";
	for (uint32_t i = 0; i < command_count(spec); i++)
		if (has_column_in_script(job_spec_step(spec, i).command, &columns))
			return "{NAME} in a script would run a column's value as code; read the "
			       "variable instead, as in \"$" COLUMN_VARIABLE_PREFIX "NAME\"";
	return NULL;
}

/* --- Elements --- */

void row_storage_fini(struct row_storage *storage)
{
	buffer_fini(&storage->command);
	buffer_fini(&storage->env);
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
	const uint32_t count = command_count(spec);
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

bool columns_have_variable(const struct columns *columns, struct bytes name)
{
	struct bytes suffix = name;

	if (!bytes_strip_prefix(&suffix, BYTES(COLUMN_VARIABLE_PREFIX)))
		return false;
	const uint32_t i = columns_find_variable(columns, suffix);

	return i < columns->count &&
	       bytes_equal(name, bytes_str(column_variable(columns->names[i]).s));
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
	buffer_init(&storage->command, JOB_SIZE_MAX);
	buffer_init(&storage->env, JOB_SIZE_MAX);
	columns_read(spec->columns, &row);
	if (!row_decode(line, row.values, row.count, &values))
		return "its row does not have one value for each column";
	const char *problem = has_steps ? expand_steps(spec, &row, &storage->command)
					: expand_command(spec->command, &row, &storage->command);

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
