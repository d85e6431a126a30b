/* The file in the data directory which says that the stored blobs are a worker's cache, and may not
 * have reached the disk. It is outside BLOB_DIRECTORY, which may be emptied while the worker runs. */
#pragma once

#define UNSYNCED_MARKER "files.unsynced"
