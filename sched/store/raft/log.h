/* The in-memory Raft log: the entries after `base_index`. A snapshot covers those up to it.
 *
 * A witness applies nothing, so it keeps only the newest batch bodies in memory. Older ones are
 * evicted, and read back from the WAL if a follower needs them. Configuration entries are never
 * evicted.
 *
 * Invariants: indexes are contiguous, entry i is at ring position i - base_index - 1, terms never
 * decrease, and eviction keeps resident_size within resident_max. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"

enum raft_entry_kind {
	ENTRY_NOOP = 1,   /* opens a leader's term and commits the entries before it */
	ENTRY_BATCH = 2,  /* an encrypted batch */
	ENTRY_VOTERS = 3, /* a configuration (voters.h) */
};

struct raft_entry {
	uint64_t index;
	uint64_t term;
	enum raft_entry_kind kind;
	struct bytes body; /* borrowed */
};

struct log_slot {
	uint64_t term;
	uint8_t *bytes; /* NULL if evicted */
	uint32_t len;
	uint32_t file;   /* WAL file number; 0 until written */
	uint32_t offset; /* of its record in that file */
	enum raft_entry_kind kind;
};

struct raft_log {
	uint64_t base_index;
	uint64_t base_term;
	struct log_slot *slots; /* ring buffer; the capacity is a power of two */
	size_t capacity;
	size_t head;
	size_t count;
	size_t size;          /* bytes of all bodies */
	size_t resident_size; /* bytes of the bodies in memory */
	size_t resident_max;  /* 0 disables eviction */
	uint64_t evict_next;  /* all batches before this index are evicted */
};

void log_init(struct raft_log *log);
void log_fini(struct raft_log *log);

uint64_t log_last_index(const struct raft_log *log);
uint64_t log_last_term(const struct raft_log *log);
/* True if base_index < index <= last index. */
bool log_has(const struct raft_log *log, uint64_t index);
/* Also works for base_index. Returns 0 for any other index that is not in the log. */
uint64_t log_term(const struct raft_log *log, uint64_t index);
/* These accessors require log_has. The body is borrowed until the log changes, and is empty if it
 * was evicted. */
struct raft_entry log_entry_at(const struct raft_log *log, uint64_t index);
bool log_is_resident(const struct raft_log *log, uint64_t index);
size_t log_body_len(const struct raft_log *log, uint64_t index); /* even if evicted */
uint32_t log_file(const struct raft_log *log, uint64_t index);
uint32_t log_file_offset(const struct raft_log *log, uint64_t index);

/* Append a copy of `entry`, which must have the next index. */
void log_append(struct raft_log *log, const struct raft_entry *entry, uint32_t file);
void log_set_location(struct raft_log *log, uint64_t index, uint32_t file, uint32_t offset);
/* Put an evicted body back. The next log_evict may evict it again. */
void log_restore_body(struct raft_log *log, uint64_t index, struct bytes body);
/* Evict the oldest batches until resident_size is at most resident_max - headroom. */
void log_evict(struct raft_log *log, size_t headroom);
/* Remove the entries from index `from` on. */
void log_truncate(struct raft_log *log, uint64_t from);
/* Remove the entries up to and including `base`, which must be in the log or be its base. */
void log_compact(struct raft_log *log, uint64_t base);
/* Remove all entries and continue after index `base`. */
void log_reset(struct raft_log *log, uint64_t base, uint64_t term);
