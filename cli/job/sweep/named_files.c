/* Splits commands into words, and looks each up as the job would. */
#include "cli/job/sweep/named_files.h"

#include <ctype.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cli/base/files.h"
#include "cli/job/sweep/upload_links.h"
#include "core/base/bytes_ops.h"
#include "core/base/text.h"
#include "sched/shared/job/arrays/table_command.h"

#define SEPARATORS " \t\n\"'`;|&()<>=,"

/* --- Words --- */

/* Removes $NAME or ${NAME} from the start of `text`, and returns the name. It is empty if there is none. */
static struct bytes take_variable(struct bytes *text)
{
	struct bytes rest = *text;
	const bool has_braces = bytes_strip_prefix(&rest, BYTES("${"));
	size_t len = 0;

	if (!has_braces && !bytes_strip_prefix(&rest, BYTES("$")))
		return BYTES("");
	while (len < rest.len && (isalnum(rest.data[len]) || rest.data[len] == '_'))
		len++;
	*text = bytes_of(rest.data + len, rest.len - len);
	if (has_braces && !bytes_strip_prefix(text, BYTES("}")))
		return BYTES("");
	return bytes_of(rest.data, len);
}

/* The position of the column that has this variable, or the count. */
static uint32_t find_column(const struct named_files *files, const struct columns *columns,
			    struct bytes variable)
{
	if (files->variable)
		return bytes_equal(variable, bytes_str(files->variable)) ? 0 : columns->count;
	if (!bytes_strip_prefix(&variable, BYTES(COLUMN_VARIABLE_PREFIX)))
		return columns->count;
	return columns_find_variable(columns, variable);
}

/* Replaces the variable of each column by its placeholder. */
static void append_with_placeholders(const struct named_files *files, struct bytes word,
				     const struct columns *columns, char out[PATH_MAX])
{
	while (word.len > 0) {
		struct bytes after = word;
		const uint32_t column = find_column(files, columns, take_variable(&after));

		if (column < columns->count) {
			text_append(out, PATH_MAX, "{%.*s}", BYTES_ARG(columns->names[column]));
			word = after;
		} else {
			text_append(out, PATH_MAX, "%c", word.data[0]);
			word = bytes_of(word.data + 1, word.len - 1);
		}
	}
}

/* `start` is where a script has changed its directory to, or empty. */
static void add_word(struct named_files *files, struct bytes start, struct bytes word,
		     const struct columns *columns)
{
	char path[PATH_MAX] = "";

	if (word.len == 0 || start.len + word.len >= PATH_MAX)
		return;
	if (start.len > 0) {
		append_with_placeholders(files, start, columns, path);
		text_append(path, sizeof(path), "/");
	}
	append_with_placeholders(files, word, columns, path);
	const bool may_be_in_place = path[0] == '/' ||
				     files->directory.len + files->search_path.len > 0 ||
				     columns_appear_in(columns, bytes_str(path));

	if (may_be_in_place)
		buffer_must_append(&files->words, bytes_of(path, strlen(path) + 1));
	else if (files->uploads)
		buffer_must_append(&files->later_words, bytes_of(path, strlen(path) + 1));
}

static size_t word_length(struct bytes text)
{
	size_t len = 0;

	while (len < text.len && !strchr(SEPARATORS, text.data[len]))
		len++;
	return len;
}

/* What the earlier words of an argument say about the next one. */
struct script {
	struct bytes directory; /* of the last `cd` */
	bool follows_cd;
	enum { NO_REDIRECTION, AFTER_ARROW, AFTER_ARROW_AND_QUOTE } redirection;
};

/* After `'>' `, as in grep's pattern, the quote has closed a text instead of opening a file's name. */
static void take_separator(struct script *script, char separator, bool is_escaped)
{
	const bool is_after_arrow = script->redirection == AFTER_ARROW;

	if ((separator == '>' && !is_escaped) || (separator == ' ' && is_after_arrow))
		script->redirection = AFTER_ARROW;
	else if ((separator == '"' || separator == '\'') && is_after_arrow)
		script->redirection = AFTER_ARROW_AND_QUOTE;
	else
		script->redirection = NO_REDIRECTION;
}

static void add_script_word(struct named_files *files, const struct script *script,
			    struct bytes word, const struct columns *columns)
{
	if (script->redirection != NO_REDIRECTION)
		return;
	add_word(files, BYTES(""), word, columns);
	if (script->directory.len > 0 && word.data[0] != '/')
		add_word(files, script->directory, word, columns);
}

/* The argument, and the words and quoted texts in it, but for the targets of `>`. */
static void add_argument(struct named_files *files, struct bytes rest,
			 const struct columns *columns)
{
	struct script script = {0};
	bool is_escaped = false;

	if (word_length(rest) < rest.len)
		add_word(files, BYTES(""), rest, columns);
	while (rest.len > 0) {
		const struct bytes word = bytes_of(rest.data, word_length(rest));
		const size_t taken = word.len > 0 ? word.len : 1;
		const char last = (char)rest.data[taken - 1];

		rest = bytes_of(rest.data + taken, rest.len - taken);
		if (word.len > 0) {
			add_script_word(files, &script, word, columns);
			if (script.follows_cd)
				script.directory = word;
			script.follows_cd = bytes_equal(word, BYTES("cd"));
			script.redirection = NO_REDIRECTION;
		} else {
			take_separator(&script, last, is_escaped);
		}
		if (last == '"' || last == '\'') {
			const struct bytes quoted = bytes_before(rest, (uint8_t)last);

			if (quoted.len < rest.len && word_length(quoted) < quoted.len)
				add_script_word(files, &script, quoted, columns);
		}
		is_escaped = last == '\\';
	}
}

static void add_variables(struct named_files *files, const struct columns *columns)
{
	struct unpack u;

	for (uint32_t left = unpack_init_array(&u, files->spec->env); left > 0; left--) {
		struct bytes value;

		(void)bytes_split(unpack_text(&u, JOB_TEXT_MAX), '=', &value);
		add_word(files, BYTES(""), value, columns);
	}
}

/* A directory with a column has become an option of env (table_command.h). */
static struct bytes find_directory(const struct job_spec *spec)
{
	struct bytes previous = BYTES("");
	struct unpack u;

	for (uint32_t left = unpack_init_array(&u, job_spec_step(spec, 0).command); left > 0;
	     left--) {
		struct bytes word = unpack_text(&u, JOB_TEXT_MAX);

		if (bytes_equal(previous, BYTES(ENV_PROGRAM)) &&
		    bytes_has_prefix(word, BYTES("--chdir=/")) &&
		    bytes_strip_prefix(&word, BYTES("--chdir=")))
			return word;
		previous = word;
	}
	return bytes_str(spec->directory);
}

static struct bytes find_search_path(const struct job_spec *spec)
{
	struct unpack u;

	for (uint32_t left = unpack_init_array(&u, spec->env); left > 0; left--) {
		struct bytes entry = unpack_text(&u, JOB_TEXT_MAX);

		if (bytes_strip_prefix(&entry, BYTES("PATH=")))
			return entry;
	}
	return BYTES("");
}

void named_files_init(struct named_files *files, const struct job_spec *spec,
		      const struct upload_origin *uploads, struct columns *columns,
		      uint64_t outputs)
{
	const uint32_t step_count = job_spec_is_gang(spec) ? 1 : job_spec_step_count(spec);
	const uint32_t value_count = columns->count;
	struct unpack u;

	*files = (struct named_files){.spec = spec,
				      .uploads = uploads,
				      .words = BUFFER_INIT(SIZE_MAX),
				      .later_words = BUFFER_INIT(SIZE_MAX),
				      .directory = find_directory(spec),
				      .search_path = find_search_path(spec),
				      .outputs = outputs};
	if (spec->columns.len == 0)
		files->variable = value_count > 0 ? "WITAN_LINE" : "WITAN_INDEX";
	if (value_count == 0)
		columns->names[columns->count++] = BYTES("index");
	for (uint32_t i = 0; i < step_count; i++)
		for (uint32_t left = unpack_init_array(&u, job_spec_step(spec, i).command);
		     left > 0; left--)
			add_argument(files, unpack_text(&u, JOB_TEXT_MAX), columns);
	/* A script can read any column from its variable. */
	for (uint32_t i = 0; i < value_count; i++) {
		char word[COLUMN_NAME_MAX + sizeof("{}")];

		snprintf(word, sizeof(word), "{%.*s}", BYTES_ARG(columns->names[i]));
		add_word(files, BYTES(""), bytes_str(word), columns);
	}
	add_variables(files, columns);
	buffer_must_append(&files->words, buffer_bytes(&files->later_words));
	buffer_fini(&files->later_words);
}

void named_files_fini(struct named_files *files)
{
	buffer_fini(&files->words);
}

/* --- Paths --- */

static void expand(struct bytes text, const struct columns *row, char out[PATH_MAX])
{
	out[0] = '\0';
	for (struct bytes before, name; placeholder_next(&text, &before, &name);) {
		const uint32_t i = columns_find(row, name);
		const struct bytes value =
			i < row->count ? row->values[i] : bytes_of(name.data - 1, name.len + 2);

		text_append(out, PATH_MAX, "%.*s%.*s", BYTES_ARG(before), BYTES_ARG(value));
	}
	text_append(out, PATH_MAX, "%.*s", BYTES_ARG(text));
}

/* Each machine has its own of these. */
static bool is_of_system(const char *path)
{
	static const char *const directories[] = {"/bin/", "/usr/bin/", "/dev/", "/proc/", "/sys/"};

	for (size_t i = 0; i < sizeof(directories) / sizeof(*directories); i++)
		if (text_has_prefix(path, directories[i]))
			return true;
	return false;
}

static bool find_program(struct bytes search_path, const char *name, char out[PATH_MAX])
{
	while (search_path.len > 0 && !strchr(name, '/')) {
		const struct bytes directory = bytes_split(search_path, ':', &search_path);

		snprintf(out, PATH_MAX, "%.*s/", BYTES_ARG(directory));
		text_append(out, PATH_MAX, "%s", name);
		if (bytes_has_prefix(directory, BYTES("/")) && file_is_regular(out) &&
		    access(out, X_OK) == 0)
			return true;
	}
	return false;
}

/* An absolute path is in place only outside an image. */
static bool find_file(const struct named_files *files, struct bytes word, const struct columns *row,
		      char out[PATH_MAX])
{
	const bool has_image = files->spec->exec_options.image.reference[0] != '\0';
	char name[PATH_MAX];

	expand(word, row, name);
	if (name[0] == '/') {
		memcpy(out, name, strlen(name) + 1);
		return !has_image && file_is_regular(out);
	}
	if (files->directory.len > 0) {
		expand(files->directory, row, out);
		text_append(out, PATH_MAX, "/%s", name);
		if (file_is_regular(out))
			return true;
	}
	if (files->uploads && !has_image && upload_links_lead_out(files->uploads, name, out))
		return true;
	return !has_image && !columns_appear_in(row, word) &&
	       find_program(files->search_path, name, out);
}

bool named_files_depend_on_row(const struct named_files *files, const struct columns *columns)
{
	return columns_appear_in(columns, buffer_bytes(&files->words)) ||
	       columns_appear_in(columns, files->directory);
}

void named_files_visit(struct named_files *files, const struct columns *row, bool of_row,
		       named_file_visitor *visitor, void *context)
{
	const bool has_row_directory = columns_appear_in(row, files->directory);
	struct bytes rest = buffer_bytes(&files->words);
	char path[PATH_MAX];

	for (uint32_t i = 0; rest.len > 0; i++) {
		const struct bytes word = bytes_split(rest, '\0', &rest);
		const uint64_t bit = i < NAMED_OUTPUTS_MAX ? UINT64_C(1) << i : 0;
		const bool is_of_row =
			columns_appear_in(row, word) || (has_row_directory && word.data[0] != '/');

		if (is_of_row != of_row || (files->outputs & bit) ||
		    !find_file(files, word, row, path) || is_of_system(path))
			continue;
		files->found |= bit;
		visitor(context, path);
	}
}
