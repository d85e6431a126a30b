/* Helpers used by both phases of job file parsing. */
#include "sched/job/job_file_internal.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/grow.h"
#include "core/base/must.h"
#include "core/base/text_value.h"

enum err job_file_error(struct job_file_parser *parser, const char *format, ...)
{
	int len = snprintf(parser->error, JOB_FILE_ERROR_MAX, "%.200s:%u: ", parser->options->path,
			   parser->error_line ? parser->error_line : parser->ini.line);
	va_list args;

	must(len > 0);
	va_start(args, format);
	(void)vsnprintf(parser->error + len, JOB_FILE_ERROR_MAX - (size_t)len, format, args);
	va_end(args);
	return ERR_USAGE;
}

static const char *find_ambiguity(struct bytes text, bool is_pair)
{
	struct bytes value, name = bytes_split(text, '=', &value);

	if (text_strip_comment(text, ";#").len < text.len)
		return "the text after ; or # is part of the value; put a comment on its own line";
	if (text_is_quoted(text) || (is_pair && text_is_quoted(value)))
		return "the quotes are part of the value; remove them unless that is intended";
	if (text_trim(text).len < text.len)
		return "the value begins or ends with an invisible character";
	if (is_pair && (memchr(name.data, ' ', name.len) || text_trim(name).len < name.len ||
			text_trim(value).len < value.len))
		return "the spaces are part of the name or value; write NAME=value";
	return NULL;
}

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

/* The value is not repeated, because it may be a password. */
void job_file_warn_if_ambiguous(struct job_file_parser *parser, const char *key, bool is_pair)
{
	const char *ambiguity = find_ambiguity(parser->ini.value, is_pair);

	if (ambiguity)
		job_file_warn(parser, parser->ini.line, key, ambiguity);
}

/* Of two entries with one name, a shell would use the last, and getenv() the first. */
static void remove_env(struct job_file_parser *parser, const char *entry)
{
	const size_t name_len = strcspn(entry, "=");

	for (uint32_t i = 0; i < parser->env_count; i++) {
		if (strncmp(parser->env[i], entry, name_len + 1) != 0)
			continue;
		free((char *)(uintptr_t)parser->env[i]);
		parser->env[i] = parser->env[--parser->env_count];
		return;
	}
}

enum err job_file_add_env(struct job_file_parser *parser, const char *value)
{
	if (value[0] == '=' || !strchr(value, '='))
		return job_file_error(parser, "env: expected NAME=value, not `%.64s`", value);
	if (strlen(value) > JOB_TEXT_MAX)
		return job_file_error(parser, "env: longer than %u KiB", JOB_TEXT_MAX >> 10);
	remove_env(parser, value);
	if (parser->env_count == ARGV_MAX)
		return job_file_error(parser, "env: more than %u variables", ARGV_MAX);
	char *copy = must_strdup(value);
	parser->env = grow_resize(parser->env, parser->env_count + 1, sizeof(*parser->env));
	parser->env[parser->env_count++] = copy;
	return OK;
}
