/* Builds the job spec from a parsed job file: commands, steps and environment. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"
#include "sched/shared/job/file/job_file_internal.h"

/* Steps do not inherit `shell`: that would change how stored services split their parameters. */
#define SHELL_NOT_INHERITED "`shell` under [job] does not apply to steps"

/* Shell scripts run with -e, so that no failure is ignored, and -u, to catch misspelt
 * parameters. */
static enum err build_command(struct job_file_parser *parser, struct step_draft *draft,
			      struct buffer *out)
{
	const struct bytes run = draft->run.len ? buffer_bytes(&draft->run) : BYTES("");
	char error[PARAMETER_ERROR_MAX];

	if (!draft->run_line) /* the image has one */
		return OK;
	parser->error_line = draft->run_line;
	job_file_check_command(parser, draft);
	if (draft->shell) {
		char *script = must_strndup((const char *)run.data, run.len);
		const char *argv[] = {"/bin/sh", "-euc", script};
		enum err err;

		err = draft->run.len > JOB_TEXT_MAX ? ERR_TOO_BIG
						    : string_array_encode(argv, 3, out);
		free(script);
		return err == OK ? OK
				 : job_file_error(parser, "run: longer than %u KiB",
						  JOB_TEXT_MAX >> 10);
	}
	const bool ignores_job_shell = parser->drafts[0].shell && !draft->has_shell;
	const char *hint = ignores_job_shell ? " (" SHELL_NOT_INHERITED ")" : "";

	if (memchr(run.data, '\n', run.len))
		return job_file_error(
			parser, "run is given twice: a script of several lines needs shell = yes%s",
			hint);
	if (parameters_split_command(&parser->out->parameters,
				     parser->out->submit.spec.exec_options.image.entrypoint, run,
				     out, error) != OK)
		return job_file_error(parser, "run: %s%s", error, hint);
	if (ignores_job_shell)
		job_file_warn(parser, draft->run_line, "run",
			      "this step runs without a shell; " SHELL_NOT_INHERITED);
	return OK;
}

static enum err build_step(struct job_file_parser *parser, struct step_draft *draft)
{
	AUTO_BUFFER command = BUFFER_INIT(JOB_SIZE_MAX);
	AUTO_BUFFER constraints = BUFFER_INIT(JOB_TEXT_MAX);
	struct job_step step = draft->step;

	if (!draft->run_line)
		return job_file_error(parser, "step %s has no `run`", step.name);
	for (const struct job_attribute *a = job_attributes; a->name; a++)
		if (a->scope == OF_EACH_STEP && !draft->has_attribute[a - job_attributes])
			job_attribute_set(a, &step, job_attribute_get(a, &parser->drafts[0].step));
	const enum err err = build_command(parser, draft, &command);

	if (err != OK)
		return err;
	if (string_list_encode(&draft->constraints, &constraints) != OK)
		return job_file_error(parser, "on: too long");
	step.command = buffer_bytes(&command);
	step.constraints = buffer_bytes(&constraints);
	job_file_check_words(parser, draft, step.command);
	job_builder_add_step(&parser->out->builder, &step);
	return OK;
}

static enum err build_steps(struct job_file_parser *parser)
{
	enum err err = OK;

	if (parser->drafts[0].run_line) {
		parser->error_line = parser->drafts[0].run_line;
		return job_file_error(parser,
				      "run: not allowed under [job] when the job has steps");
	}
	job_file_check_step_names(parser);
	for (uint32_t i = 1; i < parser->draft_count && err == OK; i++)
		err = build_step(parser, &parser->drafts[i]);
	return err;
}

/* For a file without [step] sections. */
static enum err build_only_command(struct job_file_parser *parser)
{
	AUTO_BUFFER command = BUFFER_INIT(JOB_SIZE_MAX);
	struct step_draft *draft = &parser->drafts[0];
	struct job_step step = draft->step;

	if (!draft->run_line && !parser->out->submit.spec.exec_options.image.reference[0])
		return job_file_error(parser, "there is nothing to run: add `run = …` under [job], "
					      "or a [step NAME] section");
	const enum err err = build_command(parser, draft, &command);

	if (err != OK)
		return err;
	step.command = buffer_bytes(&command);
	job_file_check_words(parser, draft, step.command);
	job_builder_set_command(&parser->out->builder, &step);
	return OK;
}

static enum err build_environment(struct job_file_parser *parser)
{
	const struct parameters *params = &parser->out->parameters;
	enum err err = OK;

	for (uint32_t i = 0; i < params->count && err == OK; i++) {
		buffer_clear(&parser->value);
		if (buffer_append(&parser->value, bytes_str(params->items[i].name)) != OK ||
		    buffer_append(&parser->value, BYTES("=")) != OK ||
		    buffer_append(&parser->value, params->items[i].value) != OK ||
		    buffer_append(&parser->value, bytes_of("", 1)) != OK)
			return job_file_error(parser, "%s is too long", params->items[i].name);
		err = job_file_add_env(parser, (const char *)parser->value.data);
	}
	if (err == OK && parser->options->env)
		err = job_file_add_env(parser, parser->options->env);
	return err;
}

static enum err build_constraints(struct job_file_parser *parser)
{
	const struct string_list *labels = &parser->drafts[0].constraints;
	enum err err = OK;

	for (uint32_t i = 0; i < labels->count && err == OK; i++)
		err = job_file_add_item(parser, job_attribute_named("on"), labels->items[i]);
	return err;
}

static const char *validate(const struct job_file *file)
{
	struct job_spec spec = file->submit.spec;
	const bool has_table = file->each_row[0] || file->each.len > 0;

	if (file->each_line[0] && has_table)
		return "each_line cannot be combined with each_row or each";
	if (file->each_line[0] || has_table) /* it becomes an array when the client reads them */
		spec.max_failures = 0;
	else if (spec.array.max_parallel && !spec.array.step)
		return "max_parallel requires `array`";
	return job_spec_validate(&spec);
}

enum err job_file_build(struct job_file_parser *parser)
{
	struct job_spec *spec = &parser->out->submit.spec;
	AUTO_BUFFER packed = BUFFER_INIT(JOB_SIZE_MAX);
	enum err err = parser->draft_count > 1 ? build_steps(parser) : build_only_command(parser);

	parser->error_line = 0;
	job_file_check_placeholders(parser);
	if (err == OK)
		err = build_environment(parser);
	if (err == OK)
		err = build_constraints(parser);
	if (err != OK)
		return err;
	const char *problem = job_builder_finish(&parser->out->builder) == OK
				      ? validate(parser->out)
				      : ERROR_JOB_TOO_LARGE;

	if (parser->out->uploads.len > 0 && spec->exec_options.files.upload.size == 0 &&
	    !parser->options->allow_secrets && !parser->options->stores_uploads)
		problem = "upload: the files are not stored; use the witan command, or add "
			  "`upload_id`";
	if (!problem && submit_request_encode(&parser->out->submit, &packed) != OK)
		err = job_file_error(parser, "the job is longer than %u KiB", JOB_SIZE_MAX >> 10);
	if (!problem)
		return err;
	(void)snprintf(parser->error, JOB_FILE_ERROR_MAX, "%.200s: %s", parser->options->path,
		       problem);
	return ERR_USAGE;
}
