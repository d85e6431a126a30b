/* Column names and placeholders. */
#include "sched/shared/job/arrays/columns.h"

#include <ctype.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "core/base/text.h"

/* --- Names --- */

struct column_name column_name_of(struct bytes name, uint32_t occurrence)
{
	char suffix[sizeof("_01234567_4294967295")] = "";
	uint8_t hash[crypto_generichash_BYTES_MIN];
	struct column_name result;

	if (occurrence > 0)
		snprintf(suffix, sizeof(suffix), "_%u", occurrence);
	if (name.len + strlen(suffix) > COLUMN_NAME_MAX) {
		crypto_generichash(hash, sizeof(hash), name.data, name.len, NULL, 0);
		text_append(suffix, sizeof(suffix), "_%08x", get_u32(hash));
		name = text_prefix(name, COLUMN_NAME_MAX - strlen(suffix));
	}
	snprintf(result.s, sizeof(result.s), "%.*s%s", BYTES_ARG(name), suffix);
	return result;
}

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

bool column_names_have_same_variable(struct bytes a, struct bytes b)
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

	while (i < columns->count && !column_names_have_same_variable(columns->names[i], name))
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

bool columns_have_variable(const struct columns *columns, struct bytes name)
{
	struct bytes suffix = name;

	if (!bytes_strip_prefix(&suffix, BYTES(COLUMN_VARIABLE_PREFIX)))
		return false;
	const uint32_t i = columns_find_variable(columns, suffix);

	return i < columns->count &&
	       bytes_equal(name, bytes_str(column_variable(columns->names[i]).s));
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

bool columns_appear_in(const struct columns *columns, struct bytes text)
{
	for (struct bytes before, name; placeholder_next(&text, &before, &name);)
		if (columns_find(columns, name) < columns->count)
			return true;
	return false;
}

bool placeholder_is_plain_text(struct bytes text)
{
	for (size_t i = 0; i < text.len; i++) {
		const uint8_t c = text.data[i];

		if (c < 0x80 && !isalnum(c) && !strchr(PLACEHOLDER_PUNCTUATION, c))
			return false;
	}
	return true;
}

static bool is_shell(struct bytes program)
{
	while (program.len > 0 && memchr(program.data, '/', program.len))
		(void)bytes_split(program, '/', &program);
	return bytes_equal(program, BYTES("sh")) || bytes_equal(program, BYTES("bash"));
}

struct shell_options shell_options_begin(const char *entrypoint)
{
	return (struct shell_options){.is_open = is_shell(bytes_str(entrypoint))};
}

bool shell_options_is_script(struct shell_options *shell, struct bytes word)
{
	const bool is_option = word.len > 1 && (word.data[0] == '-' || word.data[0] == '+');
	const bool is_script = shell->has_c;

	if (shell->awaits_value) {
		shell->awaits_value = false;
	} else if (!shell->is_open || !is_option) {
		*shell = (struct shell_options){.is_open = is_shell(word)};
	} else if (word.data[1] != '-') {
		shell->has_c = shell->has_c || memchr(word.data, 'c', word.len);
		shell->awaits_value = tolower(word.data[word.len - 1]) == 'o'; /* -o pipefail */
	}
	return is_script;
}

static bool find_misplaced(const struct columns *columns, struct bytes argument, bool is_script,
			   struct bytes *found)
{
	bool has_column = false, is_plain = !is_script;

	for (struct bytes before, name; placeholder_next(&argument, &before, &name);) {
		const bool is_column = columns_find(columns, name) < columns->count;

		if (is_column && !has_column)
			*found = name;
		has_column = has_column || is_column;
		is_plain = is_plain && is_column && placeholder_is_plain_text(before);
	}
	return has_column && !(is_plain && placeholder_is_plain_text(argument));
}

bool columns_find_misplaced(const struct columns *columns, const char *entrypoint,
			    struct bytes command, struct misplaced_column *out)
{
	struct shell_options shell = shell_options_begin(entrypoint);
	struct unpack u;

	for (uint32_t left = unpack_init_array(&u, command); left > 0; left--) {
		out->argument = unpack_text(&u, JOB_TEXT_MAX);
		out->is_script = shell_options_is_script(&shell, out->argument);
		if (find_misplaced(columns, out->argument, out->is_script, &out->name))
			return true;
	}
	return false;
}

const char *columns_check(const struct columns *columns, struct bytes env)
{
	struct unpack u;

	for (uint32_t i = 0; i < columns->count; i++)
		if (columns_find_variable(columns, columns->names[i]) != i)
			return "two columns have the same variable";
	if (unpack_init_array(&u, env) + columns->count >
	    ARGV_MAX - ARRAY_ENV_COUNT - LAUNCH_VARIABLES_MAX)
		return "a job has at most 998 columns and environment variables together";
	return NULL;
}
