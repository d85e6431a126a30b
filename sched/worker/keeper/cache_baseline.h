/* Works out what an owner's cache held at a disk's baseline (disk_pressure.h), from an earlier
 * measurement. A cache may have a million files, so it is not measured with every job.
 *
 * The cache can have gained at most what the disk has lost in between. Only growth beyond that can
 * stop a job, but all of it keeps the loss from being put down to other programs.
 *
 * A deletion can hide such a loss. So files that are older than the cache's running jobs never count
 * as growth either. */
#pragma once

#include "sched/worker/keeper/disk_pressure.h"

/* A cache's bytes or inodes on one disk, at its latest measurement. Starts as zero, which is unknown. */
struct cache_baseline {
	bool is_known;
	struct job_size size;
	uint64_t free; /* of the disk */
	/* The disk's `consumed` then. It is negative if that count has started again since. */
	int64_t consumed;
};

/* The measurement began at `level`. */
struct cache_baseline cache_baseline_of(struct job_size size, struct disk_level level);
/* The disk's `consumed` starts again from zero. */
void cache_baseline_end_period(struct cache_baseline *baseline, uint64_t consumed);
/* Whether it is unknown, or the disk has changed by enough to hide a cache that fills the rest. */
bool cache_baseline_is_stale(const struct cache_baseline *baseline, struct disk_level level);
/* The holding with which to start judging a cache that now has `size`, of which `old` is in such
 * files. */
struct job_holding cache_baseline_holding(const struct cache_baseline *baseline,
					  const struct disk_pressure *pressure,
					  struct job_size size, uint64_t old);
