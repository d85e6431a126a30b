/* Decides whether a file's status will show every later change to its content.
 *
 * write() always sets the times. A store through a shared mapping sets them only if it faults, and a
 * page that is already writable does not fault. So the times prove something only if nobody had the
 * file open or mapped for writing when it was read, and the file system sets them at the first store
 * through each later mapping. */
#pragma once

#include <sys/stat.h>

#include "sched/files/archive/upload_index.h"

struct change_detection {
	struct timespec scan_started;
	dev_t device;       /* of the last file, or 0 */
	bool tracks_stores; /* its file system sets the times for stores through a mapping */
};

/* Whether the file's times are set at the first store through each new mapping. */
bool file_system_tracks_stores(int fd);

/* Call this before the first file's status is read. The process then ignores SIGIO. */
void change_detection_init(struct change_detection *d);
/* Call this before reading `fd`, which is open read-only. The answer holds only if the file still
 * has the `listed` version after it was read. */
bool change_detection_covers(struct change_detection *d, int fd, const struct file_version *listed);
