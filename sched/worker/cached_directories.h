/* The workdirs that stay as cache, because their attempts have missed a path.
 *
 * Each is the UNPACKED_DIRECTORY of its attempt, and is evicted whole, apart from the attempt's output
 * and archive. The table has its own file. If that is lost, they go with their attempts.
 *
 * The worker asks about them with its archives (result_checks.h), and removes those that no record
 * names. */
#pragma once

#include "core/machine/disk.h"
#include "core/machine/outbox.h"
#include "sched/shared/proto/attempt.h"

#define CACHED_DIRECTORIES_MAX 256u

struct cached_directory {
	struct attempt attempt;
	uint32_t owner; /* a hash of the name */
	uint64_t bytes;
	uint64_t ended_wall_us;
};

/* Starts as zero. */
struct cached_directories {
	struct cached_directory items[CACHED_DIRECTORIES_MAX]; /* the oldest first */
	uint32_t count;
	uint64_t next_trim_us; /* for workdirs.c */
	bool has_new_record;   /* the director has recorded an attempt's end; for result_checks.c */
	uint64_t bytes;
};

/* Add what the table's file lists. Any content is accepted. */
void cached_directories_decode(struct cached_directories *table, struct bytes file);
void cached_directories_load(struct cached_directories *table, const struct disk_reader *disk);
bool cached_directories_include(const struct cached_directories *table, struct attempt attempt);
/* If the table is full, the owner who has the most entries loses one. */
void cached_directories_add(struct cached_directories *table,
			    const struct cached_directory *directory, struct outbox *outbox);
/* Does nothing if the attempt has none. */
void cached_directories_evict(struct cached_directories *table, struct attempt attempt,
			      struct outbox *outbox);
void cached_directories_expire(struct cached_directories *table, uint64_t cutoff_wall_us,
			       struct outbox *outbox);
/* Evict at least one, and enough to free `bytes`. Each is the oldest of the owner who has the most.
 * Returns false if there is none. */
bool cached_directories_free(struct cached_directories *table, uint64_t bytes,
			     struct outbox *outbox);
