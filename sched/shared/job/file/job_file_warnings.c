/* Finds job-file values that are valid, but probably mean something other than their author
 * intended. Their meaning cannot change, because stored services depend on it. For the same reason, the
 * way to say that a value is intended is a comment, which every release skips.
 *
 * The checks read a value as it is written, before parameters are expanded. Each returns a message
 * or NULL. No message repeats the value, which may be a password. */
#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/text.h"
#include "core/base/text_value.h"
#include "core/config/selector.h"
#include "sched/shared/job/file/job_file_internal.h"
#include "sched/shared/job/spec/command_mistakes.h"

#define BLANKS     " \t"
#define AS_WRITTEN "as written"

void job_file_warn(struct job_file_parser *parser, uint32_t line, const char *key,
		   const char *problem)
{
	struct buffer *warnings = &parser->out->warnings;
	char *text = (char *)buffer_reserve(warnings, JOB_FILE_ERROR_MAX);

	if (!text)
		return;
	(void)snprintf(text, JOB_FILE_ERROR_MAX, "%.200s:%u: %s: %s\n", parser->options->path, line,
		       key, problem);
	warnings->len += strlen(text);
}

static void report_mistake(struct job_file_parser *parser, uint32_t line, const char *key,
			   const char *problem)
{
	if (parser->out->mistake[0])
		return;
	(void)snprintf(parser->out->mistake, JOB_FILE_ERROR_MAX,
		       "%.120s:%u: %.40s: %.270s. If it is right, put the line `# " AS_WRITTEN
		       "` above it",
		       parser->options->path, line, key, problem);
}

/* The line of `text` that ends at `end`, without that byte. */
static struct bytes line_ending_at(struct bytes text, const uint8_t *end)
{
	const uint8_t *newline = memrchr(text.data, '\n', (size_t)(end - text.data));
	const uint8_t *start = newline ? newline + 1 : text.data;

	return bytes_of(start, (size_t)(end - start));
}

bool job_file_is_as_written(const struct job_file_parser *parser)
{
	const uint8_t *start = line_ending_at(parser->text, parser->ini.name.data).data;

	if (start == parser->text.data)
		return false;
	struct bytes above = text_trim(line_ending_at(parser->text, start - 1));

	if (!bytes_strip_prefix(&above, BYTES("#")) && !bytes_strip_prefix(&above, BYTES(";")))
		return false;
	return bytes_equal(text_trim(above), BYTES(AS_WRITTEN));
}

/* --- scanning --- */

/* The offset of the first of `characters`, or the length of `text`. */
static size_t find_any(struct bytes text, const char *characters)
{
	size_t offset = 0;

	while (offset < text.len && !strchr(characters, text.data[offset]))
		offset++;
	return offset;
}

static bool has_any(struct bytes text, const char *characters)
{
	return find_any(text, characters) < text.len;
}

static bool contains(struct bytes text, const char *part)
{
	return text.len > 0 && memmem(text.data, text.len, part, strlen(part)) != NULL;
}

/* What follows the first of `characters`; empty if there is none. */
static struct bytes after_any(struct bytes text, const char *characters)
{
	const size_t next = find_any(text, characters) + 1;

	return next < text.len ? bytes_of(text.data + next, text.len - next) : BYTES("");
}

/* The variable name that `text` begins with; may be empty. */
static struct bytes leading_name(struct bytes text)
{
	size_t len = 0;

	while (len < text.len && (isalnum(text.data[len]) || text.data[len] == '_'))
		len++;
	text.len = len > 0 && isdigit(text.data[0]) ? 0 : len;
	return text;
}

static bool starts_with_assignment(struct bytes text)
{
	const size_t len = leading_name(text).len;

	return len > 0 && len < text.len && text.data[len] == '=';
}

/* As in JSON, TOML and Dockerfiles. */
static bool is_bracketed_list(struct bytes text)
{
	return bytes_has_prefix(text, BYTES("[\"")) || bytes_has_prefix(text, BYTES("['"));
}

/* --- checks for every key --- */

static const char *check_literal(struct bytes text)
{
	if (text_strip_comment(text, ";#").len < text.len)
		return "the text after ; or # is part of the value; put a comment on its own line";
	if (text_is_quoted(text))
		return "the quotes are part of the value; remove them unless that is intended";
	if (text_trim(text).len < text.len)
		return "the value begins or ends with an invisible character";
	return NULL;
}

static bool is_parameter(const struct parameters *parameters, struct bytes name)
{
	for (uint32_t i = 0; i < parameters->count; i++)
		if (bytes_equal(bytes_str(parameters->items[i].name), name))
			return true;
	return false;
}

/* Other text after a `$`, as in a password hash, is probably meant as it is. */
static const char *check_variables(const struct parameters *parameters, struct bytes text)
{
	for (text = after_any(text, "$"); text.len > 0; text = after_any(text, "$")) {
		const struct bytes name = leading_name(text);

		if (is_parameter(parameters, name))
			return "`$name` is not replaced; write a parameter as ${name}";
		if (name.len > 1 && !has_any(name, "abcdefghijklmnopqrstuvwxyz"))
			return "`$NAME` is not replaced; only `run` with shell = yes reads "
			       "environment variables";
	}
	return NULL;
}

static const char *check_tilde(struct bytes text)
{
	const struct bytes path = starts_with_assignment(text) ? after_any(text, "=") : text;

	if (bytes_equal(path, BYTES("~")) || bytes_has_prefix(path, BYTES("~/")))
		return "`~` is not replaced; write the directory's path";
	return NULL;
}

/* --- checks for one key --- */

/* True for `A=1, B=2`, but not for `OPTIONS=a=1,b=2`, whose value is a list of pairs. */
static bool has_second_pair(struct bytes text)
{
	static const char separators[] = BLANKS ",;";
	const struct bytes value = after_any(text, "=");

	if (find_any(value, "=") < find_any(value, separators))
		return false;
	for (struct bytes rest = value; rest.len > 0;) {
		rest = after_any(rest, separators);
		if (starts_with_assignment(rest))
			return true;
	}
	return false;
}

static const char *check_env(struct bytes text)
{
	struct bytes value;
	const struct bytes name = bytes_split(text, '=', &value);

	if (text_is_quoted(value))
		return check_literal(value);
	if (has_any(name, " ") || text_trim(name).len < name.len ||
	    text_trim(value).len < value.len)
		return "the spaces are part of the name or value; write NAME=value";
	if (has_second_pair(text))
		return "this sets one variable, to all that follows the first `=`; repeat `env` "
		       "for each variable";
	return NULL;
}

static const char *check_constraints(struct bytes text)
{
	struct bytes item;

	for (struct bytes rest = text_unquote(text); text_list_next(&rest, LIST_COMMAS, &item);) {
		if (bytes_equal(selector_parse(item).name, BYTES(SELECTOR_ANY)))
			continue;
		if (contains(item, "==") || contains(item, ">=") || contains(item, "<=") ||
		    contains(item, "=~") || has_any(item, "|*"))
			return "a label is compared only as label=value or label!=value, with one "
			       "exact value";
		if (has_second_pair(item))
			return "this is one label; separate labels with commas";
	}
	return NULL;
}

/* Commas in braces separate the alternatives of one pattern. */
static bool has_separator(struct bytes text)
{
	uint32_t depth = 0;

	for (size_t i = 0; i < text.len; i++) {
		if (text.data[i] == '{')
			depth++;
		else if (text.data[i] == '}' && depth > 0)
			depth--;
		else if (strchr(BLANKS, text.data[i]) || (text.data[i] == ',' && depth == 0))
			return true;
	}
	return false;
}

static bool looks_like_list(struct bytes text)
{
	return !text_is_quoted(text) && (has_separator(text) || is_bracketed_list(text));
}

static const char *check_repeatable_path(struct bytes text)
{
	if (looks_like_list(text))
		return "this is one path, not a list; repeat the key for each, or quote the value "
		       "if it is one";
	return NULL;
}

static const char *check_checkpoint(struct bytes text)
{
	if (looks_like_list(text))
		return "this is one path, not a list; name a directory, or quote the value if it "
		       "is one path";
	return NULL;
}

static const char *check_entrypoint(struct bytes text)
{
	if (looks_like_list(text))
		return "this is the name of one program; put its arguments in `run`, or quote the "
		       "value if it is one name";
	return NULL;
}

static bool parse_count(struct bytes text, uint32_t *out)
{
	char digits[16];

	return bytes_to_string(text, digits, sizeof(digits)) && text_to_u32(digits, out) == OK;
}

static const char *check_array(struct bytes text)
{
	uint32_t index;

	if (indexes_look_like_count(text_unquote(text), &index))
		return "a single number is one index, not a count; write 1-N for N elements, or "
		       "N-N for that one";
	return NULL;
}

static bool is_zero_duration(struct bytes text)
{
	char duration[32];
	uint64_t us;

	return bytes_to_string(text_unquote(text), duration, sizeof(duration)) &&
	       text_to_duration(duration, &us) == OK && us == 0;
}

static const char *check_default(struct bytes text)
{
	return contains(text, "${") ? "parameters are not replaced in a default" : NULL;
}

static const struct {
	const char *key;
	const char *(*check)(struct bytes text);
} key_checks[] = {
	{"env", check_env},
	{"on", check_constraints},
	{"upload", check_repeatable_path},
	{"download", check_repeatable_path},
	{"download_optional", check_repeatable_path},
	{"input", check_repeatable_path},
	{"mount", check_repeatable_path},
	{"secret", check_repeatable_path},
	{"checkpoint", check_checkpoint},
	{"entrypoint", check_entrypoint},
	{"array", check_array},
	{"default", check_default},
};

static const char *check_for_key(const char *key, struct bytes text)
{
	for (size_t i = 0; i < sizeof(key_checks) / sizeof(*key_checks); i++)
		if (strcmp(key_checks[i].key, key) == 0)
			return key_checks[i].check(text);
	return NULL;
}

void job_file_check_value(struct job_file_parser *parser, struct bytes text, bool is_literal)
{
	if (job_file_is_as_written(parser))
		return;
	if (strcmp(parser->key, "kill_after") == 0 && is_zero_duration(text))
		job_file_warn(parser, parser->ini.line, parser->key,
			      "0 means the cluster's kill_after_s; write 1ms to kill at once");
	if (!parser->placeholder_line && parser->section != SECTION_PARAMETER &&
	    attribute_has_line_placeholder(text, strcmp(parser->key, "env") == 0)) {
		parser->placeholder_line = parser->ini.line;
		parser->placeholder_key = parser->key;
	}
	const char *problem = is_literal ? check_literal(text) : NULL;

	if (!problem)
		problem = check_for_key(parser->key, text);
	if (!problem)
		problem = check_variables(&parser->out->parameters, text);
	if (!problem)
		problem = check_tilde(text_unquote(text));
	if (problem)
		report_mistake(parser, parser->ini.line, parser->key, problem);
}

static bool has_lines(const struct job_file_parser *parser)
{
	return parser->options->has_lines || parser->out->each_line[0];
}

void job_file_check_placeholders(struct job_file_parser *parser)
{
	if (parser->placeholder_line && has_lines(parser))
		report_mistake(parser, parser->placeholder_line, parser->placeholder_key,
			       "{line} is not replaced; for a column, use each_row");
}

/* --- commands and steps --- */

/* Later lines of a script are not checked: they may continue a command, or be a here-document. */
static const char *check_command(struct bytes line, bool has_shell)
{
	const bool has_typographic_quote = contains(line, "\u201c") || contains(line, "\u2018");

	if (has_typographic_quote && !has_any(line, "\"'"))
		return "typographic quotes do not quote; use \" or '";
	if (text_is_quoted(line) && has_any(line, BLANKS))
		return "the quotes make the whole line the name of one program; remove them, or "
		       "write each space in its path as `\\ `";
	if (is_bracketed_list(line))
		return "this is not read as a list; write the command as in a shell";
	if (!has_shell && starts_with_assignment(line))
		return "the first word is the name of the program; set a variable with `env`, or "
		       "set shell = yes";
	return NULL;
}

void job_file_check_command(struct job_file_parser *parser, const struct step_draft *draft)
{
	const char *problem =
		check_command(bytes_before(buffer_bytes(&draft->run), '\n'), draft->shell);

	if (problem && !draft->is_run_as_written)
		report_mistake(parser, draft->run_line, "run", problem);
}

void job_file_check_words(struct job_file_parser *parser, const struct step_draft *draft,
			  struct bytes command)
{
	const struct job_file *file = parser->out;
	const bool has_columns = file->each_row[0] || file->each.len > 0;
	const struct command_facts facts = {
		.is_plain_array =
			!has_columns && (has_lines(parser) || file->submit.spec.array.step > 0),
		.has_lines = has_lines(parser),
		.has_image = file->submit.spec.exec_options.image.reference[0] != '\0',
		.has_variables = parser->has_env || file->parameters.count > 0,
		.words_are_parsed = true};
	char advice[COMMAND_MISTAKE_TEXT_MAX];

	if (!draft->is_run_as_written && !command_check(command, &facts, advice))
		report_mistake(parser, draft->run_line, "run", advice);
}

void job_file_check_step_names(struct job_file_parser *parser)
{
	for (uint32_t i = 1; i < parser->draft_count; i++) {
		const struct step_draft *draft = &parser->drafts[i];
		uint32_t number;

		if (parse_count(bytes_str(draft->step.name), &number) && number != i &&
		    number > 0 && number < parser->draft_count)
			job_file_warn(parser, draft->header_line, "step",
				      "this name is also the number of another step; commands take "
				      "it for the name");
	}
}
