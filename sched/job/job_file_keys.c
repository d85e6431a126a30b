/* The keys of a job file, and the parsing of their values. */
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "core/base/must.h"
#include "core/base/suggest.h"
#include "core/base/text.h"
#include "core/base/text_value.h"
#include "sched/job/job_file_internal.h"

/* --- value types --- */

static enum err parse_text(struct job_file_parser *parser, const char *key, const char *value,
			   char *out, size_t size)
{
	size_t len = strlen(value);

	if (len == 0 || len >= size)
		return job_file_error(parser, "%s: expected 1 to %zu bytes, not %zu", key, size - 1,
				      len);
	memcpy(out, value, len + 1);
	return OK;
}

static enum err parse_duration(struct job_file_parser *parser, const char *key, const char *value,
			       uint64_t *out_ms)
{
	uint64_t us;

	if (text_to_duration(value, &us) != OK)
		return job_file_error(parser,
				      "%s: expected a duration like 500ms, 30s or 5m, not `%.64s`",
				      key, value);
	*out_ms = us / 1000 + (us % 1000 != 0); /* 0 would mean no timeout */
	return OK;
}

static enum err parse_number(struct job_file_parser *parser, const char *key, const char *value,
			     uint32_t max, uint32_t *out)
{
	uint32_t n;

	if (text_to_u32(value, &n) != OK || n > max)
		return job_file_error(parser, "%s: expected a number from 0 to %u, not `%.64s`",
				      key, max, value);
	*out = n;
	return OK;
}

static enum err parse_bool(struct job_file_parser *parser, const char *key, const char *value,
			   bool *out)
{
	if (text_to_bool(value, out) != OK)
		return job_file_error(parser, "%s: expected yes or no, not `%.64s`", key, value);
	return OK;
}

static enum err parse_size(struct job_file_parser *parser, const char *key, const char *value,
			   uint64_t *out)
{
	if (text_to_size(value, out) != OK || *out == 0)
		return job_file_error(parser, "%s: expected a size like 512M or 2G, not `%.64s`",
				      key, value);
	return OK;
}

/* Store the index of `value` in the NULL-terminated `choices`. */
static enum err parse_choice(struct job_file_parser *parser, const char *key, const char *value,
			     const char *const *choices, uint32_t *out)
{
	const char *suggestion = suggest_closest(value, choices);
	char list[64] = "";

	for (uint32_t i = 0; choices[i]; i++)
		if (!strcasecmp(choices[i], value)) {
			*out = i;
			return OK;
		}
	if (suggestion)
		return job_file_error(parser, "%s: unknown value `%.64s`: did you mean `%s`?", key,
				      value, suggestion);
	for (size_t i = 0, len = 0; choices[i] && len < sizeof(list); i++)
		len += (size_t)snprintf(list + len, sizeof(list) - len, "%s%s", i ? ", " : "",
					choices[i]);
	return job_file_error(parser, "%s: unknown value `%.64s`: expected one of %s", key, value,
			      list);
}

static enum err parse_memory(struct job_file_parser *parser, const char *value,
			     struct resource_limits *limits)
{
	if (resource_limits_parse_memory(value, limits) != OK)
		return job_file_error(
			parser, "memory: expected a size like 512M or 2G, not `%.64s`", value);
	if (limits->memory < JOB_MEMORY_MIN)
		return job_file_error(
			parser,
			"memory: expected a size of at least 1MiB, like 512M or 2G, not `%.64s`",
			value);
	return OK;
}

static enum err parse_gpus(struct job_file_parser *parser, const char *value, struct job_spec *spec)
{
	uint32_t count = 0;
	enum err err = parse_number(parser, "gpus", value, RESOURCE_DEVICES_MAX, &count);

	if (err != OK)
		return err;
	const char *error = resource_request_add(spec->resources, RESOURCE_GPU, count);
	return error ? job_file_error(parser, "gpus: %s", error) : OK;
}

static enum err parse_resources(struct job_file_parser *parser, const char *value,
				struct job_spec *spec)
{
	const char *error = resource_request_add_list(spec->resources, value);

	return error ? job_file_error(parser, "resources: %s", error) : OK;
}

/* Any later director parses a stored file again, so it keeps the limits of older versions. */
static enum err stored_limit_error(struct job_file_parser *parser, const char *key,
				   const char *expected, const char *value)
{
	return job_file_error(parser, "%s: a service or calendar entry takes %s, not `%.64s`", key,
			      expected, value);
}

static enum err parse_cpu(struct job_file_parser *parser, const char *value,
			  struct resource_limits *limits)
{
	uint64_t millicores;

	if (resource_limits_parse_cpu(value, limits) != OK)
		return job_file_error(parser,
				      "cpu: expected a number of cores like 2 or 0.5, not `%.64s`",
				      value);
	if (!parser->options->allow_secrets && text_to_millicores(value, &millicores) == OK &&
	    millicores > 1024000)
		return stored_limit_error(parser, "cpu", "at most 1024 cores", value);
	return OK;
}

/* Append a list such as `7f3a, 21bc` to the job's dependencies. */
static enum err parse_dependencies(struct job_file_parser *parser, const char *key,
				   const char *value, bool must_succeed)
{
	struct bytes left = bytes_str(value), item;

	while (text_list_next(&left, LIST_COMMAS_OR_BLANKS, &item)) {
		enum err err = dependency_list_add(&parser->dependencies, item, must_succeed);

		if (err == ERR_TOO_BIG)
			return job_file_error(parser, "%s: more than %u jobs", key,
					      DEPENDENCIES_MAX);
		if (err != OK)
			return job_file_error(parser,
					      "%s: expected a job id or id prefix, not `%.64s`",
					      key, value);
	}
	return OK;
}

/* Append a list such as `a=b, c=d` to `out` as NUL-terminated strings. */
static enum err parse_constraints(struct job_file_parser *parser, const char *value,
				  struct buffer *out)
{
	/* Older directors refuse `a=` when they parse a stored file. */
	const size_t min_len = parser->options->allow_secrets ? 2 : 3;
	struct bytes left = bytes_str(value), item;

	while (text_list_next(&left, LIST_COMMAS, &item)) {
		if (item.len < min_len || item.data[0] == '=' || !memchr(item.data, '=', item.len))
			return job_file_error(parser, "on: expected label=value, not `%.*s`",
					      (int)(item.len < 64 ? item.len : 64),
					      (const char *)item.data);
		if (buffer_append(out, item) != OK || buffer_append(out, bytes_of("", 1)) != OK)
			return job_file_error(parser, "on: too long");
	}
	return OK;
}

/* Services and calendar entries cannot have secrets: any user can read their text, and they run
 * without a client that could read the secret's file. */
static enum err parse_secret(struct job_file_parser *parser, const char *value)
{
	struct job_file *file = parser->out;
	size_t len = strcspn(value, "=");
	char name[NAME_MAX_LEN + 1] = "";

	if (!parser->options->allow_secrets)
		return job_file_error(
			parser,
			"secret: not allowed in a service or calendar entry; use `witan submit`, "
			"or have the job read the secret from a file on its worker");
	if (len < sizeof(name))
		memcpy(name, value, len);
	if (!secret_name_is_valid(name) || value[len] == '\0' || value[len + 1] == '\0' ||
	    !strcmp(value + len, "=-"))
		return job_file_error(parser,
				      "secret: expected NAME=FILE, with only letters, digits and _ "
				      "in NAME, not `%.64s`",
				      value);
	for (size_t offset = 0; offset < file->secrets.len;
	     offset += strlen((char *)file->secrets.data + offset) + 1)
		if (!strncmp((char *)file->secrets.data + offset, value, len + 1))
			return job_file_error(parser, "duplicate secret %s", name);
	if (file->secret_count == SECRETS_MAX)
		return job_file_error(parser, "secret: more than %u secrets", SECRETS_MAX);
	file->secret_count++;
	return buffer_append(&file->secrets, bytes_of(value, strlen(value) + 1)) == OK
		       ? OK
		       : job_file_error(parser, "secret: too long");
}

static enum err parse_each_line(struct job_file_parser *parser, const char *key, const char *value)
{
	if (!parser->options->allow_secrets)
		return job_file_error(parser,
				      "%s: only `witan submit` and `witan run` can read this file; "
				      "a service or calendar entry cannot",
				      key);
	return parse_text(parser, key, value, parser->out->each_line,
			  sizeof(parser->out->each_line));
}

static enum err parse_upload(struct job_file_parser *parser, const char *value)
{
	const struct bytes written = parser->ini.value;

	if (!value[0])
		return job_file_error(parser, "upload: expected a file or directory");
	if (parser->options->stores_uploads && memmem(written.data, written.len, "${", 2))
		return job_file_error(parser,
				      "upload: a service or calendar entry cannot use a parameter "
				      "here, because its files are stored with it");
	return buffer_append(&parser->out->uploads, bytes_of(value, strlen(value) + 1)) == OK
		       ? OK
		       : job_file_error(parser, "upload: too long");
}

/* Reads the value as written, because stored_upload_find() has to find the same one. */
static enum err parse_upload_id(struct job_file_parser *parser, struct job_files *files)
{
	if (blob_id_parse(parser->ini.value, &files->upload) != OK)
		return job_file_error(parser,
				      "upload_id: expected only the id of a finished upload");
	return OK;
}

static enum err parse_download(struct job_file_parser *parser, const char *value,
			       struct job_files *files)
{
	const char *error = job_files_add_download(&parser->out->downloads, value);

	files->download = buffer_bytes(&parser->out->downloads);
	return error ? job_file_error(parser, "download: %s", error) : OK;
}

/* --- keys --- */

/* X(allowed sections, key, expression that parses the value). The expressions are expanded in
 * parse_value, where `draft` is NULL outside a [step]. */
#define KEYS(X)                                                                                    \
	X(JOB, name, parse_text(parser, key, value, spec->name, sizeof(spec->name)))               \
	X(JOB, kind, parse_text(parser, key, value, spec->kind, sizeof(spec->kind)))               \
	X(JOB, group, parse_text(parser, key, value, spec->group, sizeof(spec->group)))            \
	X(JOB, affinity, parse_text(parser, key, value, spec->affinity, sizeof(spec->affinity)))   \
	X(JOB, priority, parse_number(parser, key, value, JOB_PRIORITY_MAX, &spec->priority))      \
	X(JOB, on_lost, parse_on_lost(parser, key, value, spec))                                   \
	X(JOB, kill_after, parse_kill_after(parser, key, value, spec))                             \
	X(JOB, max_output, parse_size(parser, key, value, &spec->max_output))                      \
	X(JOB, key,                                                                                \
	  parse_text(parser, key, value, parser->out->submit.key,                                  \
		     sizeof(parser->out->submit.key)))                                             \
	X(JOB, not_before, parse_not_before(parser, key, value, spec))                             \
	X(JOB, after, parse_dependencies(parser, key, value, false))                               \
	X(JOB, after_ok, parse_dependencies(parser, key, value, true))                             \
	X(JOB, array, parse_array(parser, key, value, &spec->array))                               \
	X(JOB, each_line, parse_each_line(parser, key, value))                                     \
	X(JOB, max_parallel,                                                                       \
	  parse_number(parser, key, value, UINT32_MAX, &spec->array.max_parallel))                 \
	X(JOB, user, parse_text(parser, key, value, spec->user, sizeof(spec->user)))               \
	X(JOB, env, job_file_add_env(parser, value))                                               \
	X(JOB, directory,                                                                          \
	  parse_text(parser, key, value, spec->directory, sizeof(spec->directory)))                \
	X(JOB, keep, parse_bool(parser, key, value, &spec->keep))                                  \
	X(JOB, noop, parse_bool(parser, key, value, &spec->noop))                                  \
	X(JOB, memory, parse_memory(parser, value, &spec->exec_options.limits))                    \
	X(JOB, cpu, parse_cpu(parser, value, &spec->exec_options.limits))                          \
	X(JOB, gpus, parse_gpus(parser, value, spec))                                              \
	X(JOB, resources, parse_resources(parser, value, spec))                                    \
	X(JOB, processes,                                                                          \
	  parse_number(parser, key, value, UINT32_MAX, &spec->exec_options.limits.processes))      \
	X(JOB, upload, parse_upload(parser, value))                                                \
	X(JOB, upload_id, parse_upload_id(parser, &spec->exec_options.files))                      \
	X(JOB, download, parse_download(parser, value, &spec->exec_options.files))                 \
	X(JOB, secret, parse_secret(parser, value))                                                \
	X(BOTH, timeout, parse_timeout(parser, key, value, spec, draft))                           \
	X(BOTH, retries, parse_retries(parser, key, value, draft))                                 \
	X(BOTH, backoff, parse_backoff(parser, key, value, draft))                                 \
	X(BOTH, on,                                                                                \
	  parse_constraints(parser, value, draft ? &draft->constraints : &parser->constraints))    \
	X(BOTH, run, parse_run(parser, value, draft ? draft : &parser->drafts[0]))                 \
	X(BOTH, shell, parse_shell(parser, key, value, draft ? draft : &parser->drafts[0]))        \
	X(STEP, pause_before, parse_bool(parser, key, value, &draft->step.pause_before))           \
	X(STEP, beside, parse_bool(parser, key, value, &draft->step.with_previous))                \
	X(PARAMETER, type, parse_type(parser, key, value))                                         \
	X(PARAMETER, default, parse_default(parser))                                               \
	X(PARAMETER, allowed, (parser->parameter->allowed = parser->ini.value, OK))                \
	X(PARAMETER, help, (parser->parameter->help = parser->ini.value, OK))

enum {
	IN_JOB = 1 << SECTION_JOB,
	IN_STEP = 1 << SECTION_STEP,
	IN_BOTH = IN_JOB | IN_STEP,
	IN_PARAMETER = 1 << SECTION_PARAMETER,
};

static enum err parse_on_lost(struct job_file_parser *parser, const char *key, const char *value,
			      struct job_spec *spec)
{
	static const char *const choices[] = {"restart", "fail", "hold", NULL};
	uint32_t index = 0;
	enum err err = parse_choice(parser, key, value, choices, &index);

	spec->on_lost = (enum on_lost)index;
	return err;
}

static enum err parse_kill_after(struct job_file_parser *parser, const char *key, const char *value,
				 struct job_spec *spec)
{
	uint64_t ms = 0;
	enum err err = parse_duration(parser, key, value, &ms);

	if (err == OK && ms > UINT32_MAX)
		return job_file_error(
			parser, "kill_after: expected a duration of at most %ums, not `%.64s`",
			UINT32_MAX, value);
	spec->kill_after_ms = (uint32_t)ms;
	return err;
}

static enum err parse_not_before(struct job_file_parser *parser, const char *key, const char *value,
				 struct job_spec *spec)
{
	if (text_to_time(value, &spec->not_before_us) != OK)
		return job_file_error(parser,
				      "%s: expected a time like 2026-11-21T23:55:06Z, not `%.64s`",
				      key, value);
	return OK;
}

static enum err parse_timeout(struct job_file_parser *parser, const char *key, const char *value,
			      struct job_spec *spec, struct step_draft *draft)
{
	return parse_duration(parser, key, value,
			      draft ? &draft->step.timeout_ms : &spec->timeout_ms);
}

static enum err parse_shell(struct job_file_parser *parser, const char *key, const char *value,
			    struct step_draft *draft)
{
	draft->has_shell = true;
	return parse_bool(parser, key, value, &draft->shell);
}

/* Under [job], `retries` and `backoff` set the default for all steps. */
static enum err parse_retries(struct job_file_parser *parser, const char *key, const char *value,
			      struct step_draft *draft)
{
	struct step_draft *target = draft ? draft : &parser->drafts[0];

	target->has_retries = true;
	enum err err = parse_number(parser, key, value, UINT32_MAX, &target->step.retries);

	if (err == OK && !parser->options->allow_secrets && target->step.retries > 1000)
		return stored_limit_error(parser, key, "a number from 0 to 1000", value);
	return err;
}

static enum err parse_backoff(struct job_file_parser *parser, const char *key, const char *value,
			      struct step_draft *draft)
{
	struct step_draft *target = draft ? draft : &parser->drafts[0];
	uint64_t ms = 0;
	enum err err = parse_duration(parser, key, value, &ms);

	if (err == OK && ms > STEP_BACKOFF_MAX_MS)
		return job_file_error(parser,
				      "backoff: expected a duration of at most %um, not `%.64s`",
				      STEP_BACKOFF_MAX_MS / 60000, value);
	target->has_backoff = true;
	target->step.backoff_ms = (uint32_t)ms;
	return err;
}

static enum err parse_array(struct job_file_parser *parser, const char *key, const char *value,
			    struct job_array *out)
{
	const char *expected = job_array_parse_list(bytes_str(value), &parser->out->indexes, out);

	return expected ? job_file_error(parser, "%s: expected %s, not `%.64s`", key, expected,
					 value)
			: OK;
}

/* Keep the line verbatim. Parameters are expanded later, by the word splitter or the shell. */
static enum err parse_run(struct job_file_parser *parser, const char *value,
			  struct step_draft *draft)
{
	if (draft->run_line && buffer_append(&draft->run, BYTES("\n")) != OK)
		return job_file_error(parser, "run: longer than %u KiB", JOB_SIZE_MAX >> 10);
	if (!draft->run_line)
		draft->run_line = parser->ini.line;
	if (buffer_append(&draft->run, bytes_str(value)) != OK)
		return job_file_error(parser, "run: longer than %u KiB", JOB_SIZE_MAX >> 10);
	return OK;
}

static enum err parse_type(struct job_file_parser *parser, const char *key, const char *value)
{
	static const char *const choices[] = {"text", "number", "bool", NULL};
	uint32_t index = 0;
	enum err err = parse_choice(parser, key, value, choices, &index);

	parser->parameter->type = (enum parameter_type)index;
	return err;
}

static enum err parse_default(struct job_file_parser *parser)
{
	parser->default_line = parser->ini.line;
	parser->parameter->has_default = true;
	parser->parameter->default_value = parser->ini.value;
	return OK;
}

enum key_id {
#define X(in, name, take) KEY_##name,
	KEYS(X)
#undef X
		KEYS_COUNT
};
_Static_assert(KEYS_COUNT <= KEYS_MAX, "key_lines needs an element per key");

static const struct {
	const char *name;
	int sections;
} key_table[] = {
#define X(in, name, take) {#name, IN_##in},
	KEYS(X)
#undef X
};

static enum err parse_value(struct job_file_parser *parser, enum key_id id, const char *value)
{
	struct job_spec *spec = &parser->out->submit.spec;
	struct step_draft *draft =
		parser->section == SECTION_STEP ? &parser->drafts[parser->draft_count - 1] : NULL;
	const char *key = key_table[id].name;

	switch (id) {
#define X(in, name, take)                                                                          \
	case KEY_##name:                                                                           \
		return take;
		KEYS(X)
#undef X
	case KEYS_COUNT:
		break;
	}
	never("unhandled job file key");
}

static const char *const section_names[] = {"", "[job]", "[parameter NAME]", "[step NAME]"};

static enum err unknown_key_error(struct job_file_parser *parser, struct bytes name)
{
	const char *names[KEYS_COUNT + 1];
	char text[64] = "";
	uint32_t count = 0;
	const char *suggestion;

	memcpy(text, name.data, name.len < sizeof(text) ? name.len : sizeof(text) - 1);
	for (uint32_t i = 0; i < KEYS_COUNT; i++) {
		if (key_table[i].sections & 1 << parser->section)
			names[count++] = key_table[i].name;
		else if (!strcmp(key_table[i].name, text))
			return job_file_error(parser, "`%s` does not belong under %s", text,
					      section_names[parser->section]);
	}
	names[count] = NULL;
	suggestion = suggest_closest(text, names);
	if (suggestion)
		return job_file_error(parser, "unknown key `%s` under %s: did you mean `%s`?", text,
				      section_names[parser->section], suggestion);
	return job_file_error(parser, "unknown key `%s` under %s", text,
			      section_names[parser->section]);
}

static bool is_repeatable(enum key_id key)
{
	return key == KEY_env || key == KEY_on || key == KEY_run || key == KEY_secret ||
	       key == KEY_upload || key == KEY_download || key == KEY_after || key == KEY_after_ok;
}

/* Quotes and comments are removed, except from free text: existing files and stored services may
 * depend on them there. */
static void clean_value(struct job_file_parser *parser, enum key_id key)
{
	struct bytes *value = &parser->ini.value;
	const struct bytes uncommented = text_strip_comment(text_trim(*value), ";#");
	const bool is_free_text = key == KEY_name || key == KEY_affinity || key == KEY_key ||
				  key == KEY_env || key == KEY_default || key == KEY_allowed;
	/* These could never work with quotes, but may contain ` #`. */
	const bool is_path_or_label = key == KEY_directory || key == KEY_secret || key == KEY_on;

	if (key == KEY_run || key == KEY_help || key == KEY_upload_id)
		return;
	if (is_free_text || (is_path_or_label && !text_is_quoted(uncommented)))
		job_file_warn_if_ambiguous(parser, key_table[key].name, key == KEY_env);
	else
		*value = text_unquote(uncommented);
}

/* Copy the value into parser->value, expanding parameters except in `run` and in parameter
 * declarations. */
static enum err expand_value(struct job_file_parser *parser, enum key_id key)
{
	enum err err = OK;

	buffer_clear(&parser->value);
	if (parser->section == SECTION_PARAMETER || key == KEY_run)
		err = buffer_append(&parser->value, parser->ini.value) == OK
			      ? OK
			      : job_file_error(parser, "the value is too long");
	else {
		char error[PARAMETER_ERROR_MAX];

		if (parameters_expand(&parser->out->parameters, parser->ini.value, &parser->value,
				      error) != OK)
			err = job_file_error(parser, "%s: %s", key_table[key].name, error);
	}
	if (err == OK && buffer_append(&parser->value, bytes_of("", 1)) != OK)
		err = job_file_error(parser, "the value is too long");
	return err;
}

enum err job_file_handle_key(struct job_file_parser *parser)
{
	struct bytes name = parser->ini.name;
	enum key_id key = 0;
	enum err err;

	if (parser->section == SECTION_NONE)
		return job_file_error(
			parser, "`%.*s` is outside any section; start the file with [job]",
			(int)(name.len < 64 ? name.len : 64), (const char *)name.data);
	while (key < KEYS_COUNT && !((key_table[key].sections & 1 << parser->section) &&
				     bytes_equal(bytes_str(key_table[key].name), name)))
		key++;
	if (key == KEYS_COUNT)
		return unknown_key_error(parser, name);
	if (parser->key_lines[key] && !is_repeatable(key))
		return job_file_error(parser, "%s is given twice, first in line %u",
				      key_table[key].name, parser->key_lines[key]);
	parser->key_lines[key] = parser->ini.line;
	clean_value(parser, key);
	err = expand_value(parser, key);
	return err == OK ? parse_value(parser, key, (const char *)parser->value.data) : err;
}
