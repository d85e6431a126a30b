/* A job as a person writes it down, in a file:
 *
 *     [job]
 *     name = deploy
 *     on = zone=eu
 *     timeout = 10m
 *
 *     [parameter version]
 *     help = what is deployed
 *
 *     [step build]
 *     run = make -C src VERSION=${version}
 *
 *     [step deploy]
 *     run = ./deploy "${version}"
 *     retries = 3
 *
 * A job of one command needs no step: `run` stands under [job] then. conf/examples/jobs shows each name once. What is not
 * known, or given twice, or impossible, is refused with its file and line. A file with parameters can be kept in the
 * cluster as a service. */
#ifndef SCHED_JOB_FILE_H
#define SCHED_JOB_FILE_H

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "sched/job/parameter.h"
#include "sched/job/submit_request.h"

#define JOB_FILE_ERROR_MAX 512u

/* Owns what `submit` borrows, but for what that borrows of the text and the settings. */
struct job_file {
	struct submit_request submit;
	struct parameters parameters; /* as declared, and set */
	struct buffer command, steps, env, constraints, dependencies;
	struct buffer
		secrets; /* NAME=FILE, each with its NUL: who hands the job in reads the files */
	uint32_t secret_count;
};

/* How it is read. */
struct job_file_options {
	const char *path;      /* begins each sentence */
	struct bytes settings; /* msgpack array of `name=value`, or nothing */
	const char *env;       /* NULL, or one more `NAME=value` */
	bool validate_only;    /* whatever must be set is taken as if it were */
	bool allow_secrets;    /* by a person, who can read the files that its secrets stand in */
};

/* On an error `out` holds nothing, and `why` the sentence; else the caller ends it with job_file_fini. */
MUST_USE enum err job_file_parse(struct bytes text, const struct job_file_options *options,
				 struct job_file *out, char error[JOB_FILE_ERROR_MAX]);
void job_file_fini(struct job_file *file);

/* Moved; include these directly. */
#include "sched/job/codec.h"

#endif
