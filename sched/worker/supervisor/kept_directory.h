/* The workdir of a job that has ended, as a packing job finds it. That has only its owner's
 * user, so the file system decides what it can read. Failures are reported. */
#pragma once

#include <limits.h>
#include <stdint.h>
#include <sys/stat.h>

struct kept_directory {
	char path[PATH_MAX];
	struct stat st;
};

/* The room that the current directory takes, for a supervisor whose job has missed a path. Never 0. */
uint64_t kept_directory_measure(void);
/* Change from the packing job's own workdir to the directory that SOURCE_VARIABLE names. */
bool kept_directory_enter(const char *source, struct kept_directory *out);
/* False if its eviction has begun, so that files may have been missed. */
bool kept_directory_remains(const struct kept_directory *directory);
