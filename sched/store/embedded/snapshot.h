/* The snapshot file "store/snapshot-<index>": the whole state at one log index.
 *
 * Records are like the WAL's, without the group offset: length 4 | crc32c 4 | type 1 | body.
 *
 *      HEADER   version 4 | store 16 | generation 8 | index 8 | term 8 | voters index 8 | voters
 *      CHUNK*   encrypted rows of: key length 4 | value length 4 | key | value
 *      END      chunk count 4 | in a cluster with a CA, a tag over the other records 32
 *
 * A file without END is incomplete and is ignored. A snapshot is written in chunks from a frozen
 * copy of the map, is sent to followers verbatim, and can be parsed in slices of any size. A
 * witness verifies the checksums without decrypting. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/machine/disk.h"
#include "core/machine/outbox.h"
#include "sched/shared/state/kv.h"
#include "sched/store/encryption.h"
#include "sched/store/raft/voters.h"

/* Snapshot files considered at boot. */
#define SNAPSHOT_FILES_MAX 16u

struct snapshot_header {
	struct id store;
	struct epoch epoch; /* of its last entry; `term` is the full Raft term */
	uint64_t index;
	uint64_t voters_index;
	struct voters voters;
};

struct snapshot_name {
	char s[48];
};
struct snapshot_name snapshot_name(uint64_t index);

/* ---- writing ---- */

struct snapshot_writer {
	struct snapshot_header header;
	struct kv *frozen;      /* the rows left to write; NULL when idle */
	const uint8_t *tag_key; /* set after init to end the file with a tag; borrowed */
	struct store_tag tag;
	uint64_t offset;
	uint32_t chunk_count;
	/* Set when a sync is requested, and cleared by the caller. Limits the unsynced data on the
	 * disk that the WAL also uses. */
	bool awaiting_sync;
	bool complete;
};

void snapshot_writer_init(struct snapshot_writer *w, const struct snapshot_header *header,
			  const struct kv *kv);
/* Write the next chunk. Every few chunks, and after the last, this requests a sync with `token` and
 * must not be called again until that completes. */
void snapshot_write_chunk(struct snapshot_writer *w, const uint8_t key[32], uint64_t token,
			  struct outbox *outbox);
void snapshot_writer_fini(struct snapshot_writer *w); /* also safe when idle */

/* ---- reading ---- */

struct snapshot_reader {
	const struct keyring *keyring; /* NULL on a witness, which only verifies */
	struct kv *kv;                 /* the state read so far; NULL on a witness */
	struct buffer partial;         /* an incomplete record */
	struct snapshot_header header;
	uint32_t chunk_count;
	const uint8_t *tag_key; /* set after init to require a valid tag; borrowed */
	struct store_tag tag;
	bool stale_key; /* a chunk has another store key than the current one */
	bool has_header;
	bool complete;
};

void snapshot_reader_init(struct snapshot_reader *r, const struct keyring *keyring);
void snapshot_reader_fini(struct snapshot_reader *r);
/* Parse the next bytes of the file. After an error, the reader can only be finalized. */
MUST_USE enum err snapshot_read(struct snapshot_reader *r, struct bytes data);

/* ---- loading at boot ---- */

struct snapshot_loaded {
	struct snapshot_header header; /* index 0 if there is no snapshot */
	struct kv *kv;                 /* owned by the caller; NULL without a snapshot or a key */
	uint64_t size;
	bool stale_key;
	uint64_t stale[SNAPSHOT_FILES_MAX]; /* indexes of the files to delete */
	uint32_t stale_count;
	/* The newest file that was skipped, or 0. It may only be unfinished. */
	uint64_t skipped_index;
	enum err skipped_err; /* ERR_CORRUPT if its content is invalid */
};
/* Load the newest intact snapshot, if any. Fails, with a message in `error`, if the directory
 * cannot be listed or the key is wrong. */
MUST_USE enum err snapshot_load_latest(const struct disk_reader *disk,
				       const struct keyring *keyring,
				       struct snapshot_loaded *loaded, char error[200]);
