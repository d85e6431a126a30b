/* The keys of a job file: the rows of the attribute table, and those with code of their own. */
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "core/base/bytes_ops.h"
#include "core/base/suggest.h"
#include "core/base/text.h"
#include "core/base/text_value.h"
#include "sched/shared/job/file/job_file_internal.h"
#include "sched/shared/job/spec/certified_label.h"

enum {
	IN_JOB = 1 << SECTION_JOB,
	IN_STEP = 1 << SECTION_STEP,
	IN_BOTH = IN_JOB | IN_STEP,
	IN_PARAMETER = 1 << SECTION_PARAMETER,
};

struct key {
	const char *name;
	int sections;
	enum err (*parse)(struct job_file_parser *parser, const char *value);
	enum attribute_quoting quoting;
	bool repeatable;
	const struct job_attribute *attribute; /* instead of `parse` */
};

/* Under [job], this is the job's own command and constraints, and the defaults for its steps. */
static struct step_draft *current_draft(const struct job_file_parser *parser)
{
	return &parser->drafts[parser->section == SECTION_STEP ? parser->draft_count - 1 : 0];
}

static enum err unexpected(struct job_file_parser *parser, const char *expected, const char *value)
{
	return job_file_error(parser, "%s: expected %s, not `%.64s`", parser->key, expected, value);
}

/* `problem` may be NULL. */
static enum err report(struct job_file_parser *parser, const char *problem)
{
	return problem ? job_file_error(parser, "%s: %s", parser->key, problem) : OK;
}

static enum err append_string(struct job_file_parser *parser, struct buffer *list,
			      struct bytes text)
{
	if (buffer_append(list, text) != OK || buffer_append(list, bytes_of("", 1)) != OK)
		return report(parser, "too long");
	return OK;
}

/* --- rows of the attribute table --- */

static enum err parse_text(struct job_file_parser *parser, const char *value, char *out,
			   size_t size)
{
	size_t len = strlen(value);

	if (len == 0 || len >= size)
		return job_file_error(parser, "%s: expected 1 to %zu bytes, not %zu", parser->key,
				      size - 1, len);
	memcpy(out, value, len + 1);
	return OK;
}

static enum err parse_bool(struct job_file_parser *parser, const char *value, bool *out)
{
	return text_to_bool(value, out) == OK ? OK : unexpected(parser, "yes or no", value);
}

/* Store the index of `value` in the NULL-terminated `choices`. */
static enum err parse_choice(struct job_file_parser *parser, const char *value,
			     const char *const *choices, uint64_t *out)
{
	const char *suggestion = suggest_closest(value, choices);
	char list[JOB_FILE_ERROR_MAX] = "";

	for (uint32_t i = 0; choices[i]; i++)
		if (!strcasecmp(choices[i], value)) {
			*out = i;
			return OK;
		}
	if (suggestion)
		return job_file_error(parser, "%s: unknown value `%.64s`: did you mean `%s`?",
				      parser->key, value, suggestion);
	for (size_t i = 0; choices[i]; i++)
		text_append_item(list, sizeof(list), ", ", choices[i]);
	return job_file_error(parser, "%s: unknown value `%.64s`: expected one of %s", parser->key,
			      value, list);
}

static enum err parse_number(struct job_file_parser *parser, const struct job_attribute *attribute,
			     const char *value, uint64_t *out)
{
	struct job_attribute when_stored = *attribute;
	struct attribute_text expected;

	if (attribute->choices)
		return parse_choice(parser, value, attribute->choices, out);
	if (!job_attribute_parse(attribute, value, out, &expected))
		return unexpected(parser, expected.s, value);
	when_stored.max = attribute->stored_max;
	if (parser->options->allow_secrets || !attribute->stored_max ||
	    job_attribute_parse(&when_stored, value, out, &expected))
		return OK;
	return job_file_error(parser, "%s: a service or calendar entry takes %s, not `%.64s`",
			      parser->key, expected.s, value);
}

static enum err parse_attribute(struct job_file_parser *parser,
				const struct job_attribute *attribute, const char *value)
{
	struct step_draft *draft = current_draft(parser);
	void *owner = attribute->scope == OF_JOB ? (void *)&parser->out->submit.spec : &draft->step;
	void *member = job_attribute_member(attribute, owner);
	uint64_t number = 0;

	draft->has_attribute[attribute - job_attributes] = true;
	if (attribute->parser != PARSER_NONE)
		return job_file_add_item(parser, attribute, value);
	if (attribute->type == ATTRIBUTE_TEXT)
		return parse_text(parser, value, member, attribute->size);
	if (attribute->type == ATTRIBUTE_BOOL)
		return parse_bool(parser, value, member);
	enum err err = parse_number(parser, attribute, value, &number);

	if (err == OK)
		job_attribute_set(attribute, owner, number);
	return err;
}

/* --- keys with their own code --- */

static enum err parse_key(struct job_file_parser *parser, const char *value)
{
	return parse_text(parser, value, parser->out->submit.key, sizeof(parser->out->submit.key));
}

static enum err parse_gpus(struct job_file_parser *parser, const char *value)
{
	return job_file_add_item(parser, job_attribute_named("gpus"), value);
}

static enum err add_constraint(struct job_file_parser *parser, struct bytes label)
{
	const enum err err =
		string_list_add(&current_draft(parser)->constraints, label, JOB_TEXT_MAX);

	if (err == ERR_FULL)
		return job_file_error(parser, "on: more than %u labels", ARGV_MAX);
	return err == OK ? OK : report(parser, "too long");
}

/* Append a list such as `a=b, c=d` to the constraints of the job or the step. */
static enum err parse_constraints(struct job_file_parser *parser, const char *value)
{
	/* UPGRADE_FROM(0.6.0): its director refuses `a=` in a stored file. Accept that from the next
	 * level on. */
	const size_t min_len = parser->options->allow_secrets ? 2 : 3;
	struct bytes left = bytes_str(value), item;
	enum err err = OK;

	while (err == OK && text_list_next(&left, LIST_COMMAS, &item)) {
		if (!is_certified_constraint(item) && (item.len < min_len || item.data[0] == '=' ||
						       !memchr(item.data, '=', item.len)))
			return job_file_error(parser, "on: expected label=value, not `%.*s`",
					      (int)(item.len < 64 ? item.len : 64),
					      (const char *)item.data);
		err = add_constraint(parser, item);
	}
	return err;
}

/* Services and calendar entries cannot have secrets: any user can read their text, and they run
 * without a client that could read the secret's file. */
static enum err parse_secret(struct job_file_parser *parser, const char *value)
{
	struct job_file *file = parser->out;
	struct bytes path;
	const struct bytes name = bytes_split(bytes_str(value), '=', &path);
	struct buffer *contents;

	if (!parser->options->allow_secrets)
		return job_file_error(
			parser,
			"secret: not allowed in a service or calendar entry; use `witan submit`, "
			"or have the job read the secret from a file on its worker");
	const enum err err = secret_list_append(&parser->secret_names, name, 0, &contents);

	if (err == ERR_USAGE || path.len == 0 || bytes_equal(path, BYTES("-")))
		return unexpected(parser, "NAME=FILE, with only letters, digits and _ in NAME",
				  value);
	if (err == ERR_EXISTS)
		return job_file_error(parser, "duplicate secret %.*s", BYTES_ARG(name));
	if (err != OK)
		return job_file_error(parser, "secret: more than %u secrets", SECRETS_MAX);
	file->secret_count++;
	return append_string(parser, &file->secrets, bytes_str(value));
}

/* For each_line, each_row and each. The client stores their lists before the job. */
static enum err parse_each(struct job_file_parser *parser, const char *value)
{
	struct job_file *file = parser->out;

	if (!parser->options->allow_secrets)
		return report(parser,
			      "only `witan submit` and `witan run` can store these inputs; a "
			      "service or calendar entry cannot");
	if (!strcmp(parser->key, "each_line"))
		return parse_text(parser, value, file->each_line, sizeof(file->each_line));
	if (!strcmp(parser->key, "each_row"))
		return parse_text(parser, value, file->each_row, sizeof(file->each_row));
	if (!strchr(value, '='))
		return report(parser, "expected NAME=A,B,..., such as seed=1,2,3");
	return append_string(parser, &file->each, bytes_str(value));
}

static enum err parse_upload(struct job_file_parser *parser, const char *value)
{
	const struct bytes written = parser->ini.value;

	if (!value[0])
		return report(parser, "expected a file or directory");
	if (parser->options->stores_uploads && memmem(written.data, written.len, "${", 2))
		return report(parser, "a service or calendar entry cannot use a parameter here, "
				      "because its files are stored with it");
	return append_string(parser, &parser->out->uploads, bytes_str(value));
}

/* Reads the value as written, because stored_upload_find() has to find the same one. */
static enum err parse_upload_id(struct job_file_parser *parser, const char *value)
{
	(void)value;
	if (blob_id_parse(parser->ini.value, &parser->out->submit.spec.exec_options.files.upload) !=
	    OK)
		return report(parser, "expected only the id of a finished upload");
	return OK;
}

static enum err parse_mount(struct job_file_parser *parser, const char *value)
{
	const char *problem = image_mount_parse(bytes_str(value), &(struct image_mount){0});

	return problem ? report(parser, problem)
		       : job_file_add_item(parser, job_attribute_named("mount"), value);
}

static enum err parse_input(struct job_file_parser *parser, const char *value)
{
	/* The placeholder for a text parameter is `/1`, of which `1` passes as a job. */
	const bool is_placeholder = parser->options->validate_only && value[0] == '/' &&
				    bytes_has_prefix(parser->ini.value, BYTES("$"));

	return job_file_add_item(parser, job_attribute_named("input"), value + is_placeholder);
}

static enum err parse_shell(struct job_file_parser *parser, const char *value)
{
	current_draft(parser)->has_shell = true;
	return parse_bool(parser, value, &current_draft(parser)->shell);
}

/* Keep the line verbatim. Parameters are expanded later, by the word splitter or the shell. */
static enum err parse_run(struct job_file_parser *parser, const char *value)
{
	struct step_draft *draft = current_draft(parser);

	if ((draft->run_line && buffer_append(&draft->run, BYTES("\n")) != OK) ||
	    buffer_append(&draft->run, bytes_str(value)) != OK)
		return job_file_error(parser, "run: longer than %u KiB", JOB_SIZE_MAX >> 10);
	if (!draft->run_line) {
		draft->run_line = parser->ini.line;
		draft->is_run_as_written = job_file_is_as_written(parser);
	}
	return OK;
}

static enum err parse_type(struct job_file_parser *parser, const char *value)
{
	static const char *const choices[] = {"text", "number", "bool", NULL};
	uint64_t index = 0;
	enum err err = parse_choice(parser, value, choices, &index);

	parser->parameter->type = (enum parameter_type)index;
	return err;
}

/* A parameter borrows these from the file, so `value`, a copy, does not serve. */
static enum err parse_parameter_text(struct job_file_parser *parser, const char *value)
{
	struct parameter *parameter = parser->parameter;

	(void)value;
	if (!strcmp(parser->key, "help")) {
		parameter->help = parser->ini.value;
	} else if (!strcmp(parser->key, "allowed")) {
		parameter->allowed = parser->ini.value;
	} else {
		parameter->default_value = parser->ini.value;
		parameter->has_default = true;
		parser->default_line = parser->ini.line;
	}
	return OK;
}

static enum err parse_env(struct job_file_parser *parser, const char *value)
{
	parser->has_env = true;
	return job_file_add_env(parser, value);
}

static const struct key own_keys[] = {
	{"key", IN_JOB, .parse = parse_key, .quoting = QUOTING_WARN},
	{"each_line", IN_JOB, .parse = parse_each},
	{"each_row", IN_JOB, .parse = parse_each},
	{"each", IN_JOB, .parse = parse_each, .repeatable = true},
	{"env", IN_JOB, .parse = parse_env, .quoting = QUOTING_WARN, .repeatable = true},
	{"gpus", IN_JOB, .parse = parse_gpus}, /* here, it is suggested before `cpu` */
	{"upload", IN_JOB, .parse = parse_upload, .repeatable = true},
	{"upload_id", IN_JOB, .parse = parse_upload_id, .quoting = QUOTING_KEEP},
	{"mount", IN_JOB, .parse = parse_mount, .repeatable = true},
	{"input", IN_JOB, .parse = parse_input, .repeatable = true},
	{"secret", IN_JOB, .parse = parse_secret, .quoting = QUOTING_IF_QUOTED, .repeatable = true},
	{"on", IN_BOTH, .parse = parse_constraints, .quoting = QUOTING_IF_QUOTED,
	 .repeatable = true},
	{"run", IN_BOTH, .parse = parse_run, .quoting = QUOTING_KEEP, .repeatable = true},
	{"shell", IN_BOTH, .parse = parse_shell},
	{"type", IN_PARAMETER, .parse = parse_type},
	{"default", IN_PARAMETER, .parse = parse_parameter_text, .quoting = QUOTING_WARN},
	{"allowed", IN_PARAMETER, .parse = parse_parameter_text, .quoting = QUOTING_WARN},
	{"help", IN_PARAMETER, .parse = parse_parameter_text, .quoting = QUOTING_KEEP},
};

#define OWN_KEY_COUNT (sizeof(own_keys) / sizeof(*own_keys))
static_assert(OWN_KEY_COUNT + JOB_ATTRIBUTES_MAX <= KEYS_MAX, "key_lines has an element per key");

/* --- reading a line --- */

/* The own keys, then a key for each row of the attribute table, which is valid in no section unless
 * the row has a key, and is a scalar or has a parser. An own key hides a row's key of the same name.
 * Returns false after the last one. */
static bool key_at(size_t index, struct key *out)
{
	static const int sections[] = {
		[OF_JOB] = IN_JOB, [OF_STEP] = IN_STEP, [OF_EACH_STEP] = IN_BOTH};

	if (index < OWN_KEY_COUNT) {
		*out = own_keys[index];
		return true;
	}
	const struct job_attribute *a = &job_attributes[index - OWN_KEY_COUNT];

	*out = (struct key){.name = job_attribute_key(a),
			    .quoting = a->quoting,
			    .repeatable = a->repeatable,
			    .attribute = a};
	if ((job_attribute_is_scalar(a) || a->parser != PARSER_NONE) && out->name[0])
		out->sections = sections[a->scope];
	return a->name != NULL;
}

static enum err unknown_key_error(struct job_file_parser *parser, struct bytes name)
{
	static const char *const section_names[] = {"", "[job]", "[parameter NAME]", "[step NAME]"};
	const char *section = section_names[parser->section], *names[KEYS_MAX + 1] = {0};
	char text[64] = "";
	struct key key;

	memcpy(text, name.data, name.len < sizeof(text) ? name.len : sizeof(text) - 1);
	for (size_t i = 0, count = 0; key_at(i, &key); i++) {
		if (key.sections & 1 << parser->section)
			names[count++] = key.name;
		else if (key.sections && !strcmp(key.name, text))
			return job_file_error(parser, "`%s` does not belong under %s", text,
					      section);
	}
	const bool means_cpu = parser->section == SECTION_JOB && strcmp(text, "cpus") == 0;
	const char *suggestion = means_cpu ? "cpu" : suggest_closest(text, names); /* not `gpus` */

	if (suggestion)
		return job_file_error(parser, "unknown key `%s` under %s: did you mean `%s`?", text,
				      section, suggestion);
	return job_file_error(parser, "unknown key `%s` under %s", text, section);
}

static void clean_value(struct job_file_parser *parser, const struct key *key)
{
	struct bytes *value = &parser->ini.value;
	const struct bytes uncommented = text_strip_comment(text_trim(*value), ";#");
	const bool is_literal = key->quoting == QUOTING_WARN ||
				(key->quoting == QUOTING_IF_QUOTED && !text_is_quoted(uncommented));

	if (key->quoting == QUOTING_KEEP)
		return;
	job_file_check_value(parser, is_literal ? *value : uncommented, is_literal);
	if (!is_literal)
		*value = text_unquote(uncommented);
}

/* Copy the value into parser->value, expanding parameters except in `run`, in parameter declarations
 * and in `check`, whose shell reads them from the environment, where they cannot become code. */
static enum err expand_value(struct job_file_parser *parser, const struct key *key)
{
	const bool verbatim = parser->section == SECTION_PARAMETER || key->parse == parse_run ||
			      key->attribute == job_attribute_named("check");
	struct buffer *out = &parser->value;
	char error[PARAMETER_ERROR_MAX];

	buffer_clear(out);
	if (!verbatim &&
	    parameters_expand(&parser->out->parameters, parser->ini.value, out, error) != OK)
		return report(parser, error);
	if ((verbatim && buffer_append(out, parser->ini.value) != OK) ||
	    buffer_append(out, bytes_of("", 1)) != OK)
		return job_file_error(parser, "the value is too long");
	return OK;
}

static enum err handle_value(struct job_file_parser *parser, const struct key *key, uint32_t *line)
{
	if (*line && !key->repeatable)
		return job_file_error(parser, "%s is given twice, first in line %u", key->name,
				      *line);
	*line = parser->ini.line;
	parser->key = key->name;
	clean_value(parser, key);
	enum err err = expand_value(parser, key);
	const char *value = (const char *)parser->value.data;

	if (err != OK)
		return err;
	return key->parse ? key->parse(parser, value)
			  : parse_attribute(parser, key->attribute, value);
}

enum err job_file_handle_key(struct job_file_parser *parser)
{
	const struct bytes name = parser->ini.name;
	struct key key;

	if (parser->section == SECTION_NONE)
		return job_file_error(
			parser, "`%.*s` is outside any section; start the file with [job]",
			(int)(name.len < 64 ? name.len : 64), (const char *)name.data);
	for (size_t i = 0; key_at(i, &key); i++)
		if ((key.sections & 1 << parser->section) && bytes_equal(bytes_str(key.name), name))
			return handle_value(parser, &key, &parser->key_lines[i]);
	return unknown_key_error(parser, name);
}
