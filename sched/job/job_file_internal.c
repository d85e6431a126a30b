/* Helpers used by both phases of job file parsing. */
#include "sched/job/job_file_internal.h"

#include <stdarg.h>
#include <stdio.h>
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

enum err job_file_add_env(struct job_file_parser *parser, const char *value)
{
	char *copy;

	if (value[0] == '=' || !strchr(value, '='))
		return job_file_error(parser, "env: expected NAME=value, not `%.64s`", value);
	if (parser->env_count == ARGV_MAX)
		return job_file_error(parser, "env: more than %u variables", ARGV_MAX);
	copy = strdup(value);
	parser->env = grow_resize(parser->env, parser->env_count + 1, sizeof(*parser->env));
	must(copy);
	parser->env[parser->env_count++] = copy;
	return OK;
}
