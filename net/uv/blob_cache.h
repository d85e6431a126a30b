/* Deletes what a node has cached as a worker, before it stores blobs as a scheduler. Those files were
 * not synced (sched/files/transfer/cache.c), and must not be taken for durable copies. */
#pragma once

/* Does nothing without UNSYNCED_MARKER, which is removed last. Sets errno on failure. */
bool blob_cache_discard(const char *data_dir);
