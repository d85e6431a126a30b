/* Applies the file options of a job. */
#include "cli/job/files/file_options.h"

#include <libgen.h>
#include <stdio.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/job/files/upload.h"
#include "cli/job/submit/request.h"
#include "cli/job/submit/standard_input.h"
#include "core/base/bytes_ops.h"
#include "core/os/fd.h"
#include "sched/shared/job/arrays/row_files.h"
#include "sched/shared/job/file/job_file.h"
#include "sched/shared/job/file/stored_upload.h"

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

struct saved_input {
	int fd; /* -1 without --stdin */
	struct blob_id id;
};

static int save_input(const struct command_line *line, struct client *c, struct saved_input *out)
{
	*out = (struct saved_input){.fd = -1};
	if (!option_is_set(line, "--stdin"))
		return EXIT_OK;
	const int code = standard_input_save(line, c, &out->fd, &out->id);

	if (code != EXIT_OK)
		out->fd = -1;
	return code;
}

/* Sends it if `code` is EXIT_OK. */
static int finish_input(struct saved_input *input, struct client *c, int code,
			struct job_files *files)
{
	if (code == EXIT_OK && input->id.size > 0) {
		code = upload_input(c, input->fd, &input->id);
		files->input = input->id;
	}
	fd_close(input->fd);
	return code;
}

int file_options_send_input(const struct command_line *line, const struct job_file_uploads *listed,
			    struct client *c, struct job_files *files)
{
	struct saved_input input;
	int code = save_input(line, c, &input);

	if (code == EXIT_OK)
		code = send_upload(line, listed, c, &files->upload);
	return finish_input(&input, c, code, files);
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
	    option_is_set(line, "--download-optional") || option_is_set(line, "--stdin"))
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

int file_options_add_paths(const struct command_line *line, const struct job_file_uploads *listed,
			   enum rpc_method method, struct buffer *request)
{
	struct job_builder builder;
	struct submit_request job;

	if (method != RPC_SUBMIT)
		return refuse_for_service(line);
	if (submit_request_decode(buffer_bytes(request), &job) != OK)
		return fail(EXIT_USAGE, ERROR_JOB_TOO_LARGE);
	job_builder_init(&builder, &job.spec);
	int code = check_upload(line, listed, &job.spec);

	if (code == EXIT_OK)
		code = add_paths(line, "download", &builder);
	if (code == EXIT_OK)
		code = add_paths(line, "download_optional", &builder);
	if (code == EXIT_OK)
		code = add_paths(line, "input", &builder);
	if (code == EXIT_OK && job_builder_finish(&builder) != OK)
		code = fail(EXIT_USAGE, ERROR_JOB_TOO_LARGE);
	if (code == EXIT_OK)
		code = request_replace(request, &job);
	job_builder_fini(&builder);
	return code;
}

int file_options_read_uploads(const struct command_line *line,
			      const struct job_file_uploads *listed, const struct line_file *inputs,
			      struct row_uploads *out)
{
	AUTO_UPLOAD_ORIGIN origin = {0};
	const int code = file_options_read_origin(line, listed, &origin);

	row_uploads_init(out, &origin, inputs);
	return code;
}

static int send_files(const struct command_line *line, const struct job_file_uploads *listed,
		      struct client *c, struct line_file *inputs, struct job_spec *spec,
		      struct buffer *row_files)
{
	AUTO_ROW_UPLOADS uploads = {0};
	struct saved_input input;
	int code = file_options_read_uploads(line, listed, inputs, &uploads);

	if (code != EXIT_OK)
		return code;
	const bool rereads = option_is_set(line, "--reread");

	code = save_input(line, c, &input);
	if (code == EXIT_OK && uploads.own.len > 0)
		code = row_uploads_send(&uploads, c, rereads, inputs, spec, row_files);
	else if (code == EXIT_OK && uploads.shared.paths.len > 0)
		code = upload_for_submission(c, &uploads.shared, (struct bytes){0}, rereads,
					     &spec->exec_options.files.upload, NULL);
	return finish_input(&input, c, code, &spec->exec_options.files);
}

int file_options_send(const struct command_line *line, const struct job_file_uploads *listed,
		      struct client *c, struct line_file *inputs, struct buffer *request,
		      bool *has_results)
{
	AUTO_BUFFER row_files = BUFFER_INIT(JOB_SIZE_MAX);
	struct row_downloads downloads = {0};
	struct submit_request job;
	int code = EXIT_OK;

	if (submit_request_decode(buffer_bytes(request), &job) != OK)
		return fail(EXIT_USAGE, ERROR_JOB_TOO_LARGE);
	*has_results = job.spec.exec_options.files.download.len > 0;
	if (!row_downloads_attach(&downloads, &job.spec, buffer_bytes(&inputs->text)))
		code = fail(EXIT_USAGE, "%s", downloads.error);
	if (code == EXIT_OK)
		code = send_files(line, listed, c, inputs, &job.spec, &row_files);
	if (code == EXIT_OK) {
		warn_if_results_may_expire(&job.spec);
		code = request_replace(request, &job);
	}
	row_downloads_fini(&downloads);
	return code;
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
