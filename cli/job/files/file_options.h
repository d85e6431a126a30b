/* --upload, --download and --stdin, and the `upload` key of job files: sends the content, and adds
 * the references to the job. Functions print their errors and return the exit code. */
#pragma once

#include "cli/base/options.h"
#include "cli/client/local.h"
#include "cli/job/files/row_uploads.h"
#include "sched/shared/job/spec/spec.h"

#define UPLOAD_OPTION                                                                              \
	{                                                                                          \
		.name = "--upload", .value = "PATH",                                               \
		.help = "Copy a local file or directory into the job's directory, except what "    \
			".witanignore lists. It may have a column's {NAME}",                       \
		.max_count = UNLIMITED, .kind = VALUE_FILE                                         \
	}
#define REREAD_OPTION                                                                              \
	{                                                                                          \
		.name = "--reread",                                                                \
		.help = "Read all the files to upload, even those whose size and times are "       \
			"unchanged"                                                                \
	}
#define DOWNLOAD_OPTION                                                                            \
	{                                                                                          \
		.name = "--download", .value = "PATH",                                             \
		.help = "Keep this path or quoted wildcard as a result, which `run` and `job "     \
			"fetch` copy to the current directory. It may have a column's {NAME}",     \
		.max_count = UNLIMITED                                                             \
	}
#define DOWNLOAD_OPTIONAL_OPTION                                                                   \
	{                                                                                          \
		.name = "--download-optional", .value = "PATH",                                    \
		.help = "The same, but the job succeeds even if it leaves no such file",           \
		.max_count = UNLIMITED                                                             \
	}
#define INPUT_OPTION                                                                               \
	{                                                                                          \
		.name = "--input", .alias = "--results-of", .value = "ID[:PATH]",                  \
		.help = "Start after that job or array has succeeded, with its result files in "   \
			"inputs/1, "                                                               \
			"or inputs/1/INDEX; the next --input goes to inputs/2",                    \
		.max_count = UNLIMITED, .kind = VALUE_JOB                                          \
	}
#define STDIN_OPTION                                                                               \
	{                                                                                          \
		.name = "--stdin",                                                                 \
		.help = "Read standard input to its end, and pass it to the job"                   \
	}

/* The `upload` keys of a job file. */
struct job_file_uploads {
	const char *job_file; /* the paths are relative to it */
	struct buffer paths;  /* NUL-terminated strings */
};

/* What a job file or else --upload names; the paths may be empty. Here and below, `listed` may be
 * NULL. Call upload_origin_fini() in either case. */
int file_options_read_origin(const struct command_line *line, const struct job_file_uploads *listed,
			     struct upload_origin *out);
/* Remember that for a job that has been submitted. */
void file_options_save_origin(const struct command_line *line,
			      const struct job_file_uploads *listed, struct id job);
/* Apply --upload and --stdin. */
int file_options_send_input(const struct command_line *line, const struct job_file_uploads *listed,
			    struct client *c, struct job_files *files);
/* Add the paths of --download and --input to an encoded request. */
int file_options_add_paths(const struct command_line *line, const struct job_file_uploads *listed,
			   enum rpc_method method, struct buffer *request);
/* Call row_uploads_fini() in either case. */
int file_options_read_uploads(const struct command_line *line,
			      const struct job_file_uploads *listed, const struct line_file *inputs,
			      struct row_uploads *out);
/* Then, for RPC_SUBMIT: apply the other options and the rows' files, and tell whether the job has result
 * files. */
int file_options_send(const struct command_line *line, const struct job_file_uploads *listed,
		      struct client *c, struct line_file *inputs, struct buffer *request,
		      bool *has_results);
/* For a service or calendar entry: send the files that the valid `text` lists, and add its
 * `upload_id`. */
int file_options_store_uploads(const struct command_line *line, struct client *c,
			       const char *job_file, struct buffer *text);
