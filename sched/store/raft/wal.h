/* The write-ahead log: Raft's persistent state and entries, in preallocated files named
 * "store/wal-<number>". Integers are little-endian and sizes are in bytes:
 *
 *      header  "witanwal" | version 4 | number 4 | store 16 | voter 16 | first index 8 |
 *              end of the previous file 4 (0 if unknown) | crc32c 4
 *      record  length 4 | crc32c 4 | type 1 | group offset 4 | body
 *
 * The length counts type, group offset and body. The CRC covers those and the length.
 *
 * A group is the records that one sync makes durable; each record has the file offset at which its
 * group starts. A group is written only after the previous one is synced, and never spans files. A
 * power failure can therefore tear only the last group, though in any of its sectors. A bad record
 * followed by a valid record of a later group is damage. So is a file that ends before the sync
 * mark (wal_mark.h), or before the end that the next file's header names. Any other bad record is
 * the torn tail, which is truncated.
 *
 * An entry with an existing index replaces that entry and all after it. A file has no entry below
 * its first index; a truncation that goes further back starts a new file. Each file begins with the
 * current state, so older files can be deleted once a snapshot covers their entries. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/id.h"
#include "core/base/limits.h"
#include "core/machine/disk.h"
#include "core/machine/outbox.h"
#include "sched/store/raft/generation.h"
#include "sched/store/raft/limits.h"
#include "sched/store/raft/log.h"
#include "sched/store/raft/wal_mark.h"

#define WAL_HEADER_LEN        64u
#define WAL_RECORD_HEADER_LEN 13u
#define WAL_VERSION           1u

enum wal_type {
	WAL_STATE = 1, /* generation 8 | term 8 | vote 16 | boot 8 */
	WAL_ENTRY = 2, /* index 8 | term 8 | kind 1 | body */
	/* index 8 | term 8. The log restarts after this snapshot position. */
	WAL_BASE = 3,
	/* The accepted bootstrap proposal: node ids, 16 bytes each. Empty if withdrawn. */
	WAL_PROPOSAL = 4,
	/* The current generation record (generation.h). Not written for generation 1. */
	WAL_GENERATION = 24,
	WAL_RIVAL = 25, /* the record of a rival generation; empty once retired */
};

/* Raft's persistent state, apart from the log. */
struct wal_state {
	uint64_t generation;
	uint64_t term;
	struct id vote; /* voter id; none if we have not voted in this term */
	uint64_t boot;  /* incremented at every start */
};

struct wal {
	struct id store;
	struct id voter; /* our voter id, which lasts as long as this WAL */
	struct wal_state state;
	struct generation generation;
	struct generation rival; /* number 0 if none is known */
	struct id proposal[PROPOSAL_NODES_MAX];
	uint32_t proposal_count;
	uint32_t first_file; /* oldest file that may exist; 0 if there is no WAL */
	uint32_t file;       /* the file being written */
	uint64_t file_first_index;
	uint64_t end_offset; /* 0 until its header is written */
	bool truncate_due;   /* a torn tail after end_offset has to be removed first */
	/* The file loaded at boot may be in the page cache only. It is synced before the next
	 * write, so that only the newest group can be torn. */
	bool resync_due;
	uint32_t torn_file;    /* a file with a torn first group, to delete first; 0 if none */
	struct buffer pending; /* records for the next group */
	uint64_t pending_first_index; /* lowest index among them; UINT64_MAX if none */
	uint64_t next_index;          /* follows the last entry appended */
	struct buffer inflight;       /* the last group flushed, kept for wal_retry_flush */
	uint64_t inflight_offset;
	uint32_t file_max; /* file size in bytes */
	uint64_t flush_count;

	/* As found by wal_load. */
	struct wal_mark mark;
	bool needs_snapshot;      /* the log starts after the snapshot that it was loaded with */
	uint64_t last_read_index; /* of the last intact entry, even if it follows a gap */
};

struct wal_name {
	char s[32];
};
struct wal_name wal_name(uint32_t file);

void wal_init(struct wal *w);
void wal_fini(struct wal *w);
/* True after wal_create, or after wal_load found a WAL. */
bool wal_exists(const struct wal *w);
/* Start a new WAL. Nothing is written until the next flush. */
void wal_create(struct wal *w, struct id store, struct id voter);
/* Delete all files and return to the state after wal_init. */
void wal_delete(struct wal *w, struct outbox *outbox);

/* Replay the WAL into `w` and `log`, skipping the entries that the snapshot at `base` and
 * `base_term` covers. A missing WAL is not an error. On failure (such as ERR_CORRUPT, ERR_VERSION
 * or ERR_IO), `error` has a message that names the file. After ERR_CORRUPT, `log` holds the valid
 * prefix, and `w` must not be written to. */
MUST_USE enum err wal_load(struct wal *w, const struct disk_reader *disk, struct raft_log *log,
			   uint64_t base, uint64_t base_term, char error[200]);

/* Queue a record for the next flush. */
void wal_append_state(struct wal *w);
void wal_append_entry(struct wal *w, const struct raft_entry *entry);
void wal_append_base(struct wal *w, uint64_t index, uint64_t term);
void wal_append_proposal(struct wal *w);
void wal_append_generation(struct wal *w);
void wal_append_rival(struct wal *w);

bool wal_needs_flush(const struct wal *w);
/* Bytes queued. The caller stops accepting entries above WAL_BUFFERED_MAX. */
size_t wal_pending_size(const struct wal *w);
/* Write and sync the queued records as one group, completing with `token`. The previous flush must
 * have completed. Returns false if it issued a crash recovery step under `token` instead; the
 * records then stay queued. */
bool wal_flush(struct wal *w, uint64_t token, struct outbox *outbox);
/* Repeat the last flush after ERR_NO_SPACE. */
void wal_retry_flush(struct wal *w, uint64_t token, struct outbox *outbox);
/* Iterate over the entries of the last flushed group. Start with `*cursor` at 0. Returns false at
 * the end. */
bool wal_next_flushed_entry(const struct wal *w, size_t *cursor, uint64_t *index,
			    uint32_t *file_offset);
/* Size on disk of an entry whose body has `len` bytes. */
size_t wal_entry_len(size_t len);
/* Consume one entry record from the front of `records`. The body is borrowed. Fails with
 * ERR_CORRUPT or ERR_TRUNCATED. */
MUST_USE enum err wal_decode_entry(struct bytes *records, struct raft_entry *out);
void wal_delete_before(struct wal *w, uint32_t file, struct outbox *outbox);

/* wal_record_decode reads the record at `offset` of a whole file. It returns ERR_TRUNCATED at
 * unwritten space or the end, and ERR_CORRUPT for a bad record. Exported for the fuzzer. */
struct wal_record {
	enum wal_type type;
	uint32_t group_offset;
	struct bytes body;
	size_t len; /* on disk */
};
MUST_USE enum err wal_record_decode(struct bytes file, size_t offset, struct wal_record *out);
