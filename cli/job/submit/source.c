/* Turns a job file or a service reference into a request. */
#include "cli/job/submit/source.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "cli/base/fail.h"
#include "cli/base/files.h"
#include "cli/base/options.h"
#include "cli/job/submit/command_words.h"
#include "cli/job/submit/env_list.h"
#include "cli/job/submit/idempotency_key.h"
#include "cli/job/submit/limit_flags.h"
#include "cli/job/sweep/table_input.h"
#include "core/base/text.h"
#include "core/base/text_file.h"
#include "core/proto/rpc.h"
#include "sched/shared/api/command_job.h"
#include "sched/shared/api/services.h"
#include "sched/shared/job/file/job_file.h"
#include "sched/shared/job/file/service.h"
#include "sched/shared/job/spec/command_mistakes.h"

bool source_from_argument(struct job_source *source, const char *word)
{
	if (!option_is_job_source(word))
		return false;
	if (text_has_prefix(word, SERVICE_PREFIX))
		source->service = word + strlen(SERVICE_PREFIX);
	else
		source->file = word;
	return true;
}

static const char *display_name(const struct job_source *source)
{
	return strcmp(source->file, "-") != 0 ? source->file : "standard input";
}

static int read_text(const struct job_source *source, struct buffer *out)
{
	enum err err = file_read(strcmp(source->file, "-") != 0 ? source->file : "/dev/stdin", out);

	if (err == ERR_TOO_BIG)
		return fail(EXIT_USAGE, "%s is longer than %zu KiB", display_name(source),
			    out->limit >> 10);
	if (err == OK && out->len == 0)
		return fail(EXIT_USAGE, "%s is empty; expected a job file", display_name(source));
	const char *problem = err == OK ? text_file_normalize(out) : err_text(err);

	return problem ? fail(EXIT_USAGE, "%s: %s", display_name(source), problem) : EXIT_OK;
}

/* A job file that was made from a command has no lines for the user to correct. */
static int report_mistakes(const struct job_source *source, const struct job_file *file)
{
	char advice[COMMAND_MISTAKE_TEXT_MAX];

	if (source->command)
		return command_check_job(&file->submit.spec, advice)
			       ? EXIT_OK
			       : fail(EXIT_USAGE, "%s", advice);
	for (struct bytes rest = buffer_bytes(&file->warnings); rest.len > 0;) {
		const struct bytes line = bytes_split(rest, '\n', &rest);

		print_warning("%.*s", BYTES_ARG(line));
	}
	return file->mistake[0] ? fail(EXIT_USAGE, "%s", file->mistake) : EXIT_OK;
}

static int command_to_job_file(const struct job_source *source, struct buffer *out)
{
	enum err err = command_job_format((const char *const *)source->command,
					  (size_t)source->command_len, out);

	if (err == ERR_MALFORMED)
		return fail(EXIT_USAGE, "an argument of the command contains a line break; "
					"use a script or a job file");
	return err == OK ? EXIT_OK
			 : fail(EXIT_USAGE, "the command is longer than %zu KiB", out->limit >> 10);
}

int source_read_text(const struct job_source *source, struct buffer *out)
{
	const struct job_file_options options = {.path = source->command ? "the command"
									 : display_name(source),
						 .validate_only = true,
						 .stores_uploads = true};
	char error[JOB_FILE_ERROR_MAX];
	struct job_file file;
	int code = source->command ? command_to_job_file(source, out) : read_text(source, out);

	if (code != EXIT_OK)
		return code;
	if (job_file_parse(buffer_bytes(out), &options, &file, error) != OK)
		return fail(EXIT_USAGE, "%s", error);
	code = report_mistakes(source, &file);
	if (code == EXIT_OK)
		code = env_list_check(&file.submit.spec);
	job_file_fini(&file);
	return code;
}

/* A job without a name is named after its file. */
static void set_default_name(const struct job_source *source, struct job_spec *spec)
{
	const char *slash = strrchr(source->file, '/');
	const char *name = slash ? slash + 1 : source->file;
	size_t len = strcspn(name, ".");

	if (spec->name[0] || !strcmp(source->file, "-") || len >= sizeof(spec->name))
		return;
	memcpy(spec->name, name, len);
}

/* Read and parse the job file with the --set values. `file` borrows from `text` and
 * `parameters`. */
static int parse_file(const struct job_source *source, bool check, struct buffer *text,
		      struct buffer *parameters, struct job_file *file)
{
	struct job_file_options options = {
		.path = display_name(source), .validate_only = check, .allow_secrets = true};
	char error[JOB_FILE_ERROR_MAX];
	int code = read_text(source, text);

	if (code != EXIT_OK)
		return code;
	if (string_array_encode(source->parameters, source->parameter_count, parameters) != OK)
		return fail(EXIT_USAGE, "the --set values exceed %u KiB", JOB_TEXT_MAX >> 10);
	options.settings = buffer_bytes(parameters);
	if (job_file_parse(buffer_bytes(text), &options, file, error) != OK)
		return fail(EXIT_USAGE, "%s", error);
	code = report_mistakes(source, file);
	if (code != EXIT_OK)
		job_file_fini(file);
	return code;
}

/* Read the secrets that the job file names. Relative paths start at the job file's directory. */
static int read_secrets(const struct job_source *source, const struct job_file *file,
			struct secret_list *out)
{
	const char *slash = strrchr(source->file, '/'), *entry = (const char *)file->secrets.data;
	char text[PATH_MAX + NAME_MAX_LEN + 2];
	int code = EXIT_OK;

	for (uint32_t i = 0; i < file->secret_count && code == EXIT_OK; i++) {
		const char *path = strchr(entry, '=') + 1;
		int name_len = (int)(path - entry),
		    directory_len = *path != '/' && slash ? (int)(slash - source->file + 1) : 0;

		if (snprintf(text, sizeof(text), "%.*s%.*s%s", name_len, entry, directory_len,
			     source->file, path) >= (int)sizeof(text))
			return fail(EXIT_USAGE, "%s: a secret's path is too long",
				    display_name(source));
		code = secret_list_add(out, text);
		entry = path + strlen(path) + 1;
	}
	return code;
}

struct input_path {
	char s[2 * PATH_MAX];
};

/* That of each_line or each_row, or "". A relative one starts at the job file's directory. */
static struct input_path input_path(const struct job_source *source, const struct job_file *file)
{
	const char *name = file->each_line[0] ? file->each_line : file->each_row;
	const char *slash = strrchr(source->file, '/');
	const bool is_relative = slash && name[0] && name[0] != '/' && strcmp(name, "-") != 0;
	struct input_path path;

	snprintf(path.s, sizeof(path.s), "%.*s%s",
		 is_relative ? (int)(slash - source->file + 1) : 0, source->file, name);
	return path;
}

/* Read the job file's lines or table, if it has any. */
static int read_inputs(const struct job_source *source, struct job_file *file,
		       struct line_file *out)
{
	const struct input_path path = input_path(source, file);

	if (file->each_line[0])
		return line_file_read(out, path.s, &file->submit.spec);
	if (!file->each_row[0] && file->each.len == 0)
		return EXIT_OK;
	const struct table_source table = {.path = path.s[0] ? path.s : NULL,
					   .lists = buffer_bytes(&file->each),
					   .other_uses = buffer_bytes(&file->uploads)};

	return table_input_read(out, &table, &file->submit.spec);
}

static int encode_with_local_files(const struct job_source *source, struct job_file *file,
				   struct submission *out)
{
	struct secret_list secrets = {.count = 0};
	AUTO_BUFFER encoded = BUFFER_INIT(JOB_TEXT_MAX);
	AUTO_BUFFER commands = BUFFER_INIT(JOB_SIZE_MAX);
	int code = read_secrets(source, file, &secrets);

	if (code == EXIT_OK && out->is_here)
		code = here_prepare(&out->here, &file->submit.spec);
	if (code == EXIT_OK && out->is_here)
		code = command_words_tie_steps(&file->submit.spec, &commands);
	if (code == EXIT_OK && secret_list_encode(&secrets, &encoded) == OK)
		file->submit.spec.exec_options.secrets = buffer_bytes(&encoded);
	else if (code == EXIT_OK)
		code = fail(EXIT_USAGE, "the secrets are longer than %u KiB", JOB_TEXT_MAX >> 10);
	if (code == EXIT_OK)
		code = read_inputs(source, file, &out->line_file);
	if (code == EXIT_OK)
		code = env_list_check(&file->submit.spec);
	if (code == EXIT_OK)
		code = submission_encode(out, &file->submit);
	file->submit.spec.exec_options.secrets = (struct bytes){0};
	secret_list_wipe(&secrets);
	return code;
}

int source_encode_submit(const struct job_source *source, char key[JOB_KEY_MAX + 1],
			 struct submission *out)
{
	AUTO_BUFFER text = BUFFER_INIT(2 * (size_t)JOB_SIZE_MAX);
	AUTO_BUFFER parameters = BUFFER_INIT(JOB_TEXT_MAX);
	struct job_file file;
	int code = parse_file(source, false, &text, &parameters, &file);

	if (code == EXIT_OK) {
		if (key[0])
			memcpy(file.submit.key, key, strlen(key) + 1);
		else if (!file.submit.key[0])
			idempotency_key_random(file.submit.key);
		memcpy(key, file.submit.key, sizeof(file.submit.key));
		if (source->not_before_us)
			file.submit.spec.not_before_us = source->not_before_us;
		if (source->dependencies.len > 0)
			file.submit.spec.dependencies = source->dependencies;
		out->uploads = (struct job_file_uploads){source->file, file.uploads};
		file.uploads = (struct buffer){0};
		set_default_name(source, &file.submit.spec);
		code = encode_with_local_files(source, &file, out);
		job_file_fini(&file);
	}
	return code;
}

int source_encode_service_submit(const struct job_source *source, const char *key,
				 struct buffer *out)
{
	struct service_submit_request request = {.not_before_us = source->not_before_us};
	AUTO_BUFFER parameters = BUFFER_INIT(JOB_TEXT_MAX);
	int code = EXIT_OK;

	if (source->dependencies.len > 0)
		return fail(EXIT_USAGE, "--after cannot be used with a service; give its job file "
					"a parameter, as in `after = ${job}`");
	if (!service_name_is_valid(source->service))
		return fail(EXIT_USAGE, "invalid service name `%s`", source->service);
	memcpy(request.name, source->service, strlen(source->service) + 1);
	memcpy(request.key, key, strlen(key) + 1);
	if (string_array_encode(source->parameters, source->parameter_count, &parameters) != OK)
		code = fail(EXIT_USAGE, "the --set values exceed %u KiB", JOB_TEXT_MAX >> 10);
	request.settings = buffer_bytes(&parameters);
	if (code == EXIT_OK && service_submit_request_encode(&request, out) != OK)
		code = fail(EXIT_USAGE, "the --set values exceed %u KiB", JOB_TEXT_MAX >> 10);
	return code;
}

/* A table file may be written later, and a parameter in its path may have a placeholder. */
static int check_table(const struct job_source *source, const struct job_file *file)
{
	if (file->each_line[0] || (file->each_row[0] && !file_exists(input_path(source, file).s)))
		return EXIT_OK;
	struct job_file copy = *file;
	struct line_file table = {0};
	const int code = read_inputs(source, &copy, &table);
	const char *problem = code == EXIT_OK ? job_spec_validate(&copy.submit.spec) : NULL;

	line_file_fini(&table);
	return problem ? fail(EXIT_USAGE, "%s: %s", display_name(source), problem) : code;
}

int source_check(const struct job_source *source)
{
	AUTO_BUFFER text = BUFFER_INIT(2 * (size_t)JOB_SIZE_MAX);
	AUTO_BUFFER parameters = BUFFER_INIT(JOB_TEXT_MAX);
	struct job_file file;
	int code = parse_file(source, true, &text, &parameters, &file);

	if (code == EXIT_OK) {
		code = env_list_check(&file.submit.spec);
		if (code == EXIT_OK)
			code = check_table(source, &file);
		if (code == EXIT_OK)
			printf("%s is good: steps=%u parameters=%u\n", display_name(source),
			       job_spec_step_count(&file.submit.spec), file.parameters.count);
		job_file_fini(&file);
	}
	return code;
}
