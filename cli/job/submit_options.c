/* Turns the options of `run`, `submit` and `plan` into a submit request. */
#include "cli/job/submit_options.h"

#include <string.h>

#include "cli/base/fail.h"
#include "cli/base/usage_errors.h"
#include "cli/job/constraint_option.h"
#include "cli/job/env_list.h"
#include "cli/job/idempotency_key.h"
#include "cli/job/limit_flags.h"
#include "cli/job/parse_time.h"
#include "cli/job/source.h"
#include "cli/job/table_input.h"
#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "core/base/text_value.h"
#include "core/os/clock.h"
#include "sched/job/columns.h"
#include "sched/job/dependency.h"
#include "sched/job/submit_request.h"

enum {
	PART_ARGV,
	PART_STEPS,
	PART_ENV,
	PART_CONSTRAINTS,
	PART_SECRETS,
	PART_DEPENDENCIES,
	PART_MOUNTS,
	PART_COUNT
};

/* The target of the options' `set` functions. */
struct job_builder {
	struct submit_request request;
	struct job_source source;
	struct buffer parts[PART_COUNT], indexes; /* the request borrows from these */
	const char *constraints[ARGV_MAX];
	uint32_t constraint_count;
	struct dependency_list dependencies;
	struct secret_list secrets;
	struct job_step step; /* its retries and backoff */
};

/* --- option values --- */

static struct job_spec *spec_of(struct job_builder *job)
{
	return &job->request.spec;
}

static int add_mail_type(void *target, const char *value)
{
	char *text = spec_of(target)->mail_type;
	size_t len = strlen(text);

	if (len + (len > 0) + strlen(value) > MAIL_TYPE_MAX)
		return fail(EXIT_USAGE, "--mail-type is longer than %u bytes", MAIL_TYPE_MAX);
	if (len > 0)
		text[len++] = ',';
	memcpy(text + len, value, strlen(value) + 1);
	return EXIT_OK;
}

static int set_gpus(void *target, const char *value)
{
	uint32_t count;

	if (text_to_u32(value, &count) != OK || count > RESOURCE_DEVICES_MAX)
		return fail(EXIT_USAGE, "--gpus takes a number up to %u, not `%s`",
			    RESOURCE_DEVICES_MAX, value);
	const char *error = resource_request_add(spec_of(target)->resources, RESOURCE_GPU, count);

	return error ? fail(EXIT_USAGE, "--gpus: %s", error) : EXIT_OK;
}

static int add_resource(void *target, const char *value)
{
	const char *error = resource_request_add_list(spec_of(target)->resources, value);

	return error ? fail(EXIT_USAGE, "--resource `%s`: %s", value, error) : EXIT_OK;
}

static int set_start_time(void *target, const char *value)
{
	struct job_spec *spec = spec_of(target);
	const uint64_t now_us = clock_wall_us();

	if (parse_start_time(value, now_us, &spec->not_before_us) != OK)
		return fail(EXIT_USAGE, "--at takes " START_TIME_FORMATS ", not `%s`", value);
	if (spec->not_before_us < now_us)
		return fail(EXIT_USAGE, "--at %s is in the past", value);
	return EXIT_OK;
}

static int set_array(void *target, const char *value)
{
	struct job_builder *job = target;
	const char *expected =
		job_array_parse_list(bytes_str(value), &job->indexes, &spec_of(job)->array);

	return expected ? fail(EXIT_USAGE, "--array takes %s, not `%.100s`", expected, value)
			: EXIT_OK;
}

static int add_secret(void *target, const char *value)
{
	struct job_builder *job = target;

	return secret_list_add(&job->secrets, value);
}

static int add_constraint(void *target, const char *value)
{
	struct job_builder *job = target;

	if (!constraint_option_check(value))
		return EXIT_USAGE;
	job->constraints[job->constraint_count++] = value;
	return EXIT_OK;
}

static int add_dependency(struct job_builder *job, const char *value, bool must_succeed)
{
	const uint32_t count_before = job->dependencies.count;
	struct bytes lines = bytes_str(value), rest, item;
	enum err err = OK;

	while (err == OK && lines.len > 0) { /* as from `--after "$(witan jobs -o name)"` */
		rest = bytes_split(lines, '\n', &lines);
		while (err == OK && text_list_next(&rest, LIST_COMMAS_OR_BLANKS, &item))
			err = dependency_list_add(&job->dependencies, item,
						  must_succeed ? DEPENDENCY_SUCCEEDED
							       : DEPENDENCY_ENDED);
	}
	if (err == ERR_TOO_BIG)
		return fail(EXIT_USAGE, "a job can depend on at most %u others", DEPENDENCIES_MAX);
	if (err != OK || job->dependencies.count == count_before)
		return fail(EXIT_USAGE, "--after%s takes a job id or a prefix of one, not `%.100s`",
			    must_succeed ? "-ok" : "", value);
	return EXIT_OK;
}

static int add_after(void *target, const char *value)
{
	return add_dependency(target, value, false);
}

static int add_after_ok(void *target, const char *value)
{
	return add_dependency(target, value, true);
}

/* --- option tables --- */

/* The flags of attributes that are not scalars, or whose values add up. */
static const struct command_option own_options[] = {
	ENV_OPTION,
	{.name = "--secret",
	 .value = "NAME=FILE",
	 .help = "Pass the contents of FILE (- for stdin) as a secret; the job reads it from the "
		 "path in $WITAN_SECRET_NAME",
	 .max_count = SECRETS_MAX,
	 .set = add_secret},
	{.name = "--mount",
	 .value = "HOST:PATH[:ro]",
	 .help = "Make the worker's file or directory HOST appear at PATH in the image",
	 .max_count = IMAGE_MOUNTS_MAX},
	{.name = "--on",
	 .value = "LABEL=VALUE",
	 .help = "Run only on workers with this label; node=NAME selects one worker",
	 .max_count = ARGV_MAX,
	 .set = add_constraint},
	{.name = "--mail-type",
	 .value = "TYPES",
	 .help = "When a mail watcher sends mail: " MAIL_TYPE_NAMES ", separated by commas",
	 .max_count = UNLIMITED,
	 .set = add_mail_type},
	{.name = "--gpus",
	 .alias = "--gpu",
	 .value = "N",
	 .help = "Reserve N GPUs; the job finds them in $CUDA_VISIBLE_DEVICES",
	 .set = set_gpus},
	{.name = "--resource",
	 .value = "NAME=N",
	 .help = "Reserve N units of a resource from the worker's `resources` setting",
	 .max_count = JOB_RESOURCES_MAX,
	 .set = add_resource},
	{.name = "--array",
	 .value = "INDEXES",
	 .help = "Run once for each index, passed in $WITAN_INDEX: 1-1000, 1,3,7-9, or 0-30:10 for "
		 "0, 10, 20 and 30",
	 .set = set_array},
	{.name = "--each-line",
	 .value = "FILE",
	 .help = "Run once for each line of FILE (- for stdin) that is not blank, passed in "
		 "$WITAN_LINE",
	 .kind = VALUE_FILE},
	{.name = "--each-row",
	 .value = "FILE",
	 .help = "Run once for each row of a CSV, TSV or JSON Lines file (- for stdin). A column "
		 "replaces {NAME} in arguments, and is in $COLUMN_NAME",
	 .kind = VALUE_FILE},
	{.name = "--each",
	 .value = "NAME=A,B",
	 .help = "Run once for each value, as with --each-row. Repeat it for every combination",
	 .max_count = COLUMNS_MAX},
	{0},
};

const struct command_option submit_options[] = {
	UPLOAD_OPTION,
	REREAD_OPTION,
	DOWNLOAD_OPTION,
	INPUT_OPTION,
	STDIN_OPTION,
	{.name = "--file",
	 .alias = "-f",
	 .value = "FILE",
	 .help = "Read the job from this job file, whatever its name",
	 .kind = VALUE_FILE},
	{.name = "--set",
	 .value = "NAME=VALUE",
	 .help = "Set a parameter of the job file or service",
	 .max_count = SOURCE_PARAMETERS_MAX},
	{.name = "--start-at", .value = "TIME", .set = set_start_time, .help = "The same as --at"},
	{.name = "--at",
	 .alias = "--not-before",
	 .value = "TIME",
	 .help = "Earliest start time: +10m, 14:30 or 2026-12-24T18:00 in local time, or "
		 "2026-12-24T17:00:00Z",
	 .set = set_start_time},
	{.name = "--after",
	 .value = "ID",
	 .help = "Start after that job, or list of jobs, has ended, however it ends",
	 .max_count = UNLIMITED,
	 .kind = VALUE_JOB,
	 .set = add_after},
	{.name = "--after-ok",
	 .value = "ID",
	 .help = "Start after that job has succeeded; otherwise cancel this one",
	 .max_count = UNLIMITED,
	 .kind = VALUE_JOB,
	 .set = add_after_ok},
	{.name = "--key",
	 .value = "KEY",
	 .help = "Idempotency key: repeating the submission with this key within a day returns the "
		 "same job",
	 .max_len = JOB_KEY_MAX},
	{0},
};

struct command_option job_spec_options[JOB_ATTRIBUTES_MAX];
/* By row of the attribute table. The options of scalars point to these. */
static struct attribute_text flag_names[JOB_ATTRIBUTES_MAX];

static const struct command_option *find_option(const struct command_option *table,
						const char *name)
{
	while (table->name && strcmp(table->name, name) != 0)
		table++;
	return table->name ? table : NULL;
}

/* Runs before main(), because the constant command tables point to the result. */
__attribute__((constructor)) static void build_job_spec_options(void)
{
	struct command_option *option = job_spec_options;

	for (const struct job_attribute *a = job_attributes; a->name; a++) {
		struct attribute_text *flag = &flag_names[a - job_attributes];

		*flag = job_attribute_flag(a);
		if (!flag->s[0] || find_option(submit_options, flag->s))
			continue;
		const struct command_option *own = find_option(own_options, flag->s);

		must(own || job_attribute_is_scalar(a));
		*option++ = own ? *own
				: (struct command_option){
					  .name = flag->s,
					  .alias = a->alias,
					  .value = a->value,
					  .help = a->help,
					  .choices = a->choices,
					  .max_len = a->type == ATTRIBUTE_TEXT ? a->max : 0,
					  .kind = strcmp(a->name, "group") == 0 ? VALUE_GROUP
										: VALUE_TEXT};
	}
}

/* --- reading the command line --- */

/* NULL unless `option` is the flag of a scalar attribute. */
static const struct job_attribute *scalar_for(const struct command_option *option)
{
	for (const struct job_attribute *a = job_attributes; a->name; a++)
		if (option->name == flag_names[a - job_attributes].s)
			return a;
	return NULL;
}

static int apply_option(const struct command_line *line, const struct option_use *use,
			struct job_builder *job)
{
	if (use->option->set)
		return use->option->set(job, use->value);
	const struct job_attribute *attribute = scalar_for(use->option);

	if (!attribute)
		return EXIT_OK;
	void *owner = attribute->scope == OF_JOB ? (void *)spec_of(job) : &job->step;
	uint64_t number = true; /* for a flag without a value */
	int code = EXIT_OK;

	if (attribute->type == ATTRIBUTE_TEXT) {
		option_copy(line, use->option->name, job_attribute_member(attribute, owner),
			    attribute->size);
		return EXIT_OK;
	}
	if (attribute->choices)
		number = option_choice(line, use->option->name);
	else if (attribute->type == ATTRIBUTE_NUMBER)
		code = limit_flag_parse(attribute, use->value, &number);
	if (code == EXIT_OK)
		job_attribute_set(attribute, owner, number);
	return code;
}

static int read_source(const struct command_line *line, struct job_source *source)
{
	const struct option_use *file = option_find(line, "--file");
	const char *argument = line->arguments[0];

	source->parameter_count = option_values(line, "--set", source->parameters);
	if (argument && option_is_pair(argument) && line->job_argv &&
	    option_is_set(line, "--label"))
		return fail(EXIT_USAGE,
			    "--label only tags the output; " LABEL_HINT
			    " %s; to classify the job, use `--kind KIND`",
			    argument);
	/* Without `--`, the options of a job's command would be taken for witan's. */
	if (argument && !source_from_argument(source, argument))
		return usage_fail_argument(line, argument);
	/* --file can override a job file that precedes it, and nothing else. */
	if (argument && file && (source->service || file->arguments_before == 0))
		return fail(EXIT_USAGE, "--file and `%s` cannot be combined", argument);
	if (file)
		source->file = file->value;
	if (!source->file && !source->service)
		return EXIT_OK;

	if (line->job_argc > 0)
		return fail(EXIT_USAGE, "a command cannot be combined with a job file or service");
	for (const struct command_option *option = job_spec_options; option->name; option++)
		if (option_is_set(line, option->name))
			return fail(EXIT_USAGE,
				    "%s cannot be combined with a job file or service; set it in "
				    "the job file",
				    option->name);
	return EXIT_OK;
}

static void job_builder_fini(struct job_builder *job)
{
	for (int i = 0; i < PART_COUNT; i++)
		buffer_fini(&job->parts[i]);
	buffer_fini(&job->indexes);
	dependency_list_fini(&job->dependencies);
	secret_list_wipe(&job->secrets);
}

/* Call job_builder_fini() in either case. */
static int read_options(const struct command_line *line, struct job_builder *job)
{
	*job = (struct job_builder){.step.backoff_ms = STEP_BACKOFF_MS};
	for (int i = 0; i < PART_COUNT; i++)
		buffer_init(&job->parts[i], JOB_SIZE_MAX);
	option_copy(line, "--key", job->request.key, sizeof(job->request.key));
	int code = read_source(line, &job->source);

	for (uint32_t i = 0; code == EXIT_OK && i < line->option_count; i++)
		code = apply_option(line, &line->options[i], job);
	return code;
}

/* --- encoding --- */

/* Retries are a property of a step, so a command with --retries becomes a one-step job. */
static int encode_argv(const struct command_line *line, struct job_builder *job)
{
	const char *error = job_command_encode((const char *const *)line->job_argv, line->job_argc,
					       &job->parts[PART_ARGV]);

	if (error)
		return fail(EXIT_USAGE, "%s", error);
	job->step.command =
		line->job_argc > 0 ? buffer_bytes(&job->parts[PART_ARGV]) : IMAGE_COMMAND;
	if (job->step.retries == 0)
		spec_of(job)->command = job->step.command;
	else if (job_steps_encode(&job->step, 1, &job->parts[PART_STEPS]) != OK)
		return fail(EXIT_USAGE, ERROR_JOB_TOO_LARGE);
	spec_of(job)->steps = buffer_bytes(&job->parts[PART_STEPS]);
	return EXIT_OK;
}

static int encode_lists(const struct command_line *line, struct job_builder *job)
{
	struct job_spec *spec = spec_of(job);
	int code = env_list_encode(line, &job->parts[PART_ENV]);

	if (code != EXIT_OK)
		return code;
	if (string_array_encode(job->constraints, job->constraint_count,
				&job->parts[PART_CONSTRAINTS]) != OK ||
	    secret_list_encode(&job->secrets, &job->parts[PART_SECRETS]) != OK)
		return fail(EXIT_USAGE, ERROR_JOB_TOO_LARGE);
	spec->env = buffer_bytes(&job->parts[PART_ENV]);
	spec->exec_options.secrets = buffer_bytes(&job->parts[PART_SECRETS]);
	if (job->constraint_count)
		spec->constraints = buffer_bytes(&job->parts[PART_CONSTRAINTS]);
	return encode_argv(line, job);
}

static int encode_image(const struct command_line *line, struct job_builder *job)
{
	struct job_image *image = &spec_of(job)->exec_options.image;
	const char *mounts[IMAGE_MOUNTS_MAX];
	const uint32_t count = option_values(line, "--mount", mounts);

	if (option_is_set(line, "--image") && !image->reference[0])
		return fail(EXIT_USAGE, "--image is empty");
	if (option_is_set(line, "--entrypoint") && !image->entrypoint[0]) /* as in Docker */
		memcpy(image->entrypoint, NO_ENTRYPOINT, sizeof(NO_ENTRYPOINT));
	if (count > 0 && string_array_encode(mounts, count, &job->parts[PART_MOUNTS]) != OK)
		return fail(EXIT_USAGE, ERROR_JOB_TOO_LARGE);
	image->mounts = buffer_bytes(&job->parts[PART_MOUNTS]);
	const char *error = job_image_validate(image);

	return error ? fail(EXIT_USAGE, "%s", error) : EXIT_OK;
}

static int read_table(const struct command_line *line, struct job_spec *spec, struct line_file *out)
{
	AUTO_BUFFER lists = BUFFER_INIT(LINES_SIZE_MAX); /* more than a command line holds */
	const char *values[COLUMNS_MAX];
	const uint32_t count = option_values(line, "--each", values);

	for (uint32_t i = 0; i < count; i++)
		buffer_must_append(&lists, bytes_of(values[i], strlen(values[i]) + 1));
	return table_input_read(out, option_value(line, "--each-row"), buffer_bytes(&lists), spec);
}

static int encode_command(const struct command_line *line, struct job_builder *job,
			  struct submission *out)
{
	const char *each_line = option_value(line, "--each-line");
	const bool has_table = option_is_set(line, "--each-row") || option_is_set(line, "--each");
	struct job_spec *spec = spec_of(job);

	if (line->job_argc == 0 && !option_is_set(line, "--image"))
		return fail(EXIT_USAGE, "missing command: witan %s -- COMMAND...",
			    line->root->name);
	if (job->source.parameter_count)
		return fail(EXIT_USAGE, "--set requires a job file or service");
	if (spec->array.max_parallel && !spec->array.step && !each_line && !has_table)
		return fail(EXIT_USAGE,
			    "--max-parallel requires --array, --each-line, --each-row or --each");
	if (each_line && has_table)
		return fail(EXIT_USAGE, "--each-line cannot be combined with --each-row or --each");
	int code = encode_image(line, job);

	if (code == EXIT_OK)
		code = encode_lists(line, job);
	if (code == EXIT_OK && each_line)
		code = line_file_read(&out->line_file, each_line, spec);
	if (code == EXIT_OK && has_table)
		code = read_table(line, spec, &out->line_file);
	if (code == EXIT_OK)
		code = env_list_check(spec);
	return code == EXIT_OK ? submission_encode(out, &job->request) : code;
}

/* Leaves the idempotency key that was used in job->request.key. */
static int encode_job(const struct command_line *line, struct job_builder *job,
		      struct submission *out)
{
	struct job_source *source = &job->source;

	source->not_before_us = job->request.spec.not_before_us;
	source->dependencies = job->request.spec.dependencies;
	if (source->file)
		return source_encode_submit(source, job->request.key, out);
	if (!job->request.key[0])
		idempotency_key_random(job->request.key);
	if (source->service)
		return source_encode_service_submit(source, job->request.key, &out->request);
	return encode_command(line, job, out);
}

int submit_options_encode(const struct command_line *line, struct submission *out)
{
	struct job_builder job;
	struct buffer *dependencies = &job.parts[PART_DEPENDENCIES];
	int code = read_options(line, &job);

	*out = (struct submission){.method = job.source.service ? RPC_SERVICE_SUBMIT : RPC_SUBMIT,
				   .has_explicit_key = job.request.key[0] != '\0',
				   .rereads = option_is_set(line, "--reread")};
	buffer_init(&out->request, JOB_SIZE_MAX);
	if (code == EXIT_OK &&
	    dependencies_encode(job.dependencies.items, job.dependencies.count, dependencies) != OK)
		code = fail(EXIT_USAGE, ERROR_JOB_TOO_LARGE);
	job.request.spec.dependencies = buffer_bytes(dependencies);
	if (code == EXIT_OK)
		code = encode_job(line, &job, out);
	memcpy(out->key, job.request.key, sizeof(out->key));
	job_builder_fini(&job);
	return code;
}

int submit_options_check_file(const struct command_line *line)
{
	struct job_builder job;
	int code = read_options(line, &job);

	job_builder_fini(&job);
	if (code != EXIT_OK)
		return code;
	return job.source.file ? source_check(&job.source)
			       : fail(EXIT_USAGE, "--check requires a job file");
}
