/* Helpers used by both phases of job file parsing. */
#include "sched/job/job_file_internal.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/grow.h"
#include "core/base/must.h"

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
