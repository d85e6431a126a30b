/* The blobs on this node's disk, and the quota that they share with files being written. */
#pragma once

#include "core/base/id_map.h"
#include "core/machine/disk.h"
#include "core/machine/outbox.h"
#include "sched/shared/api/file_references.h"
#include "sched/shared/api/files.h"
#include "sched/shared/auth/owner_shares.h"

struct blob {
	struct blob_id id;
	enum blob_need need;      /* by the last scan, or more by the current one */
	enum blob_need next_need; /* by the current scan */
	uint64_t used_us;
	uint64_t kept_serial;        /* the last `disk_serial` at which a running attempt had it */
	uint64_t checked_until_us;   /* its file is assumed to exist */
	uint64_t confirmed_until_us; /* jobs may refer to it */
	uint64_t verified_us;        /* when its content last matched its id; 0 if unknown */
	bool is_replicated;          /* it was confirmed by a scheduler that is not leaving */
	bool is_suspect;             /* it is hashed again before its next use */
	/* A pack whose CRC matches, but not its hashes. Its owner can make one at will, so it is kept
	 * for backups, which a lost file would stop. For jobs and uploads it counts as missing. */
	bool is_wrong;
};

/* Accepts NULL. */
static inline bool blob_is_usable(const struct blob *blob)
{
	return blob && !blob->is_wrong;
}

void blob_mark_needed(struct blob *blob, enum blob_need need);
void blob_mark_verified(struct blob *blob, uint64_t now_us);

struct blob_table {
	struct blob *blobs;
	uint32_t count, capacity;
	struct id_map by_key;
	uint64_t quota;
	uint64_t disk_limit;       /* the most that the disk has room for; UINT64_MAX if unknown */
	uint64_t disk_serial;      /* counts the values of `disk_limit`, from 1 */
	uint64_t bytes;            /* stored and reserved */
	uint64_t protect_since_us; /* blobs used at or after this time are not evicted */
	bool is_cache;             /* nothing is synced; never on a scheduler */
	struct buffer leftovers;   /* NUL-terminated names of unfinished files from before */
	struct owner_shares owner_bytes, owner_counts; /* `bytes` and `count`, by uid */
	uint32_t owners_seen;                          /* 0, 1, or 2 for several; it never falls */
	uint32_t first_owner;
};

#define PARTIAL_PREFIX "partial-"

void blob_table_init(struct blob_table *table, uint64_t quota, const struct disk_reader *disk,
		     uint64_t now_us);
void blob_table_fini(struct blob_table *table);
/* What stands for the blob in an id_map. */
struct id blob_table_key(const struct blob_id *id);
/* The result is valid until the table changes. */
struct blob *blob_table_find(const struct blob_table *table, const struct blob_id *id);
/* Record a file that exists. Does nothing if it is known. */
void blob_table_add(struct blob_table *table, const struct blob_id *id, uint64_t now_us);
/* Forget the blob, if it is known, and delete its file. */
void blob_table_remove(struct blob_table *table, const struct blob_id *id, struct outbox *outbox);
/* Whether `bytes` more fit on the disk, once all that may be evicted is gone. */
bool blob_table_fits_disk(const struct blob_table *table, uint64_t bytes);
/* Record that the owner uses the store, or has tried to. */
void blob_table_note_owner(struct blob_table *table, uint32_t uid);
/* Count `bytes` against the quota, evicting if necessary. The caller releases them again. */
bool blob_table_reserve(struct blob_table *table, uint32_t uid, uint64_t bytes,
			struct outbox *outbox);
/* Count `bytes` although they do not fit. */
void blob_table_exceed(struct blob_table *table, uint32_t uid, uint64_t bytes);
void blob_table_release(struct blob_table *table, uint32_t uid, uint64_t bytes);
/* Whether the owner has at most OWNER_SHARE_PERCENT of the room that the others leave, after
 * evicting if necessary. Always true until a second owner is seen. */
bool blob_table_keep_spare_room(struct blob_table *table, uint32_t uid, uint64_t replaced_size,
				struct outbox *outbox);
/* Evict what exceeds the quota, or half of `disk_limit`. The other half is for the jobs.
 * The input of running attempts stays, because the next element of their array would fetch it again. */
void blob_table_trim(struct blob_table *table, struct outbox *outbox);
/* Delete leftovers, expired blobs, and what exceeds a quota that was lowered. */
void blob_table_collect(struct blob_table *table, uint64_t now_us, struct outbox *outbox);
/* Of the blobs that are recent, being written, or of use to any job. */
uint64_t blob_table_used_bytes(const struct blob_table *table);
