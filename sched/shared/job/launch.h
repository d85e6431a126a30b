/* What the director adds to a job's environment and options when it starts an attempt. */
#pragma once

#include "sched/shared/job/job.h"

/* The command of a packing job's steps. No such program exists. Its argument is the value for
 * SOURCE_VARIABLE. */
#define PACK_COMMAND       "witan-pack-directory"
#define PACKING_SOURCE_MAX 128u

/* Whether the director has submitted it for `job fetch` (sched/director/rpc/job_pack.c). An admin could
 * imitate that, but nobody else. */
bool launch_is_packing_job(const struct job_spec *spec);
/* The argument of PACK_COMMAND, borrowed from the encoded `command`. Empty for any other command,
 * or if it is too long to name a directory. */
struct bytes launch_packing_source(struct bytes command);

struct output_path {
	char s[OUTPUT_PATH_MAX];
};

struct launch_variables {
	char *entries[LAUNCH_VARIABLES_MAX]; /* owned; NAME=value */
	uint32_t count;
};

void launch_add(struct launch_variables *variables, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

/* The job's environment with `added`, which replace its own, and are freed. The result borrows
 * from the job, or from `scratch`, which it clears. */
struct bytes launch_environment(const struct job *job, struct launch_variables *added,
				struct buffer *scratch);
/* `env`, followed by the variables of `inherited` that it lacks. The result may borrow from `scratch`,
 * which must not hold `env`. */
struct bytes launch_inherit(struct bytes env, struct bytes inherited, struct buffer *scratch);

/* The result borrows from `job` and `paths`. */
struct supervision launch_supervision(const struct job *job, uint32_t number,
				      struct output_path paths[2]);
/* Returns NULL, or why the spec's output files or warning are invalid. */
const char *launch_check_spec(const struct job_spec *spec);
