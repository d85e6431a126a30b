/* Job file parameters: validation, binding, expansion and splitting of commands into words. */
#include "sched/shared/job/file/parameter.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/grow.h"
#include "core/base/suggest.h"
#include "core/base/text.h"
#include "core/base/text_value.h"
#include "sched/shared/job/arrays/columns.h"

__attribute__((format(printf, 2, 3))) static enum err usage_error(char error[PARAMETER_ERROR_MAX],
								  const char *format, ...)
{
	va_list args;

	va_start(args, format);
	(void)vsnprintf(error, PARAMETER_ERROR_MAX, format, args);
	va_end(args);
	return ERR_USAGE;
}

/* Arguments for `%.*s`, limited to 64 bytes. */
#define TRUNCATED(b) (int)((b).len < 64 ? (b).len : 64), (const char *)(b).data

void parameters_fini(struct parameters *params)
{
	free(params->items);
	*params = (struct parameters){0};
}

static bool is_valid_name(struct bytes name)
{
	if (name.len == 0 || name.len > PARAMETER_NAME_MAX || name.data[0] < 'a' ||
	    name.data[0] > 'z')
		return false;
	for (size_t i = 0; i < name.len; i++)
		if (!strchr("abcdefghijklmnopqrstuvwxyz0123456789_", name.data[i]) || !name.data[i])
			return false;
	return true;
}

static struct parameter *find_parameter(const struct parameters *params, struct bytes name)
{
	for (uint32_t i = 0; i < params->count; i++)
		if (bytes_equal(bytes_str(params->items[i].name), name))
			return &params->items[i];
	return NULL;
}

struct parameter *parameter_add(struct parameters *params, struct bytes name,
				char error[PARAMETER_ERROR_MAX])
{
	if (!is_valid_name(name)) {
		(void)usage_error(error,
				  "a parameter name must be at most %u lower-case letters, digits "
				  "and _, starting with a letter, not `%.*s`",
				  PARAMETER_NAME_MAX, TRUNCATED(name));
		return NULL;
	}
	if (find_parameter(params, name)) {
		(void)usage_error(error, "parameter %.*s is declared twice", TRUNCATED(name));
		return NULL;
	}
	if (params->count == PARAMETERS_MAX) {
		(void)usage_error(error, "more than %u parameters", PARAMETERS_MAX);
		return NULL;
	}
	params->items = grow_resize(params->items, params->count + 1, sizeof(*params->items));
	struct parameter *param = &params->items[params->count++];
	*param = (struct parameter){0};
	memcpy(param->name, name.data, name.len);
	return param;
}

/* --- values --- */

/* Quotes in `allowed` are part of the value, as in `default`, so text_list_next() does not apply. */
static bool is_allowed(const struct parameter *param, struct bytes value)
{
	struct bytes left = param->allowed;

	while (left.len > 0)
		if (bytes_equal(text_trim(bytes_split(left, ',', &left)), value))
			return true;
	return param->allowed.len == 0;
}

static bool matches_type(const struct parameter *param, struct bytes value)
{
	char text[24];
	uint64_t number;
	bool boolean;

	if (param->type == PARAMETER_TEXT)
		return true;
	if (value.len == 0 || !bytes_to_string(value, text, sizeof(text)))
		return false;
	return param->type == PARAMETER_NUMBER ? text_to_u64(text, &number) == OK
					       : text_to_bool(text, &boolean) == OK;
}

static enum err validate_value(const struct parameter *param, struct bytes value,
			       char error[PARAMETER_ERROR_MAX])
{
	if (!matches_type(param, value))
		return usage_error(error, "%s must be %s, not `%.*s`", param->name,
				   param->type == PARAMETER_NUMBER ? "a number" : "yes or no",
				   TRUNCATED(value));
	if (!is_allowed(param, value))
		return usage_error(error, "%s must be one of %.*s, not `%.*s`", param->name,
				   TRUNCATED(param->allowed), TRUNCATED(value));
	return OK;
}

enum err parameter_validate(const struct parameter *param, char error[PARAMETER_ERROR_MAX])
{
	return param->has_default ? validate_value(param, param->default_value, error) : OK;
}

static enum err unknown_parameter_error(const struct parameters *params, struct bytes name,
					char error[PARAMETER_ERROR_MAX])
{
	const char *names[PARAMETERS_MAX + 1];
	char text[PARAMETER_NAME_MAX + 1] = "";

	if (name.len < sizeof(text) && name.len > 0)
		memcpy(text, name.data, name.len);
	for (uint32_t i = 0; i < params->count; i++)
		names[i] = params->items[i].name;
	names[params->count] = NULL;
	const char *suggestion = suggest_closest(text, names);
	if (suggestion)
		return usage_error(error, "unknown parameter `%.*s`: did you mean `%s`?",
				   TRUNCATED(name), suggestion);
	return usage_error(error, "unknown parameter `%.*s`", TRUNCATED(name));
}

/* Scripts compare a boolean with these six words, so other spellings become yes or no. */
static struct bytes canonical_value(const struct parameter *param, struct bytes value)
{
	static const char *const words[] = {"yes", "no", "true", "false", "on", "off"};
	char text[8] = "";
	bool boolean;

	if (param->type != PARAMETER_BOOL || value.len == 0 ||
	    !bytes_to_string(value, text, sizeof(text)))
		return value;
	for (size_t i = 0; i < sizeof(words) / sizeof(*words); i++)
		if (!strcmp(text, words[i]))
			return value;
	return text_to_bool(text, &boolean) == OK ? bytes_str(words[!boolean]) : value;
}

static enum err bind_setting(struct parameters *params, struct bytes setting,
			     char error[PARAMETER_ERROR_MAX])
{
	struct bytes value, name = bytes_split(setting, '=', &value);
	struct parameter *param = find_parameter(params, name);

	if (name.len == setting.len)
		return usage_error(error, "`%.*s` is not name=value", TRUNCATED(setting));
	if (!param)
		return unknown_parameter_error(params, name, error);
	if (param->is_set)
		return usage_error(error, "%s is set twice", param->name);
	param->is_set = true;
	param->value = canonical_value(param, value);
	return validate_value(param, value, error);
}

/* A value of the right type that most keys accept; `/1` also passes as a path. */
static struct bytes placeholder_value(const struct parameter *param)
{
	if (param->allowed.len)
		return text_trim(bytes_before(param->allowed, ','));
	if (param->type == PARAMETER_NUMBER)
		return BYTES("1");
	return param->type == PARAMETER_BOOL ? BYTES("yes") : BYTES("/1");
}

static enum err missing_parameter_error(const struct parameter *param,
					char error[PARAMETER_ERROR_MAX])
{
	if (param->help.len)
		return usage_error(error, "%s must be set (%.*s): --set %s=…", param->name,
				   TRUNCATED(param->help), param->name);
	return usage_error(error, "%s must be set: --set %s=…", param->name, param->name);
}

enum err parameters_bind(struct parameters *params, struct bytes settings, bool use_placeholders,
			 char error[PARAMETER_ERROR_MAX])
{
	struct unpack u;
	const uint32_t count = unpack_init_array(&u, settings);
	enum err err = OK;

	for (uint32_t i = 0; i < params->count; i++)
		params->items[i].is_set = false;
	for (uint32_t i = 0; i < count && err == OK; i++)
		err = bind_setting(params, unpack_text(&u, JOB_TEXT_MAX), error);
	for (uint32_t i = 0; i < params->count && err == OK; i++) {
		struct parameter *param = &params->items[i];

		if (param->is_set)
			continue;
		if (!param->has_default && !use_placeholders)
			err = missing_parameter_error(param, error);
		param->value = param->has_default ? canonical_value(param, param->default_value)
						  : placeholder_value(param);
	}
	return err;
}

/* --- expansion --- */

/* Resolve the `${name}` at the start of `text`. `len` receives the length of the reference. */
static enum err resolve_reference(const struct parameters *params, struct bytes text,
				  const struct parameter **found, size_t *len,
				  char error[PARAMETER_ERROR_MAX])
{
	const uint8_t *close = text.len ? memchr(text.data, '}', text.len) : NULL;
	struct bytes name;

	if (text.len < 2 || text.data[1] != '{')
		return usage_error(error,
				   "`$` must start a parameter, as in ${name}; set shell = yes to "
				   "use environment variables, or write '$' for a literal $");
	if (!close)
		return usage_error(error, "`${` has no closing `}`");
	name = bytes_of(text.data + 2, (size_t)(close - text.data) - 2);
	const struct parameter *param = find_parameter(params, name);
	if (!param)
		return unknown_parameter_error(params, name, error);
	*found = param;
	*len = name.len + 3;
	return OK;
}

enum err parameters_expand(const struct parameters *params, struct bytes text, struct buffer *out,
			   char error[PARAMETER_ERROR_MAX])
{
	enum err err = OK;

	for (size_t i = 0, len = 1; i < text.len && err == OK; i += len) {
		const struct parameter *param = NULL;

		len = 1;
		if (text.data[i] == '$' && i + 1 < text.len && text.data[i + 1] == '{')
			err = resolve_reference(params, bytes_of(text.data + i, text.len - i),
						&param, &len, error);
		if (err == OK &&
		    buffer_append(out, param ? param->value : bytes_of(text.data + i, 1)) != OK)
			err = usage_error(error, "longer than %u KiB", JOB_SIZE_MAX >> 10);
	}
	return err;
}

/* --- word splitting --- */

/* What decides whether a value in the current word could be read as code. */
struct word_review {
	bool has_space, has_syntax; /* in the text of the file */
	uint8_t inner_quote;        /* that is open within that text */
	/* The first parameter whose value has such characters, or NULL. */
	const struct parameter *with_syntax, *with_unquoted_space;
};

struct splitter {
	struct shell_options shell;
	struct word_review review;
	const struct parameters *params;
	struct bytes remaining;
	struct buffer word;
	struct buffer packed;
	uint32_t count;
	bool in_word; /* distinguishes the empty word '' from no word */
	uint8_t quote;
	char *error;
};

static enum err append_to_word(struct splitter *splitter, struct bytes piece)
{
	splitter->in_word = true;
	return buffer_append(&splitter->word, piece) == OK
		       ? OK
		       : usage_error(splitter->error, "a word is longer than %u KiB",
				     JOB_TEXT_MAX >> 10);
}

static bool has_syntax(struct bytes text)
{
	while (text.len > 0)
		if (!placeholder_is_plain_text(bytes_split(text, ' ', &text)))
			return true;
	return false;
}

static bool has_space(struct bytes text)
{
	return bytes_before(text, ' ').len < text.len;
}

/* `piece` has at most one character. */
static void review_text(struct word_review *review, struct bytes piece)
{
	const uint8_t c = piece.len > 0 ? piece.data[0] : 0;

	review->has_space = review->has_space || has_space(piece);
	review->has_syntax = review->has_syntax || has_syntax(piece);
	if (review->inner_quote ? c == review->inner_quote : c == '\'' || c == '"')
		review->inner_quote = review->inner_quote ? 0 : c;
}

/* A default and an allowed value are the words of the file's author. */
static void review_value(struct word_review *review, const struct parameter *param)
{
	if (!param->is_set || param->allowed.len > 0 ||
	    (param->has_default && bytes_equal(param->value, param->default_value)))
		return;
	if (!review->with_syntax && has_syntax(param->value))
		review->with_syntax = param;
	if (!review->with_unquoted_space && !review->inner_quote && has_space(param->value))
		review->with_unquoted_space = param;
}

/* Nearly all code needs spaces, quotes or brackets, so a word without them takes any value, unless it
 * is the script of a shell. */
static enum err check_word(struct splitter *splitter)
{
	const struct word_review *review = &splitter->review;
	const bool is_script =
		shell_options_is_script(&splitter->shell, buffer_bytes(&splitter->word));
	const bool is_code = is_script || review->has_syntax;
	const struct parameter *param = is_code || review->has_space ? review->with_syntax : NULL;

	if (!param && is_code)
		param = review->with_unquoted_space;
	if (!param)
		return OK;
	return usage_error(
		splitter->error,
		"the value of %s could run as code here; use only letters, digits and %s in it, "
		"or set shell = yes and write \"$%s\"",
		param->name, PLACEHOLDER_PUNCTUATION, param->name);
}

static enum err end_word(struct splitter *splitter)
{
	if (!splitter->in_word)
		return OK;
	const enum err err = check_word(splitter);

	if (err != OK)
		return err;
	splitter->review = (struct word_review){0};
	struct pack p = pack_to(&splitter->packed);
	pack_text(&p, buffer_bytes(&splitter->word));
	if (++splitter->count > JOB_ARGUMENTS_MAX || pack_end(&p) != OK)
		return usage_error(splitter->error, "more than %u words or %u KiB",
				   JOB_ARGUMENTS_MAX, JOB_SIZE_MAX >> 10);
	buffer_clear(&splitter->word);
	splitter->in_word = false;
	return OK;
}

static bool is_shell_metacharacter(const struct splitter *splitter, uint8_t c)
{
	return strchr("|&;<>()`*", c) || (!splitter->in_word && (c == '~' || c == '#'));
}

static enum err scan_next(struct splitter *splitter)
{
	uint8_t c = splitter->remaining.data[0];
	struct bytes piece = bytes_of(splitter->remaining.data, 1);
	const struct parameter *param = NULL;
	size_t len = 1;
	enum err err = OK;

	if (c == '$' && splitter->quote != '\'') {
		err = resolve_reference(splitter->params, splitter->remaining, &param, &len,
					splitter->error);
	} else if (c == '\\' && splitter->quote != '\'') {
		if (splitter->remaining.len < 2)
			return usage_error(splitter->error, "the command ends with a backslash");
		/* As in sh, only special characters can be escaped inside double quotes. */
		if (!splitter->quote || strchr("\"\\$`", splitter->remaining.data[1])) {
			piece.data++;
			len = 2;
		}
	} else if (splitter->quote ? c == splitter->quote : c == '\'' || c == '"') {
		splitter->quote = splitter->quote ? 0 : c;
		piece.len = 0;
	} else if (!splitter->quote && (c == ' ' || c == '\t')) {
		splitter->remaining =
			bytes_of(splitter->remaining.data + 1, splitter->remaining.len - 1);
		return end_word(splitter);
	} else if (!splitter->quote && is_shell_metacharacter(splitter, c)) {
		return usage_error(splitter->error,
				   "`%c` is shell syntax: quote it, or set shell = yes", c);
	}
	splitter->remaining =
		bytes_of(splitter->remaining.data + len, splitter->remaining.len - len);
	if (err != OK)
		return err;
	if (param)
		review_value(&splitter->review, param);
	else
		review_text(&splitter->review, piece);
	return append_to_word(splitter, param ? param->value : piece);
}

enum err parameters_split_command(const struct parameters *params, const char *entrypoint,
				  struct bytes text, struct buffer *out,
				  char error[PARAMETER_ERROR_MAX])
{
	struct splitter splitter = {.shell = shell_options_begin(entrypoint),
				    .params = params,
				    .remaining = text,
				    .error = error};
	struct pack p;
	enum err err = OK;

	buffer_init(&splitter.word, JOB_TEXT_MAX);
	buffer_init(&splitter.packed, JOB_SIZE_MAX);
	while (err == OK && splitter.remaining.len > 0)
		err = scan_next(&splitter);
	if (err == OK && splitter.quote)
		err = usage_error(error, "a quote is not closed: %c", splitter.quote);
	if (err == OK)
		err = end_word(&splitter);
	if (err == OK && splitter.count == 0)
		err = usage_error(error, "the command is empty");
	if (err == OK) {
		pack_begin(&p, out, splitter.count);
		pack_raw(&p, buffer_bytes(&splitter.packed));
		if (pack_end(&p) != OK)
			err = usage_error(error, "longer than %u KiB", JOB_SIZE_MAX >> 10);
	}
	buffer_fini(&splitter.word);
	buffer_fini(&splitter.packed);
	return err;
}
