/* The disk as a core may see it, at start only: what earlier APPENDs and PUTs left. Synchronous; production reads the
 * file system, the simulator its own shelf. */
#ifndef CORE_MACHINE_DISK_H
#define CORE_MACHINE_DISK_H

#include "core/base/bytes.h"
#include "core/base/err.h"

struct disk_reader {
	void *self;
	/* The whole file appended to `out`; ERR_NOT_FOUND when there is none. */
	enum err (*read)(void *self, const char *file, struct buffer *out);
	/* Calls `each` for every entry's name (no path) of a directory, in byte order; a missing one has none. */
	enum err (*list)(void *self, const char *directory,
			 void (*visit)(void *context, const char *name), void *context);
};

#endif
