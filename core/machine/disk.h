/* Synchronous read access to the data directory, which a core uses only at startup to load its
 * state. Production reads the file system; the simulator has an in-memory disk. */
#pragma once

#include "core/base/bytes.h"
#include "core/base/err.h"

struct disk_reader {
	void *self;
	/* Append the whole file to `out`. Returns ERR_NOT_FOUND if it does not exist. */
	enum err (*read)(void *self, const char *file, struct buffer *out);
	/* Call `visit` with the base name of each entry, in byte order. A missing directory is
	 * treated as empty. */
	enum err (*list)(void *self, const char *directory,
			 void (*visit)(void *context, const char *name), void *context);
};
