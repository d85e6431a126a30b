/* What `run`, `submit` and `calendar put` are given: a job file, or a service kept in the cluster; of the last a command, too. */
#ifndef CLI_JOB_SOURCE_H
#define CLI_JOB_SOURCE_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/limits.h"

#define SOURCE_PARAMETERS_MAX 64u

struct job_source {
	const char *file;     /* a path, or - for standard input; NULL: none */
	const char *service;  /* its name; NULL: none */
	char *const *command; /* for source_read_text(); NULL: none */
	int command_len;      /* of the command */
	const char *parameters[SOURCE_PARAMETERS_MAX]; /* name=value */
	uint32_t parameter_count;
	uint64_t not_before_us;    /* 0: as the file says */
	struct bytes dependencies; /* the same; empty */
};

/* `service:NAME`, `FILE.job` or `-` becomes the service or file; false: it is another word. */
bool source_from_argument(struct job_source *source, const char *word);
/* What the cluster is to keep into `out`, checked: the file's text, or one that runs the command. 0, or the exit code after the
 * sentence. */
int source_read_text(const struct job_source *source, struct buffer *out);
/* The file as the arguments of SUBMIT into `out`; 0, or the exit code after the sentence. `key`: "" for the file's own, or
 * else for a fresh one, which then stands there. */
int source_encode_submit(const struct job_source *source, char key[JOB_KEY_MAX + 1],
			 struct buffer *out);
/* The service as the arguments of SERVICE_SUBMIT. */
int source_encode_service_submit(const struct job_source *source, const char *key,
				 struct buffer *out);
/* Says whether the file is good. */
int source_check(const struct job_source *source);

#endif
