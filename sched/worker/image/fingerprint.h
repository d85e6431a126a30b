/* Notices changes to the files of a cache entry, without reading them. Whatever writes, removes or adds
 * a file through the kernel sets a ctime, which no program can set back. */
#pragma once

/* Record the present state of the entry's IMAGE_ROOT. Sets errno on failure. */
bool fingerprint_store(int entry_fd);
/* False also for an entry without a record. */
bool fingerprint_matches(int entry_fd);
