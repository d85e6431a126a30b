/* The source of a job definition: a job file, a service stored in the cluster, or a command for
 * `calendar put`. Functions that return an exit code print their errors. */
#pragma once

#include <stdint.h>

#include "cli/job/submit/submission.h"
#include "core/base/bytes.h"
#include "core/base/limits.h"

#define SOURCE_PARAMETERS_MAX 64u

struct job_source {
	const char *file;     /* a path, "-" for stdin, or NULL */
	const char *service;  /* a service name, or NULL */
	char *const *command; /* only for source_read_text(); may be NULL */
	int command_len;
	const char *parameters[SOURCE_PARAMETERS_MAX]; /* NAME=VALUE */
	uint32_t parameter_count;
	uint64_t not_before_us;    /* overrides the job file unless 0 */
	struct bytes dependencies; /* encoded; overrides the job file unless empty */
};

/* Recognize `service:NAME`, `FILE.job` or `-`. Returns false for anything else. */
bool source_from_argument(struct job_source *source, const char *word);
/* Produce the validated job file text for the cluster to store: the file's contents, or a generated
 * file that runs the command. */
int source_read_text(const struct job_source *source, struct buffer *out);
/* Encode the job file as an RPC_SUBMIT request. If `key` is empty, it receives the file's
 * idempotency key or else a generated one. */
int source_encode_submit(const struct job_source *source, char key[JOB_KEY_MAX + 1],
			 struct submission *out);
/* Encode an RPC_SERVICE_SUBMIT request. */
int source_encode_service_submit(const struct job_source *source, const char *key,
				 struct buffer *out);
/* Validate the job file and print a summary. */
int source_check(const struct job_source *source);
