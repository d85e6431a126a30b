/* File operations of witan-image. Failures set errno. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/os/directory.h"
#include "sched/shared/proto/exec/job_image.h"

struct fd_path {
	char s[320];
};

/* A path to the descriptor, and then to `name` in it unless that is "". */
struct fd_path fd_path(int fd, const char *name);
/* Replace whatever has that name by a file. */
bool file_replace_at(int directory, const char *name, struct bytes content);
/* Hash the rest of the file. */
bool file_digest(int fd, char digest[IMAGE_DIGEST_LEN + 1]);
/* The bytes of disk that a directory's contents take. */
uint64_t tree_size(int directory);
