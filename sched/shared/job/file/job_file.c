/* The job file parser: its sections and two passes. job_file_keys.c parses each key, and
 * job_file_build.c turns the result into a spec. */
#include "sched/shared/job/file/job_file.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "core/base/bytes_ops.h"
#include "core/base/grow.h"
#include "core/base/must.h"
#include "core/base/suggest.h"
#include "sched/shared/job/file/job_file_internal.h"

/* --- sections --- */

static struct step_draft *add_draft(struct job_file_parser *parser)
{
	parser->drafts =
		grow_resize(parser->drafts, parser->draft_count + 1, sizeof(*parser->drafts));
	struct step_draft *draft = &parser->drafts[parser->draft_count++];
	*draft = (struct step_draft){0};
	buffer_init(&draft->run, JOB_SIZE_MAX);
	return draft;
}

static enum err begin_step(struct job_file_parser *parser, struct bytes name)
{
	char text[NAME_MAX_LEN + 1] = "";

	if (name.len == 0 || name.len > NAME_MAX_LEN)
		return job_file_error(parser,
				      "a step needs a name of 1 to %u bytes, as in [step build]",
				      NAME_MAX_LEN);
	memcpy(text, name.data, name.len);
	for (uint32_t i = 1; i < parser->draft_count; i++)
		if (!strcmp(parser->drafts[i].step.name, text))
			return job_file_error(parser, "duplicate step %s", text);
	if (parser->draft_count > STEPS_MAX)
		return job_file_error(parser, "more than %u steps", STEPS_MAX);
	struct step_draft *draft = add_draft(parser);
	memcpy(draft->step.name, text, sizeof(text));
	draft->header_line = parser->ini.line;
	return OK;
}

static enum err begin_parameter(struct job_file_parser *parser, struct bytes name)
{
	char error[PARAMETER_ERROR_MAX];

	parser->parameter = parameter_add(&parser->out->parameters, name, error);
	return parser->parameter ? OK : job_file_error(parser, "%s", error);
}

/* Split a header such as [step build] into its kind and name. */
static enum err parse_section_header(struct job_file_parser *parser, struct bytes *name,
				     enum section_kind *section)
{
	static const char *const choices[] = {"job", "parameter", "step", NULL};
	struct bytes keyword = bytes_split(parser->ini.name, ' ', name);
	char text[32] = "";

	*name = bytes_trim(*name, " ");
	(void)bytes_to_string(keyword, text, sizeof(text));
	for (uint32_t i = 0; choices[i]; i++)
		if (!strcasecmp(choices[i], text)) {
			*section = (enum section_kind)(SECTION_JOB + i);
			return OK;
		}
	const char *suggestion = suggest_closest(text, choices);
	if (suggestion)
		return job_file_error(parser, "unknown section [%s]: did you mean [%s]?", text,
				      suggestion);
	return job_file_error(
		parser, "unknown section [%s]: expected [job], [parameter NAME] or [step NAME]",
		text);
}

static enum err begin_section(struct job_file_parser *parser)
{
	struct bytes name;
	enum section_kind section = SECTION_NONE;
	enum err err = parse_section_header(parser, &name, &section);

	if (err != OK)
		return err;
	memset(parser->key_lines, 0, sizeof(parser->key_lines));
	parser->section = section;
	if (section == SECTION_STEP)
		return begin_step(parser, name);
	if (section != SECTION_JOB)
		return OK;
	if (name.len > 0)
		return job_file_error(parser, "[job] takes no name; put `name = …` below it");
	if (parser->job_line)
		return job_file_error(parser, "duplicate [job] section, first in line %u",
				      parser->job_line);
	parser->job_line = parser->ini.line;
	return OK;
}

/* --- two passes, so that a parameter can be used before its declaration --- */

static enum err finish_parameter(struct job_file_parser *parser)
{
	char error[PARAMETER_ERROR_MAX];

	if (!parser->parameter || parameter_validate(parser->parameter, error) == OK)
		return OK;
	parser->error_line = parser->default_line;
	return job_file_error(parser, "default: %s", error);
}

static enum err visit_parameters(void *context, const struct ini_entry *entry)
{
	struct job_file_parser *parser = context;
	struct bytes name;

	parser->ini = *entry;
	if (entry->kind == INI_INVALID)
		return job_file_error(parser, "%s", entry->error);
	if (entry->kind == INI_VALUE)
		return parser->section == SECTION_PARAMETER ? job_file_handle_key(parser) : OK;
	enum err err = finish_parameter(parser);
	if (err == OK)
		err = parse_section_header(parser, &name, &parser->section);
	if (err != OK)
		return err;
	memset(parser->key_lines, 0, sizeof(parser->key_lines));
	parser->parameter = NULL;
	return parser->section == SECTION_PARAMETER ? begin_parameter(parser, name) : OK;
}

static enum err read_parameters(struct job_file_parser *parser, struct bytes text)
{
	char error[PARAMETER_ERROR_MAX];
	enum err err = ini_read(text, visit_parameters, parser);

	if (err == OK)
		err = finish_parameter(parser);
	if (err == OK && parameters_bind(&parser->out->parameters, parser->options->settings,
					 parser->options->validate_only, error) != OK) {
		(void)snprintf(parser->error, JOB_FILE_ERROR_MAX, "%.200s: %s",
			       parser->options->path, error);
		err = ERR_USAGE;
	}
	return err;
}

static enum err visit_job_and_steps(void *context, const struct ini_entry *entry)
{
	struct job_file_parser *parser = context;

	must(entry->kind != INI_INVALID); /* the first pass would have failed */
	parser->ini = *entry;
	if (entry->kind == INI_SECTION)
		return begin_section(parser);
	return parser->section == SECTION_PARAMETER ? OK : job_file_handle_key(parser);
}

static enum err read_job_and_steps(struct job_file_parser *parser, struct bytes text)
{
	parser->section = SECTION_NONE;
	return ini_read(text, visit_job_and_steps, parser);
}

enum err job_file_parse(struct bytes text, const struct job_file_options *options,
			struct job_file *out, char error[JOB_FILE_ERROR_MAX])
{
	struct job_file_parser parser = {
		.options = options, .out = out, .error = error, .text = text, .ini.line = 1};

	*out = (struct job_file){0};
	job_builder_init(&out->builder, &out->submit.spec);
	buffer_init(&out->uploads, JOB_SIZE_MAX);
	buffer_init(&out->each, JOB_SIZE_MAX);
	buffer_init(&out->warnings, JOB_FILE_WARNINGS_MAX);
	buffer_init(&out->secrets, JOB_TEXT_MAX);
	buffer_init(&parser.value, JOB_SIZE_MAX);
	add_draft(&parser)->step.backoff_ms = STEP_BACKOFF_MS;
	enum err err = read_parameters(&parser, text);
	if (err == OK)
		err = read_job_and_steps(&parser, text);
	if (err == OK)
		err = job_file_build(&parser);
	for (uint32_t i = 0; i < parser.draft_count; i++) {
		buffer_fini(&parser.drafts[i].run);
		string_list_fini(&parser.drafts[i].constraints);
	}
	free(parser.drafts);
	buffer_fini(&parser.value);
	if (err != OK)
		job_file_fini(out);
	return err;
}

void job_file_fini(struct job_file *file)
{
	parameters_fini(&file->parameters);
	job_builder_fini(&file->builder);
	buffer_fini(&file->secrets);
	buffer_fini(&file->uploads);
	buffer_fini(&file->each);
	buffer_fini(&file->warnings);
	*file = (struct job_file){0};
}
