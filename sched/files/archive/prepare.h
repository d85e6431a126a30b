/* The client's side of an upload: checks the files, and has the CLI store those that have changed, or
 * an archive (sched/shared/proto/files/prepare_protocol.h). The socket is standard input. Errors are printed. */
#pragma once

#include <stdint.h>

#include "sched/shared/proto/files/prepare_protocol.h"

struct prepare_options {
	uint64_t size_max;
	bool is_retry; /* leave out the warnings of the first try */
	bool rereads;  /* read even the files that the cache shows as unchanged */
};

/* `paths` is NULL-terminated. */
bool prepare_upload(char *const *paths, const struct prepare_options *options);
/* The same for PREPARE_ROWS_FORMAT. `shared` may be empty. */
bool prepare_rows(char *const *shared, const struct prepare_options *options);
