/* Helpers used by both phases of job file parsing. */
#include "sched/shared/job/file/job_file_internal.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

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

enum err job_file_add_item(struct job_file_parser *parser, const struct job_attribute *attribute,
			   const char *value)
{
	const struct item_result result = job_builder_add(&parser->out->builder, attribute, value);
	const char *key = job_attribute_key(attribute);

	if (result.status == ITEM_ADDED)
		return OK;
	if (result.status == ITEM_MALFORMED)
		return job_file_error(parser, "%s: expected %s, not `%.64s`", key, result.text,
				      value);
	return job_file_error(parser, "%s: %s", key, result.text);
}

enum err job_file_add_env(struct job_file_parser *parser, const char *value)
{
	const enum err err = job_file_add_item(parser, job_attribute_named("env"), value);

	if (err == OK && strlen(value) > JOB_TEXT_MAX)
		return job_file_error(parser, "env: longer than %u KiB", JOB_TEXT_MAX >> 10);
	return err;
}
