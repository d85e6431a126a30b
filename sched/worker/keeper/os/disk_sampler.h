/* Reads the free space of the jobs' disks, more often as it runs out. A thread does that, because a
 * file system can hang. It rests while no job runs, unless there is a launcher_dir to report on. */
#pragma once

#include "sched/worker/keeper/disk_pressure.h"

enum job_disk { DISK_OF_DATA, DISK_OF_LAUNCHER, JOB_DISK_COUNT };

#define FOR_EACH_RESOURCE(disk, resource)                                                          \
	for (uint32_t disk = 0; disk < JOB_DISK_COUNT; disk++)                                     \
		for (uint32_t resource = 0; resource < DISK_RESOURCE_COUNT; resource++)

struct disk_sample {
	/* The launcher's are zero unless it has a disk of its own. */
	struct disk_level levels[JOB_DISK_COUNT][DISK_RESOURCE_COUNT];
	/* Counts the rests. What was lost during one is not in `consumed`, which starts again after it. */
	uint64_t period;
	bool launcher_shares_disk, launcher_is_read_only;
};

struct disk_sampler;

struct disk_sampler *disk_sampler_open(const char *data_dir);
void disk_sampler_close(struct disk_sampler *sampler);
/* Readable when the sample has changed. */
int disk_sampler_fd(const struct disk_sampler *sampler);
struct disk_sample disk_sampler_take(struct disk_sampler *sampler);
/* Bring a sample up to date without the thread, which can hang. For a forked child, so it takes no lock. */
void disk_sampler_refresh(const struct disk_sampler *sampler, struct disk_sample *sample);

/* Call before the first job starts. After a rest, this waits for a sample: what a job took before that
 * would be growth without a loss, and so could not explain a shortage. */
void disk_sampler_set_busy(struct disk_sampler *sampler, bool has_jobs);
/* "" for none. */
void disk_sampler_set_launcher_dir(struct disk_sampler *sampler, const char *path);
