/* Refuses misspelt names, and values that could become code. */
#include "sched/shared/job/arrays/placeholder_check.h"

#include <ctype.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/text.h"

/* In one job. Each reads the whole argument and the environment. */
#define VARIABLE_SEARCHES_MAX 16u
/* Likewise. Each reads the whole command. */
#define NAME_SEARCHES_MAX 64u
/* Shorter words differ by one letter from too many others. */
#define SIMILAR_LENGTH_MIN 4u
/* Of an argument in a message. */
#define SHOWN_ARGUMENT_MAX 120u
#define ELLIPSIS           "…"

/* Whether the table has several columns that it calls `name`. */
static bool is_repeated(struct bytes name, const struct columns *columns)
{
	return columns_find_variable(columns, bytes_str(column_name_of(name, 1).s)) <
		       columns->count &&
	       columns_find_variable(columns, name) == columns->count;
}

/* Unlike the braces of JSON or awk. {}, {1}, {.} and {#} are habits from GNU parallel. But find and
 * regular expressions use {} and {1} too, so those do not count in a job that uses a column. */
bool placeholder_looks_like_name(struct bytes name, const struct columns *columns, bool uses_column)
{
	size_t digits = 0;

	if (columns_find_variable(columns, name) < columns->count || is_repeated(name, columns))
		return true;
	while (digits < name.len && isdigit(name.data[digits]))
		digits++;
	if (digits == name.len)
		return !uses_column;
	for (size_t i = 0; i < name.len; i++)
		if (!isalnum(name.data[i]) && !strchr("_.#/%", name.data[i]) && name.data[i] < 0x80)
			return false;
	return true;
}

static bool is_word_character(uint8_t c)
{
	return isalnum(c) || c == '_' || c >= 0x80;
}

/* The letters, digits and _ with which `text` begins. */
static struct bytes leading_word(struct bytes text)
{
	size_t len = 0;

	while (len < text.len && is_word_character(text.data[len]))
		len++;
	return bytes_of(text.data, len);
}

/* Whether `a` and `b` differ at most in case, and by one letter or by the order of two. A short word keeps
 * its first letter, so awk's {next} is not the column `text`. Takes linear time, unlike an edit distance. */
static bool is_similar(struct bytes a, struct bytes b)
{
	size_t start = 0, a_end = a.len, b_end = b.len;

	while (start < a_end && start < b_end && tolower(a.data[start]) == tolower(b.data[start]))
		start++;
	while (start < a_end && start < b_end &&
	       tolower(a.data[a_end - 1]) == tolower(b.data[b_end - 1])) {
		a_end--;
		b_end--;
	}
	if (a_end == start + 2 && b_end == start + 2)
		return a.data[start] == b.data[start + 1] && a.data[start + 1] == b.data[start];
	if (start == 0 && a.len == SIMILAR_LENGTH_MIN)
		return false;
	return a_end <= start + 1 && b_end <= start + 1;
}

uint32_t placeholder_find_similar(struct bytes name, const struct columns *columns)
{
	uint32_t i = 0;

	if (name.len < SIMILAR_LENGTH_MIN || isdigit(name.data[0]) ||
	    leading_word(name).len < name.len || columns_find(columns, name) < columns->count)
		return columns->count;
	while (i < columns->count && !is_similar(name, columns->names[i]))
		i++;
	return i;
}

/* Braces in an argument with other syntax are left to the program. */
static bool has_unknown_name(struct bytes argument, const struct columns *columns, bool uses_column,
			     struct bytes *unknown)
{
	bool is_found = false;

	for (struct bytes before, name; placeholder_next(&argument, &before, &name);) {
		if (!placeholder_is_plain_text(before))
			return false;
		const bool is_format =
			before.len > 0 && before.data[before.len - 1] == '%'; /* curl's %{url} */

		if (!is_found && !is_format && columns_find(columns, name) == columns->count &&
		    placeholder_looks_like_name(name, columns, uses_column)) {
			*unknown = name;
			is_found = true;
		}
	}
	return is_found && placeholder_is_plain_text(argument);
}

static bool uses_columns(struct bytes text, const struct columns *columns)
{
	return columns_appear_in(columns, text) ||
	       (text.len > 0 && memmem(text.data, text.len, COLUMN_VARIABLE_PREFIX,
				       strlen(COLUMN_VARIABLE_PREFIX)));
}

bool placeholder_is_in_command(const struct job_spec *spec, const struct columns *columns)
{
	struct unpack u;

	for (uint32_t i = 0; i < job_spec_step_count(spec); i++)
		for (uint32_t left = unpack_init_array(&u, job_spec_step(spec, i).command);
		     left > 0; left--)
			if (uses_columns(unpack_text(&u, JOB_TEXT_MAX), columns))
				return true;
	return false;
}

static bool has_variable(struct bytes text, struct bytes variable)
{
	const uint8_t *found;

	while (text.len > 0 && (found = memmem(text.data, text.len, variable.data, variable.len))) {
		text = bytes_of(found + variable.len,
				text.len - (size_t)(found - text.data) - variable.len);
		if (text.len == 0 || !is_word_character(text.data[0]))
			return true;
	}
	return false;
}

bool placeholder_names_column(const struct job_spec *spec, struct bytes name)
{
	const struct columns only = {.names = {name}, .count = 1};
	const struct column_variable variable = column_variable(name);
	struct unpack u;

	for (uint32_t i = 0; i < job_spec_step_count(spec); i++) {
		for (uint32_t left = unpack_init_array(&u, job_spec_step(spec, i).command);
		     left > 0; left--) {
			const struct bytes argument = unpack_text(&u, JOB_TEXT_MAX);

			if (columns_appear_in(&only, argument) ||
			    has_variable(argument, bytes_str(variable.s)))
				return true;
		}
	}
	return false;
}

static bool find_misplaced(const struct job_spec *spec, const struct columns *columns,
			   struct misplaced_column *out)
{
	for (uint32_t i = 0; i < job_spec_step_count(spec); i++)
		if (columns_find_misplaced(columns, spec->exec_options.image.entrypoint,
					   job_spec_step(spec, i).command, out))
			return true;
	return false;
}

static bool is_ascii(struct bytes text)
{
	for (size_t i = 0; i < text.len; i++)
		if (text.data[i] >= 0x80)
			return false;
	return true;
}

/* Whether `text` has $COLUMN_name or ${COLUMN_name} for a name that is not ASCII. A shell ends the
 * variable's name at the first such character, and silently expands another one. */
static bool has_unreadable_variable(struct bytes text, const struct columns *columns,
				    struct bytes *name)
{
	while (text.len > 0) {
		(void)bytes_split(text, '$', &text);
		(void)bytes_strip_prefix(&text, BYTES("{"));
		if (!bytes_has_prefix(text, BYTES(COLUMN_VARIABLE_PREFIX)))
			continue;
		for (uint32_t i = 0; i < columns->count; i++) {
			*name = columns->names[i];
			if (!is_ascii(*name) &&
			    bytes_has_prefix(text, bytes_str(column_variable(*name).s)))
				return true;
		}
	}
	return false;
}

static bool find_unreadable_variable(const struct job_spec *spec, const struct columns *columns,
				     struct bytes *name)
{
	struct unpack u;

	for (uint32_t i = 0; i < job_spec_step_count(spec); i++)
		for (uint32_t left = unpack_init_array(&u, job_spec_step(spec, i).command);
		     left > 0; left--)
			if (has_unreadable_variable(unpack_text(&u, JOB_TEXT_MAX), columns, name))
				return true;
	return false;
}

static bool refuse_unreadable_variable(struct input_table *table, struct bytes name)
{
	return input_table_fail(table,
				"a script or a text cannot contain {%.*s}, and a shell cannot read "
				"its variable, whose name is not ASCII; rename the column, or pass "
				"it as an argument: `sh -c 'PROGRAM \"TEXT $1\"' sh '{%.*s}'`",
				BYTES_ARG(input_table_excerpt(name)), BYTES_ARG(name));
}

struct shown_argument {
	char s[SHOWN_ARGUMENT_MAX + 2 * sizeof(ELLIPSIS)];
};

/* Of a long argument, the part around the placeholder. */
static struct shown_argument show_argument(const struct misplaced_column *misplaced)
{
	const struct bytes whole = misplaced->argument;
	const size_t name_start = (size_t)(misplaced->name.data - whole.data);
	size_t start = 0;
	struct shown_argument shown = {""};

	if (whole.len > SHOWN_ARGUMENT_MAX && name_start > SHOWN_ARGUMENT_MAX / 2)
		start = text_prefix(whole, name_start - SHOWN_ARGUMENT_MAX / 2).len;
	const struct bytes part =
		text_prefix(bytes_of(whole.data + start, whole.len - start), SHOWN_ARGUMENT_MAX);

	text_append(shown.s, sizeof(shown.s), "%s%.*s%s", start > 0 ? ELLIPSIS : "",
		    BYTES_ARG(part), start + part.len < whole.len ? ELLIPSIS : "");
	return shown;
}

static bool refuse_misplaced(struct input_table *table, const struct misplaced_column *misplaced)
{
	const struct bytes name = input_table_excerpt(misplaced->name);
	const struct shown_argument argument = show_argument(misplaced);
	const struct column_variable variable = column_variable(misplaced->name);

	if (misplaced->is_script && misplaced->argument.len == misplaced->name.len + strlen("{}"))
		return input_table_fail(table,
					"{%.*s} as a script would run a value as code; if the "
					"column holds commands, write the script as `eval \"$%s\"`",
					BYTES_ARG(name), variable.s);
	if (misplaced->is_script)
		return input_table_fail(table,
					"{%.*s} in the script `%s` would run a value as code; "
					"write \"$%s\" in its place",
					BYTES_ARG(name), argument.s, variable.s);
	return input_table_fail(
		table,
		"{%.*s} in `%s` is beside spaces, quotes or brackets, where a "
		"value could run as code. In code, read the variable %s. For text, "
		"put the whole argument in a column, or let a shell join it: `sh -c "
		"'PROGRAM \"TEXT $%s\"'`",
		BYTES_ARG(name), argument.s, variable.s, variable.s);
}

struct column_list {
	char s[INPUT_TABLE_MESSAGE_MAX / 2];
};

static struct column_list list_columns(const struct columns *columns)
{
	struct column_list list = {""};

	for (uint32_t i = 0; i < columns->count; i++)
		text_append(list.s, sizeof(list.s), " {%.*s}", BYTES_ARG(columns->names[i]));
	return list;
}

static bool refuse_repeated(struct input_table *table, struct bytes name)
{
	return input_table_fail(table,
				"several columns are named `%.*s`; rename one, or choose one by "
				"its number, as in `%s`",
				BYTES_ARG(input_table_excerpt(name)), column_name_of(name, 1).s);
}

static bool refuse_unknown(struct input_table *table, struct bytes name,
			   const struct columns *columns)
{
	if (is_repeated(name, columns))
		return refuse_repeated(table, name);
	const bool has_escape = placeholder_looks_like_name(name, columns, true);

	name = input_table_excerpt(name);
	if (!has_escape)
		return input_table_fail(table,
					"{%.*s} is not a column; to pass it as written, put the "
					"command in `sh -c 'exec ...'`; the columns are%s",
					BYTES_ARG(name), list_columns(columns).s);
	return input_table_fail(table,
				"{%.*s} is not a column; to pass it as written, write '\\{%.*s}'; "
				"the columns are%s",
				BYTES_ARG(name), BYTES_ARG(name), list_columns(columns).s);
}

bool placeholder_check_names(struct input_table *table, struct bytes text,
			     const struct columns *columns, bool uses_column)
{
	struct bytes unknown;

	return !has_unknown_name(text, columns, uses_column, &unknown) ||
	       refuse_unknown(table, unknown, columns);
}

/* Whether `text` has `name`, other than after $ or ${. It may then set that variable. */
static bool may_set_variable(struct bytes text, struct bytes name)
{
	for (size_t i = 0; i + name.len <= text.len; i++)
		if (memcmp(text.data + i, name.data, name.len) == 0 &&
		    (i == 0 || (text.data[i - 1] != '$' && text.data[i - 1] != '{')))
			return true;
	return false;
}

/* Consume `rest` up to the next $name or ${name}. ${name:-default} and its like allow for a variable
 * that is not set. */
static bool next_variable(struct bytes *rest, struct bytes *variable)
{
	while (rest->len > 0) {
		(void)bytes_split(*rest, '$', rest);
		const bool has_brace = bytes_strip_prefix(rest, BYTES("{"));

		*variable = leading_word(*rest);
		const bool is_closed =
			variable->len < rest->len && rest->data[variable->len] == '}';

		if (variable->len > 0 && (!has_brace || is_closed))
			return true;
	}
	return false;
}

/* The checks of one job's arguments. */
struct argument_check {
	struct input_table *table;
	const struct job_spec *spec;
	const struct columns *columns;
	uint32_t variable_searches, name_searches;
};

static bool is_unset(struct argument_check *check, struct bytes argument, struct bytes variable)
{
	if (check->variable_searches == VARIABLE_SEARCHES_MAX)
		return false;
	check->variable_searches++;
	return !may_set_variable(argument, variable) &&
	       !may_set_variable(check->spec->env, variable);
}

/* A shell would expand the variable of a missing column to nothing. */
static bool check_variables(struct argument_check *check, struct bytes argument)
{
	for (struct bytes rest = argument, variable; next_variable(&rest, &variable);) {
		struct bytes name = variable;

		if (!bytes_strip_prefix(&name, BYTES(COLUMN_VARIABLE_PREFIX)) || name.len == 0 ||
		    columns_have_variable(check->columns, variable) ||
		    !is_unset(check, argument, variable))
			continue;
		if (is_repeated(name, check->columns))
			return refuse_repeated(check->table, name);
		variable = input_table_excerpt(variable);
		return input_table_fail(
			check->table,
			"$%.*s is not the variable of a column; if it may be unset, "
			"write ${%.*s-}; the columns are%s",
			BYTES_ARG(variable), BYTES_ARG(variable), list_columns(check->columns).s);
	}
	return true;
}

/* A worker may set a variable such as $PATH, and a shell sets $1. */
static bool may_be_inherited(struct bytes variable)
{
	for (size_t i = 0; i < variable.len; i++)
		if (islower(variable.data[i]))
			return false;
	return true;
}

/* Whether a shell would expand a variable after `before`, the start of its script. */
static bool is_expanded_after(struct bytes before)
{
	uint8_t quote = 0;
	bool is_escaped = false;

	for (size_t i = 0; i < before.len; i++) {
		const uint8_t c = before.data[i];

		if (is_escaped)
			is_escaped = false;
		else if (c == '\\' && quote != '\'')
			is_escaped = true;
		else if (c == quote)
			quote = 0;
		else if (!quote && (c == '\'' || c == '"'))
			quote = c;
	}
	return !is_escaped && quote != '\'';
}

/* The text of `script` before the $ of `variable`, which is a part of it. */
static struct bytes before_variable(struct bytes script, struct bytes variable)
{
	const uint8_t *dollar = memrchr(script.data, '$', (size_t)(variable.data - script.data));

	return bytes_of(script.data, (size_t)(dollar - script.data));
}

/* Refuses $name for $COLUMN_name, unless the job also names that column in the right way. */
static bool check_script(struct argument_check *check, struct bytes script)
{
	for (struct bytes rest = script, variable; next_variable(&rest, &variable);) {
		const uint32_t column = columns_find_variable(check->columns, variable);

		if (column == check->columns->count || may_be_inherited(variable) ||
		    !is_unset(check, script, variable) ||
		    !is_expanded_after(before_variable(script, variable)) ||
		    placeholder_names_column(check->spec, check->columns->names[column]))
			continue;
		return input_table_fail(check->table,
					"$%.*s is not set; for the column, write \"$%s\". If it "
					"may be unset, write ${%.*s-}",
					BYTES_ARG(variable), column_variable(variable).s,
					BYTES_ARG(variable));
	}
	return true;
}

/* Whether {name} belongs to the code in `argument`: as a statement of awk, or as a variable that also
 * appears by itself, like that of a Python f-string. */
static bool is_code(struct bytes argument, struct bytes name)
{
	if (bytes_equal(name, BYTES("print")) || bytes_equal(name, BYTES("exit")))
		return true;
	for (size_t i = 0; i < argument.len; i++) {
		const uint8_t previous = i > 0 ? argument.data[i - 1] : ' ';
		const struct bytes rest = bytes_of(argument.data + i, argument.len - i);

		if (!is_word_character(previous) && !strchr("{$-", previous) &&
		    bytes_equal(leading_word(rest), name))
			return true;
	}
	return false;
}

/* Refuses {alpah} for a column `alpha`, unless the job also names that column in the right way. */
static bool check_similar_names(struct argument_check *check, struct bytes argument)
{
	struct bytes rest = argument, before, name;

	while (check->name_searches < NAME_SEARCHES_MAX &&
	       placeholder_next(&rest, &before, &name)) {
		/* {{name}} belongs to a template, and %{name} to a format. */
		if (before.len > 0 && strchr("{%", before.data[before.len - 1]))
			continue;
		const uint32_t column = placeholder_find_similar(name, check->columns);

		if (column == check->columns->count)
			continue;
		check->name_searches++;
		if (is_code(argument, name) ||
		    placeholder_names_column(check->spec, check->columns->names[column]))
			continue;
		return input_table_fail(check->table,
					"{%.*s} is not a column; in a script, read the variable "
					"%s. To pass it as written, write '\\{%.*s}'",
					BYTES_ARG(name),
					column_variable(check->columns->names[column]).s,
					BYTES_ARG(name));
	}
	return true;
}

bool placeholder_check_command(struct input_table *table, const struct job_spec *spec,
			       bool uses_column)
{
	struct misplaced_column misplaced;
	struct columns columns;
	struct bytes unreadable;
	struct argument_check check = {.table = table, .spec = spec, .columns = &columns};
	struct unpack u;

	columns_read(spec->columns, &columns);
	if (find_unreadable_variable(spec, &columns, &unreadable))
		return refuse_unreadable_variable(table, unreadable);
	if (find_misplaced(spec, &columns, &misplaced)) {
		if (!is_ascii(misplaced.name))
			return refuse_unreadable_variable(table, misplaced.name);
		if (!misplaced.is_script &&
		    !placeholder_check_names(table, misplaced.argument, &columns, false))
			return false;
		return refuse_misplaced(table, &misplaced);
	}
	for (uint32_t i = 0; i < job_spec_step_count(spec); i++) {
		struct shell_options shell =
			shell_options_begin(spec->exec_options.image.entrypoint);

		for (uint32_t left = unpack_init_array(&u, job_spec_step(spec, i).command);
		     left > 0; left--) {
			const struct bytes argument = unpack_text(&u, JOB_TEXT_MAX);

			if (!placeholder_check_names(table, argument, &columns, uses_column) ||
			    !check_variables(&check, argument) ||
			    !check_similar_names(&check, argument))
				return false;
			if (shell_options_is_script(&shell, argument) &&
			    !check_script(&check, argument))
				return false;
		}
	}
	return true;
}
