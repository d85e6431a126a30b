/* The settings for the resource limits of a job's processes. */
#pragma once

#include "core/config/config.h"

#define JOB_RLIMIT_UNLIMITED UINT64_MAX
#define JOB_OPEN_FILES_MAX   1048576u /* the kernel's default for fs.nr_open */

enum job_rlimit { JOB_RLIMIT_NOFILE, JOB_RLIMIT_MEMLOCK, JOB_RLIMIT_STACK, JOB_RLIMIT_COUNT };

struct job_rlimits {
	uint64_t values[JOB_RLIMIT_COUNT]; /* 0: not set */
};

const struct setting *job_rlimit_setting(enum job_rlimit limit);
/* Returns NULL, or what the setting must be. */
const char *job_rlimit_parse(const struct config *c, enum job_rlimit limit, uint64_t *out);
/* A setting that config_check() refuses counts as not set. */
struct job_rlimits job_rlimits_of(const struct config *c);
