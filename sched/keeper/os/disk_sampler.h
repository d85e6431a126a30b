/* Reads the free space of the jobs' disks, more often as it runs out. A thread does that, because a
 * file system can hang. It rests while no job runs, unless there is a launcher_dir to report on. */
#pragma once

#include "sched/keeper/disk_pressure.h"

enum job_disk { DISK_OF_DATA, DISK_OF_LAUNCHER, JOB_DISK_COUNT };

struct disk_sample {
	/* The launcher's are zero unless it has a disk of its own. */
	struct disk_level levels[JOB_DISK_COUNT][DISK_RESOURCE_COUNT];
	/* When each last had room: wall clock in seconds, and CLOCK_BOOTTIME. 0 if not since the thread
	 * last rested. */
	struct last_room {
		uint64_t wall_s, boot_us; /* `wall_s` is the second before */
		uint64_t free_in_last_second;
		uint64_t free; /* the most since `wall_s` began */
	} room[JOB_DISK_COUNT][DISK_RESOURCE_COUNT];
	bool launcher_shares_disk, launcher_is_read_only;
};

struct disk_sampler;

struct disk_sampler *disk_sampler_open(const char *data_dir);
void disk_sampler_close(struct disk_sampler *sampler);
/* Readable when a sample is worth taking: if a disk is low or has just been, and now and then for the
 * launcher's. */
int disk_sampler_fd(const struct disk_sampler *sampler);
struct disk_sample disk_sampler_take(struct disk_sampler *sampler);
/* Read the levels without the thread, which can hang. For a forked child, so it takes no lock. */
void disk_sampler_read_levels(const struct disk_sampler *sampler,
			      struct disk_level levels[JOB_DISK_COUNT][DISK_RESOURCE_COUNT]);

void disk_sampler_set_busy(struct disk_sampler *sampler, bool has_jobs);
/* "" for none. */
void disk_sampler_set_launcher_dir(struct disk_sampler *sampler, const char *path);
