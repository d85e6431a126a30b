/* Turns the options of `run`, `submit` and `plan` into a submit request. */
#include "cli/job/submit/submit_options.h"

#include <stdlib.h>
#include <string.h>

#include "cli/base/fail.h"
#include "cli/base/usage_errors.h"
#include "cli/job/submit/command_words.h"
#include "cli/job/submit/constraint_option.h"
#include "cli/job/submit/env_list.h"
#include "cli/job/submit/idempotency_key.h"
#include "cli/job/submit/limit_flags.h"
#include "cli/job/submit/parse_time.h"
#include "cli/job/submit/source.h"
#include "cli/job/sweep/table_input.h"
#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "core/os/clock.h"
#include "sched/shared/job/arrays/columns.h"
#include "sched/shared/job/spec/builder.h"
#include "sched/shared/job/spec/submit_request.h"

/* The target of the options' `set` functions. */
struct job_draft {
	struct submit_request request;
	struct job_source source;
	struct job_builder builder; /* the request borrows from it */
	struct job_step step;       /* its retries and backoff */
};

/* --- option values --- */

static struct job_spec *spec_of(struct job_draft *job)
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

/* For a compound attribute whose flag has no messages of its own. */
static int add_item(struct job_draft *job, const struct job_attribute *attribute, const char *value)
{
	const struct item_result result = job_builder_add(&job->builder, attribute, value);
	const struct attribute_text flag = job_attribute_flag(attribute);

	if (result.status == ITEM_ADDED)
		return EXIT_OK;
	if (result.status == ITEM_TOO_LARGE)
		return fail(EXIT_USAGE, ERROR_JOB_TOO_LARGE);
	if (result.status == ITEM_MALFORMED)
		return fail(EXIT_USAGE, "%s takes %s, not `%.100s`", flag.s, result.text, value);
	return fail(EXIT_USAGE, "%s `%s`: %s", flag.s, value, result.text);
}

static int set_gpus(void *target, const char *value)
{
	struct job_draft *job = target;
	const struct item_result result =
		job_builder_add(&job->builder, job_attribute_named("gpus"), value);

	if (result.status == ITEM_MALFORMED)
		return fail(EXIT_USAGE, "--gpus takes a number up to %u, not `%s`",
			    RESOURCE_DEVICES_MAX, value);
	return result.status == ITEM_ADDED ? EXIT_OK : fail(EXIT_USAGE, "--gpus: %s", result.text);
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

static int add_env(void *target, const char *value)
{
	struct job_draft *job = target;

	return env_list_add(&job->builder, value);
}

static int add_secret(void *target, const char *value)
{
	struct job_draft *job = target;

	return secret_list_add(&job->builder.secrets, value);
}

static int add_constraint(void *target, const char *value)
{
	if (!constraint_option_check(value))
		return EXIT_USAGE;
	return add_item(target, job_attribute_named("on"), value);
}

/* `value` may have several lines, as from `--after "$(witan jobs -o name)"`. */
static int add_dependencies(struct job_draft *job, const char *name, const char *value)
{
	const struct job_attribute *attribute = job_attribute_named(name);
	const uint32_t count_before = job->builder.dependencies.count;
	char *lines = must_strdup(value), *rest = lines;
	enum item_status status = ITEM_ADDED;

	while (status == ITEM_ADDED && rest)
		status = job_builder_add(&job->builder, attribute, strsep(&rest, "\n")).status;
	free(lines);
	if (status == ITEM_TOO_MANY)
		return fail(EXIT_USAGE, "a job can depend on at most %u others", DEPENDENCIES_MAX);
	if (status != ITEM_ADDED || job->builder.dependencies.count == count_before)
		return fail(EXIT_USAGE, "%s takes a job id or a prefix of one, not `%.100s`",
			    job_attribute_flag(attribute).s, value);
	return EXIT_OK;
}

static int add_after(void *target, const char *value)
{
	return add_dependencies(target, "after", value);
}

static int add_after_ok(void *target, const char *value)
{
	return add_dependencies(target, "after_ok", value);
}

/* --- option tables --- */

/* The flags of attributes that are not scalars, or whose values add up. One without `set` goes
 * to the parser in its attribute's row. */
static const struct command_option own_options[] = {
	ENV_OPTION(add_env),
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
	 .max_count = JOB_RESOURCES_MAX},
	{.name = "--array",
	 .value = "INDEXES",
	 .help = "Run once for each index, passed in $WITAN_INDEX: 1-1000, 1,3,7-9, or 0-30:10 for "
		 "0, 10, 20 and 30"},
	{.name = "--each-line",
	 .value = "FILE",
	 .help = "Run once for each line of FILE (- for stdin) that is not blank, passed in "
		 "$WITAN_LINE",
	 .kind = VALUE_FILE},
	{.name = "--each-row",
	 .value = "FILE",
	 .help = "Run once for each row of a CSV, TSV or JSON Lines file (- for stdin), or of a "
		 "--results directory. A column replaces {NAME} in arguments, and is in "
		 "$COLUMN_NAME",
	 .kind = VALUE_FILE},
	{.name = "--each",
	 .value = "NAME=A,B",
	 .help = "Run once for each value, as with --each-row. Repeat it for every combination",
	 .max_count = COLUMNS_MAX},
	{0},
};

const struct command_option submit_options[] = {
	{.name = "--each-file",
	 .value = "PATTERN",
	 .help = "Run once for each file in a directory, or that a quoted wildcard matches, and "
		 "upload it. Its columns are {path}, {name}, {stem}, and with ** {dir}",
	 .kind = VALUE_FILE},
	HERE_OPTION,
	UPLOAD_OPTION,
	REREAD_OPTION,
	DOWNLOAD_OPTION,
	DOWNLOAD_OPTIONAL_OPTION,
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
/* By row of the attribute table. The names in job_spec_options point to these. */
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
		*option = own ? *own
			      : (struct command_option){
					.alias = a->alias,
					.value = a->value,
					.help = a->help,
					.choices = a->choices,
					.max_len = a->type == ATTRIBUTE_TEXT ? a->max : 0,
					.kind = strcmp(a->name, "group") == 0 ? VALUE_GROUP
									      : VALUE_TEXT};
		option->name = flag->s;
		option++;
	}
}

/* --- reading the command line --- */

/* NULL unless `option` is in job_spec_options. */
static const struct job_attribute *attribute_for(const struct command_option *option)
{
	for (const struct job_attribute *a = job_attributes; a->name; a++)
		if (option->name == flag_names[a - job_attributes].s)
			return a;
	return NULL;
}

static int apply_option(const struct command_line *line, const struct option_use *use,
			struct job_draft *job)
{
	if (use->option->set)
		return use->option->set(job, use->value);
	const struct job_attribute *attribute = attribute_for(use->option);

	if (attribute && attribute->parser != PARSER_NONE)
		return add_item(job, attribute, use->value);
	if (!attribute || !job_attribute_is_scalar(attribute))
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
	if (source->service && option_is_set(line, "--here"))
		return fail(EXIT_USAGE, "--here cannot be combined with a service, whose job the "
					"cluster builds; run its job file instead");
	if (option_is_set(line, "--each-file"))
		return fail(EXIT_USAGE,
			    "--each-file cannot be combined with a job file or service; "
			    "use `each_row`, and a column in `upload`");
	for (const struct command_option *option = job_spec_options; option->name; option++)
		if (option_is_set(line, option->name))
			return fail(EXIT_USAGE,
				    "%s cannot be combined with a job file or service; set it in "
				    "the job file",
				    option->name);
	return EXIT_OK;
}

/* Call job_builder_fini() in either case. */
static int read_options(const struct command_line *line, struct job_draft *job)
{
	*job = (struct job_draft){.step.backoff_ms = STEP_BACKOFF_MS};
	job_builder_init(&job->builder, spec_of(job));
	option_copy(line, "--key", job->request.key, sizeof(job->request.key));
	int code = read_source(line, &job->source);

	for (uint32_t i = 0; code == EXIT_OK && i < line->option_count; i++)
		code = apply_option(line, &line->options[i], job);
	return code;
}

/* --- encoding --- */

static int finish_lists(struct job_draft *job)
{
	return job_builder_finish(&job->builder) == OK ? EXIT_OK
						       : fail(EXIT_USAGE, ERROR_JOB_TOO_LARGE);
}

static int set_command(const struct command_line *line, struct job_draft *job)
{
	AUTO_BUFFER argv = BUFFER_INIT(JOB_SIZE_MAX);
	struct job_step step = job->step;
	const int code = command_words_encode(line, &argv);

	if (code != EXIT_OK)
		return code;
	if (line->job_argc > 0)
		step.command = buffer_bytes(&argv);
	job_builder_set_command(&job->builder, &step);
	return EXIT_OK;
}

static int complete_image(const struct command_line *line, struct job_image *image)
{
	if (option_is_set(line, "--image") && !image->reference[0])
		return fail(EXIT_USAGE, "--image is empty");
	if (option_is_set(line, "--entrypoint") && !image->entrypoint[0]) /* as in Docker */
		memcpy(image->entrypoint, NO_ENTRYPOINT, sizeof(NO_ENTRYPOINT));
	const char *error = job_image_validate(image);

	return error ? fail(EXIT_USAGE, "%s", error) : EXIT_OK;
}

static int read_table(const struct command_line *line, struct job_spec *spec, struct line_file *out)
{
	AUTO_BUFFER lists = BUFFER_INIT(LINES_SIZE_MAX); /* more than a command line holds */
	AUTO_BUFFER copied = BUFFER_INIT(SIZE_MAX);
	AUTO_BUFFER uses = BUFFER_INIT(SIZE_MAX);
	const char *values[COLUMNS_MAX];
	const uint32_t count = option_values(line, "--each", values);

	env_list_copied(line, &copied);
	for (uint32_t i = 0; i < count; i++)
		buffer_must_append(&lists, bytes_of(values[i], strlen(values[i]) + 1));
	table_input_list_uses(line, &uses);
	const struct table_source source = {.path = option_value(line, "--each-row"),
					    .file_pattern = option_value(line, "--each-file"),
					    .lists = buffer_bytes(&lists),
					    .copied_variables = buffer_bytes(&copied),
					    .other_uses = buffer_bytes(&uses)};

	if (source.path && source.file_pattern)
		return fail(EXIT_USAGE, "--each-file cannot be combined with --each-row; for the "
					"files of a table's rows, write `--upload {COLUMN}`");
	return table_input_read(out, &source, spec);
}

static int encode_command(const struct command_line *line, struct job_draft *job,
			  struct submission *out)
{
	const char *each_line = option_value(line, "--each-line");
	const bool has_table = option_is_set(line, "--each-row") || option_is_set(line, "--each") ||
			       option_is_set(line, "--each-file");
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
		return fail(EXIT_USAGE, "--each-line cannot be combined with --each-row or --each, "
					"or with --each-file");
	int code = out->is_here ? here_prepare(&out->here, spec) : EXIT_OK;

	if (code == EXIT_OK)
		code = set_command(line, job);
	if (code == EXIT_OK)
		code = finish_lists(job);
	if (code == EXIT_OK)
		code = complete_image(line, &spec->exec_options.image);
	if (code == EXIT_OK && each_line)
		code = line_file_read(&out->line_file, each_line, spec);
	if (code == EXIT_OK && has_table) {
		/* The table must know of --here, but the request gets it only with its proof. */
		spec->inherited_env = buffer_bytes(&out->here.variables);
		code = read_table(line, spec, &out->line_file);
		spec->inherited_env = (struct bytes){0};
	}
	if (code == EXIT_OK)
		code = env_list_check(spec);
	return code == EXIT_OK ? submission_encode(out, &job->request) : code;
}

/* Leaves the idempotency key that was used in job->request.key. */
static int encode_job(const struct command_line *line, struct job_draft *job,
		      struct submission *out)
{
	struct job_source *source = &job->source;

	if (!source->file && !job->request.key[0])
		idempotency_key_random(job->request.key);
	if (!source->file && !source->service)
		return encode_command(line, job, out);
	const int code = finish_lists(job);

	if (code != EXIT_OK)
		return code;
	source->not_before_us = job->request.spec.not_before_us;
	source->dependencies = job->request.spec.dependencies;
	if (source->file)
		return source_encode_submit(source, job->request.key, out);
	return source_encode_service_submit(source, job->request.key, &out->request);
}

int submit_options_encode(const struct command_line *line, struct submission *out)
{
	struct job_draft job;
	int code = read_options(line, &job);

	*out = (struct submission){.method = job.source.service ? RPC_SERVICE_SUBMIT : RPC_SUBMIT,
				   .has_explicit_key = job.request.key[0] != '\0',
				   .is_here = option_is_set(line, "--here"),
				   .rereads = option_is_set(line, "--reread"),
				   .creates_parents = option_is_set(line, "--to")};
	buffer_init(&out->request, JOB_SIZE_MAX);
	if (code == EXIT_OK)
		code = encode_job(line, &job, out);
	memcpy(out->key, job.request.key, sizeof(out->key));
	job_builder_fini(&job.builder);
	return code;
}

int submit_options_check_file(const struct command_line *line)
{
	struct job_draft job;
	int code = read_options(line, &job);

	job_builder_fini(&job.builder);
	if (code != EXIT_OK)
		return code;
	return job.source.file ? source_check(&job.source)
			       : fail(EXIT_USAGE, "there is no job file to validate; for a health "
						  "check, write `--check COMMAND -- PROGRAM`");
}
