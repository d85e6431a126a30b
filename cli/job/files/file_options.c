/* Applies the file options of a job. */
#include "cli/job/files/file_options.h"

#include <libgen.h>
#include <stdio.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/job/files/upload.h"
#include "cli/job/submit/standard_input.h"
#include "core/base/bytes_ops.h"
#include "sched/job/file/job_file.h"
#include "sched/job/file/stored_upload.h"

static void read_listed(const struct job_file_uploads *listed, struct upload_origin *out)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s", listed->job_file);
	/* A pipe such as /dev/stdin has no directory of its own. */
	if (strncmp(path, "/dev/fd/", 8) != 0 && strcmp(path, "/dev/stdin") != 0)
		snprintf(out->directory, sizeof(out->directory), "%s", dirname(path));
	buffer_must_append(&out->paths, buffer_bytes(&listed->paths));
}

int file_options_read_origin(const struct command_line *line, const struct job_file_uploads *listed,
			     struct upload_origin *out)
{
	*out = (struct upload_origin){.directory = ".", .paths = BUFFER_INIT(FRAME_MAX)};
	if (listed && listed->paths.len > 0) {
		read_listed(listed, out);
		return EXIT_OK;
	}
	for (uint32_t i = 0; i < line->option_count; i++) {
		const struct option_use *use = &line->options[i];

		if (!strcmp(use->option->name, "--upload") &&
		    buffer_append(&out->paths, bytes_of(use->value, strlen(use->value) + 1)) != OK)
			return fail(EXIT_USAGE,
				    "the --upload paths exceed %u KiB; name their directory",
				    FRAME_MAX >> 10);
	}
	return EXIT_OK;
}

static int send_upload(const struct command_line *line, const struct job_file_uploads *listed,
		       struct client *c, struct blob_id *out)
{
	AUTO_UPLOAD_ORIGIN origin = {0};
	const int code = file_options_read_origin(line, listed, &origin);

	if (code != EXIT_OK || origin.paths.len == 0)
		return code;
	return upload_paths(c, origin.directory, buffer_bytes(&origin.paths),
			    option_is_set(line, "--reread"), out);
}

void file_options_save_origin(const struct command_line *line,
			      const struct job_file_uploads *listed, struct id job)
{
	AUTO_UPLOAD_ORIGIN origin = {0};

	if (file_options_read_origin(line, listed, &origin) == EXIT_OK && origin.paths.len > 0)
		upload_origin_save(&origin, job);
}

int file_options_send_input(const struct command_line *line, const struct job_file_uploads *listed,
			    struct client *c, struct job_files *files)
{
	struct blob_id input = {0};
	int fd = -1;
	int code = option_is_set(line, "--stdin") ? standard_input_save(line, c, &fd, &input)
						  : EXIT_OK;

	if (code != EXIT_OK)
		return code;
	code = send_upload(line, listed, c, &files->upload);
	if (fd < 0)
		return code;
	if (code == EXIT_OK && input.size > 0) {
		code = upload_input(c, fd, &input);
		files->input = input;
	}
	close(fd);
	return code;
}

/* The values of --download or --input, which follow those of the job file. */
static int add_paths(const struct command_line *line, const char *name, struct job_builder *builder)
{
	const struct job_attribute *attribute = job_attribute_named(name);
	const struct attribute_text flag = job_attribute_flag(attribute);

	for (uint32_t i = 0; i < line->option_count; i++) {
		const struct option_use *use = &line->options[i];

		if (strcmp(use->option->name, flag.s) != 0)
			continue;
		const struct item_result result = job_builder_add(builder, attribute, use->value);

		if (result.status != ITEM_ADDED)
			return fail(EXIT_USAGE, "%s %.100s: %s", flag.s, use->value, result.text);
	}
	return EXIT_OK;
}

static int check_upload(const struct command_line *line, const struct job_file_uploads *listed,
			const struct job_spec *spec)
{
	const bool in_flags = option_is_set(line, "--upload");
	const bool in_file = listed->paths.len > 0 || spec->exec_options.files.upload.size > 0;

	if (in_flags && in_file)
		return fail(EXIT_USAGE, "--upload cannot be combined with the job file's `upload`");
	if ((in_flags || in_file) && spec->directory[0])
		return fail(EXIT_USAGE,
			    "a job with an upload runs in a new directory, so it cannot name one");
	return EXIT_OK;
}

static int refuse_for_service(const struct command_line *line)
{
	if (option_is_set(line, "--input"))
		return fail(EXIT_USAGE, "--input cannot be used with a service; give its job file "
					"a parameter, as in `input = ${job}`");
	if (option_is_set(line, "--upload") || option_is_set(line, "--download") ||
	    option_is_set(line, "--stdin"))
		return fail(EXIT_USAGE, "--upload, --download and --stdin cannot be used with a "
					"service; use `upload` and `download` in its job file");
	if (option_is_set(line, "--reread"))
		return fail(EXIT_USAGE,
			    "a service's files are read when it is stored; use --reread "
			    "with `witan service put`");
	return EXIT_OK;
}

static void warn_if_results_may_expire(const struct job_spec *spec)
{
	if (spec->exec_options.files.download.len > 0 && spec->array.step > 0 &&
	    job_array_count(&spec->array) > RETAINED_OUTPUTS_MAX)
		fprintf(stderr,
			"witan: warning: each worker keeps the result files of at most %u "
			"elements; split the array if one worker may run more\n",
			RETAINED_OUTPUTS_MAX);
}

int file_options_apply(const struct command_line *line, const struct job_file_uploads *listed,
		       struct client *c, enum rpc_method method, struct buffer *request,
		       bool *has_results)
{
	struct buffer original = *request;
	struct job_builder builder;
	struct submit_request job;
	struct job_files *files = &job.spec.exec_options.files;

	*has_results = false;
	if (method != RPC_SUBMIT)
		return refuse_for_service(line);
	if (submit_request_decode(buffer_bytes(&original), &job) != OK)
		return fail(EXIT_USAGE, ERROR_JOB_TOO_LARGE);
	buffer_init(request, original.limit);
	job_builder_init(&builder, &job.spec);
	int code = check_upload(line, listed, &job.spec);

	if (code == EXIT_OK)
		code = add_paths(line, "download", &builder);
	if (code == EXIT_OK)
		code = add_paths(line, "input", &builder);
	if (code == EXIT_OK && job_builder_finish(&builder) != OK)
		code = fail(EXIT_USAGE, ERROR_JOB_TOO_LARGE);
	if (code == EXIT_OK)
		code = file_options_send_input(line, listed, c, files);
	if (code == EXIT_OK && submit_request_encode(&job, request) != OK)
		code = fail(EXIT_USAGE, ERROR_JOB_TOO_LARGE);
	if (code == EXIT_OK)
		warn_if_results_may_expire(&job.spec);
	*has_results = files->download.len > 0;
	job_builder_fini(&builder);
	buffer_fini(&original);
	return code;
}

static bool replace_upload(struct buffer *request, const struct blob_id *upload)
{
	AUTO_BUFFER changed = BUFFER_INIT(request->limit);
	struct submit_request job;

	if (submit_request_decode(buffer_bytes(request), &job) != OK ||
	    blob_id_equal(&job.spec.exec_options.files.upload, upload))
		return false;
	job.spec.exec_options.files.upload = *upload;
	if (submit_request_encode(&job, &changed) != OK)
		return false;
	buffer_clear(request);
	buffer_must_append(request, buffer_bytes(&changed));
	return true;
}

bool file_options_use_legacy_upload(const struct command_line *line,
				    const struct job_file_uploads *listed, struct client *c,
				    struct buffer *request)
{
	AUTO_UPLOAD_ORIGIN origin = {0};
	char error[sizeof(c->error)];
	struct blob_id upload;

	if (file_options_read_origin(line, listed, &origin) != EXIT_OK || origin.paths.len == 0)
		return false;
	memcpy(error, c->error, sizeof(error));
	const int code = upload_paths_legacy(c, origin.directory, buffer_bytes(&origin.paths),
					     option_is_set(line, "--reread"), &upload);

	memcpy(c->error, error, sizeof(error));
	return code == EXIT_OK && replace_upload(request, &upload);
}

static int add_upload_id(struct buffer *text, const struct blob_id *id)
{
	AUTO_BUFFER original = *text;

	buffer_init(text, original.limit);
	enum err err = stored_upload_set(buffer_bytes(&original), id, text);

	return err == OK
		       ? EXIT_OK
		       : fail(EXIT_USAGE, "the job file is longer than %zu KiB", text->limit >> 10);
}

int file_options_store_uploads(const struct command_line *line, struct client *c,
			       const char *job_file, struct buffer *text)
{
	const struct job_file_options options = {
		.path = job_file, .validate_only = true, .stores_uploads = true};
	char error[JOB_FILE_ERROR_MAX];
	struct blob_id id = {0};
	struct job_file file;
	int code = EXIT_OK;

	if (job_file_parse(buffer_bytes(text), &options, &file, error) != OK)
		return fail(EXIT_USAGE, "%s", error);
	if (file.uploads.len > 0)
		code = send_upload(line, &(struct job_file_uploads){job_file, file.uploads}, c,
				   &id);
	job_file_fini(&file);
	return code == EXIT_OK && id.size > 0 ? add_upload_id(text, &id) : code;
}
