/* Builds the job spec from a parsed job file: commands, steps and environment. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"
#include "sched/job/job_file_internal.h"

/* Steps do not inherit `shell`: that would change how stored services split their parameters. */
#define SHELL_NOT_INHERITED "`shell` under [job] does not apply to steps"

/* Shell scripts run with -e, so that no failure is ignored, and -u, to catch misspelt
 * parameters. */
static enum err build_command(struct job_file_parser *parser, struct step_draft *draft)
{
	const struct bytes run = draft->run.len ? buffer_bytes(&draft->run) : BYTES("");
	char error[PARAMETER_ERROR_MAX];

	if (!draft->run_line) /* the image has one */
		return buffer_append(&draft->command, IMAGE_COMMAND);
	parser->error_line = draft->run_line;
	job_file_check_command(parser, draft);
	if (draft->shell) {
		char *script = must_strndup((const char *)run.data, run.len);
		const char *argv[] = {"/bin/sh", "-euc", script};
		enum err err;

		err = draft->run.len > JOB_TEXT_MAX ? ERR_TOO_BIG
						    : string_array_encode(argv, 3, &draft->command);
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
	if (parameters_split_command(&parser->out->parameters, run, &draft->command, error) != OK)
		return job_file_error(parser, "run: %s%s", error, hint);
	if (ignores_job_shell)
		job_file_warn(parser, draft->run_line, "run",
			      "this step runs without a shell; " SHELL_NOT_INHERITED);
	return OK;
}

/* Encode consecutive NUL-terminated strings as an array. */
static enum err encode_constraints(struct job_file_parser *parser, const struct buffer *strings,
				   struct buffer *out)
{
	const char *items[ARGV_MAX];
	uint32_t count = 0;

	for (size_t i = 0; i < strings->len; i += strlen((const char *)strings->data + i) + 1) {
		if (count == ARGV_MAX)
			return job_file_error(parser, "on: more than %u labels", ARGV_MAX);
		items[count++] = (const char *)strings->data + i;
	}
	if (count > 0 && string_array_encode(items, count, out) != OK)
		return job_file_error(parser, "on: too long");
	return OK;
}

static enum err build_mounts(struct job_file_parser *parser)
{
	if (encode_constraints(parser, &parser->mounts, &parser->out->mounts) != OK)
		return job_file_error(parser, "mount: more than %u", IMAGE_MOUNTS_MAX);
	parser->out->submit.spec.exec_options.image.mounts = buffer_bytes(&parser->out->mounts);
	return OK;
}

static enum err build_step(struct job_file_parser *parser, struct step_draft *draft)
{
	if (!draft->run_line && draft != parser->drafts)
		return job_file_error(parser, "step %s has no `run`", draft->step.name);
	for (const struct job_attribute *a = job_attributes; a->name; a++)
		if (a->scope == OF_EACH_STEP && !draft->has_attribute[a - job_attributes])
			job_attribute_set(a, &draft->step,
					  job_attribute_get(a, &parser->drafts[0].step));
	enum err err = build_command(parser, draft);
	if (err == OK)
		err = encode_constraints(parser, &draft->constraints, &draft->encoded_constraints);
	draft->step.command = buffer_bytes(&draft->command);
	draft->step.constraints = buffer_bytes(&draft->encoded_constraints);
	return err;
}

/* Encode the [step] sections. If there are none, the job's command becomes a single step, because
 * only steps have retries. */
static enum err build_steps(struct job_file_parser *parser)
{
	uint32_t first = parser->draft_count > 1 ? 1 : 0, count = parser->draft_count - first;
	struct job_step *steps = must_calloc(count, sizeof(*steps));
	enum err err = OK;

	job_file_check_step_names(parser);
	for (uint32_t i = 0; i < count && err == OK; i++) {
		err = build_step(parser, &parser->drafts[first + i]);
		steps[i] = parser->drafts[first + i].step;
	}
	parser->error_line = 0;
	if (err == OK && job_steps_encode(steps, count, &parser->out->steps) != OK)
		err = job_file_error(parser, "the steps are longer than %u KiB",
				     JOB_SIZE_MAX >> 10);
	free(steps);
	return err;
}

static enum err build_command_or_steps(struct job_file_parser *parser)
{
	struct step_draft *job_draft = &parser->drafts[0];
	struct job_spec *spec = &parser->out->submit.spec;
	enum err err;

	if (job_draft->run_line && parser->draft_count > 1) {
		parser->error_line = job_draft->run_line;
		return job_file_error(parser,
				      "run: not allowed under [job] when the job has steps");
	}
	if (!job_draft->run_line && parser->draft_count == 1 &&
	    !spec->exec_options.image.reference[0])
		return job_file_error(parser, "there is nothing to run: add `run = …` under [job], "
					      "or a [step NAME] section");
	if (parser->draft_count > 1 || job_draft->step.retries) {
		err = build_steps(parser);
		spec->steps = buffer_bytes(&parser->out->steps);
		return err;
	}
	err = build_command(parser, job_draft);
	parser->out->command = job_draft->command;
	job_draft->command = (struct buffer){0};
	spec->command = buffer_bytes(&parser->out->command);
	return err;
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
	if (err == OK && parser->env_count &&
	    string_array_encode(parser->env, parser->env_count, &parser->out->env) != OK)
		err = job_file_error(parser, "the environment is longer than %u KiB",
				     JOB_SIZE_MAX >> 10);
	parser->out->submit.spec.env = buffer_bytes(&parser->out->env);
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
	enum err err = build_command_or_steps(parser);

	parser->error_line = 0;
	if (err == OK)
		err = build_environment(parser);
	if (err == OK)
		err = encode_constraints(parser, &parser->constraints, &parser->out->constraints);
	if (err == OK)
		err = build_mounts(parser);
	if (err == OK && dependencies_encode(parser->dependencies.items, parser->dependencies.count,
					     &parser->out->dependencies) != OK)
		err = job_file_error(parser, "after: too long");
	if (err != OK)
		return err;
	spec->dependencies = buffer_bytes(&parser->out->dependencies);
	spec->constraints = buffer_bytes(&parser->out->constraints);
	const char *problem = validate(parser->out);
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
