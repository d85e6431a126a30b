/* The parser for job files:
 *
 *     [job]
 *     name = deploy
 *     on = zone=eu
 *     timeout = 10m
 *
 *     [parameter version]
 *     help = version to deploy
 *
 *     [step build]
 *     run = make -C src VERSION=${version}
 *
 *     [step deploy]
 *     run = ./deploy "${version}"
 *     retries = 3
 *
 * A job with a single command can put `run` under [job]. conf/examples/jobs/every-word.job shows
 * every key. Unknown, duplicate and invalid keys are reported with file and line. A job file can
 * also be stored in the cluster as a service. */
#pragma once

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "sched/shared/job/file/parameter.h"
#include "sched/shared/job/spec/builder.h"
#include "sched/shared/job/spec/submit_request.h"

#define JOB_FILE_ERROR_MAX 512u
/* Bytes of warnings per file; further ones are dropped. */
#define JOB_FILE_WARNINGS_MAX 8192u

/* A parsed job file. It borrows from the text and the settings, and owns everything else. */
struct job_file {
	struct submit_request submit;
	struct parameters parameters; /* with their values bound */
	struct job_builder builder;   /* the spec borrows from it */
	/* NUL-terminated NAME=FILE strings. The submitting client reads the files. */
	struct buffer secrets;
	uint32_t secret_count;
	struct buffer uploads; /* NUL-terminated paths, which that client packs */
	char each_line[4096];  /* a path that the submitting client reads, or "" */
	char each_row[4096];   /* likewise */
	struct buffer each;    /* NUL-terminated NAME=A,B,... lists */
	/* Lines of the form `FILE:LINE: message`, for values that do no harm, but may surprise. */
	struct buffer warnings;
	/* Such a message for the first value that does not mean what was probably intended, or "". Clients
	 * refuse the file. The director does not, so that stored services go on working. */
	char mistake[JOB_FILE_ERROR_MAX];
};

struct job_file_options {
	const char *path;      /* only used in error messages */
	struct bytes settings; /* encoded array of `name=value`; may be empty */
	const char *env;       /* an extra `NAME=value`, or NULL */
	bool validate_only;    /* use placeholders for unset required parameters */
	bool has_lines;        /* the caller will add them, even if the file has no each_line */
	bool stores_uploads;   /* the caller will add `upload_id` before it stores the text */
	/* The caller can read local files, such as secrets. Otherwise the cluster stores this file,
	 * so it has lower limits (job_attribute.stored_max). */
	bool allow_secrets;
};

/* On success, release `out` with job_file_fini. On failure `out` is empty and `error` holds the
 * message. */
MUST_USE enum err job_file_parse(struct bytes text, const struct job_file_options *options,
				 struct job_file *out, char error[JOB_FILE_ERROR_MAX]);
void job_file_fini(struct job_file *file);
