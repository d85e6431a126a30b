/* The write-ahead log on disk: what this node promised, and the entries it holds.
 *
 * Files "store/wal-<number>" of fixed, preallocated size. Head: "witanwal" | version 4 | number 4 | store 16 | voter 16 |
 * first index 8 | crc32c 4. Then records: length 4 | crc32c 4 | type 1 | run 4 | body; length counts type, run and body,
 * and the crc covers length, type, run and body. `run` is the offset in this file at which the record's run began.
 *
 * A run is what one sync makes durable. The next run begins only when the sync before it has ended, and never crosses
 * from one file into the next. So after a power failure only the last run can be torn, in any of its sectors: a bad
 * record followed by a valid one *of a later run* had been synced, and is corruption; else it is the tail, and cut.
 *
 * An entry with an index that was there already makes void what stood from there on. The records of one file never go
 * beneath its first index: a truncation that would begins a new file. Each file begins with the state, so that older
 * files can go once a snapshot holds what is in them. */
#ifndef SCHED_STORE_RAFT_WAL_H
#define SCHED_STORE_RAFT_WAL_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/id.h"
#include "core/base/limits.h"
#include "core/machine/disk.h"
#include "core/machine/outbox.h"
#include "sched/store/raft/generation.h"
#include "sched/store/raft/log.h"

#define WAL_HEADER_LEN        64u
#define WAL_RECORD_HEADER_LEN 13u /* before the body */
#define WAL_VERSION           1u

enum wal_type {
	WAL_STATE = 1, /* generation 8 | term 8 | vote 16 | boot 8 */
	WAL_ENTRY = 2, /* index 8 | term 8 | kind 1 | body */
	WAL_BASE =
		3, /* index 8 | term 8: the log begins anew after it; a snapshot holds the rest */
	WAL_PROPOSAL = 4, /* nodes, 16 each: the birth that was accepted; none: withdrawn */
	WAL_GENERATION =
		24,     /* the one we live in (sched/store/raft/generation.h); the first has none */
	WAL_RIVAL = 25, /* another of the same parent, which was met; empty: retired */
};

/* What survives besides the entries. */
struct wal_state {
	uint64_t generation;
	uint64_t term;
	struct id vote; /* voter id, none: nobody in this term */
	uint64_t boot;  /* starts of this voter */
};

struct wal {
	struct id store;
	struct id voter; /* drawn when the wal was made, kept only here */
	struct wal_state state;
	struct generation generation; /* the one we live in */
	struct generation rival;      /* number 0: none was met */
	struct id proposal[STORE_REPLICAS_MAX];
	uint32_t proposal_count;
	uint32_t first_file;       /* the oldest that may be on the disk; 0: there is no wal */
	uint32_t file;             /* being written */
	uint64_t file_first_index; /* its first index */
	uint64_t end_offset;       /* its length; 0: its head is not yet written */
	bool truncate_due;         /* what stands after `end` was torn and must go first */
	/* The last file was read at start: what it holds may be in the page cache only, and is synced before anything
	 * is written after it, so that the next run is the only one that can be torn. */
	bool resync_due;
	uint32_t torn_file;    /* a file whose first run was torn, and must go first; 0: none */
	struct buffer pending; /* records not yet handed to the disk */
	uint64_t pending_first_index; /* lowest index among them; UINT64_MAX: none */
	uint64_t next_index;          /* index after the last entry put */
	struct buffer inflight; /* the run under way, kept to be repeated when the disk was full */
	uint64_t inflight_offset;
	uint32_t file_max;    /* bytes of one file */
	uint64_t flush_count; /* handed over so far */
};

struct wal_name {
	char s[32];
};
struct wal_name wal_name(uint32_t file);

void wal_init(struct wal *w);
void wal_fini(struct wal *w);
/* True when there is a wal: this node is a voter, or may become one. */
bool wal_exists(const struct wal *w);
/* A new wal; nothing is written before the next flush. */
void wal_create(struct wal *w, struct id store, struct id voter);
/* Forgets a wal whose birth came to nothing; its files go. */
void wal_delete(struct wal *w, struct outbox *outbox);

/* Reads what is there. `log` holds the entries after it, those beneath `base` (a snapshot's index and term) left out.
 * ERR_CORRUPT, ERR_VERSION or ERR_IO with a sentence in `why` that names the file. */
MUST_USE enum err wal_load(struct wal *w, const struct disk_reader *disk, struct raft_log *log,
			   uint64_t base, uint64_t base_term, char error[200]);

/* Records for the next run. */
void wal_append_state(struct wal *w);
void wal_append_entry(struct wal *w, const struct raft_entry *entry);
void wal_append_base(struct wal *w, uint64_t index, uint64_t term);
void wal_append_proposal(struct wal *w);
void wal_append_generation(struct wal *w);
void wal_append_rival(struct wal *w);

bool wal_needs_flush(const struct wal *w);
/* Bytes gathered: beyond WAL_BUFFERED_MAX the caller takes no more. */
size_t wal_pending_size(const struct wal *w);
/* Hands one run to the disk: APPEND and SYNC with `token`; only when the run before has ended. False when something had
 * to be mended first: that alone was handed over with `token`, and the records wait for the next flush. */
bool wal_flush(struct wal *w, uint64_t token, struct outbox *outbox);
/* The same run once more, after the disk was full. */
void wal_retry_flush(struct wal *w, uint64_t token, struct outbox *outbox);
/* The next entry of the run that was handed over last, from `*at` on (first 0): its index, and the place of its record in
 * the file. False: there is no other. */
bool wal_next_flushed_entry(const struct wal *w, size_t *cursor, uint64_t *index,
			    uint32_t *file_offset);
/* Bytes of the record of an entry with a body of `len`. */
size_t wal_entry_len(size_t len);
/* The entry that a record holds, cut out of a file at its place; takes it off `records`. ERR_CORRUPT, ERR_TRUNCATED. */
MUST_USE enum err wal_decode_entry(struct bytes *records, struct raft_entry *out);
/* Drops the files before `file`. */
void wal_delete_before(struct wal *w, uint32_t file, struct outbox *outbox);

/* One record at `at` of a file's bytes; OK, or ERR_TRUNCATED (zeros, or the end), or ERR_CORRUPT. For wal_load and the
 * fuzzer. */
struct wal_record {
	enum wal_type type;
	uint32_t group_offset;
	struct bytes body;
	size_t len; /* on disk */
};
MUST_USE enum err wal_record_decode(struct bytes file, size_t offset, struct wal_record *out);

#endif
