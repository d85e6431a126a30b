/* The sync mark, "store/synced": how far the WAL is known to be durable. A log that ends before its
 * mark has lost synced data; one that breaks off after it has a torn tail.
 *
 *      "witansyn" | store 16 | voter 16 | generation id 16 | generation 8 | file 4 | offset 4 |
 *      last index 8 | wall time 8 | only member 4 | crc32c 4
 *
 * The mark is overwritten after each sync of the WAL, and is never synced itself. A power failure
 * can therefore leave it old, invalid or missing, but never ahead of the log. */
#pragma once

#include <stdint.h>

#include "core/base/id.h"
#include "core/machine/disk.h"
#include "core/machine/outbox.h"

#define WAL_MARK_FILE "store/synced"
#define WAL_MARK_LEN  96u

struct wal_mark {
	struct id store;
	struct id voter;
	uint32_t file; /* 0 if there is no valid mark */
	uint32_t offset;

	/* What a damaged log may no longer show. */
	struct id generation_id;
	uint64_t generation;
	uint64_t last_index;
	uint64_t wall_us;
	bool is_only_member; /* the configuration has no other replica */
};

void wal_mark_write(const struct wal_mark *mark, struct outbox *outbox);
/* Returns a zeroed mark if the file is missing, unreadable or invalid. */
struct wal_mark wal_mark_read(const struct disk_reader *disk);
