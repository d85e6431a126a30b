/* Decides when the running jobs' directories are measured, and which job has filled a disk.
 *
 * A disk has two resources, bytes and inodes, and each is judged alone. Once one is low, the jobs are
 * measured, and again whenever a quarter of the rest has gone. Once it is critical, the job that has
 * grown the most since the first measurement is stopped, if the jobs together have taken at least half
 * of what was lost since then. So a job that only holds much is safe, and so are all jobs when
 * something else fills the disk.
 *
 * A disk can fill too fast for the first measurement. A later one replaces it if that finds the disk
 * steady, with room left. If the disk becomes critical instead, and measured growth does not explain
 * that, the files' times stand in for a measurement from when the disk last had room. They can accuse
 * the wrong job, but only one that was writing to large files as the disk filled. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

enum disk_resource { RESOURCE_BYTES, RESOURCE_INODES, DISK_RESOURCE_COUNT };

struct disk_level {
	uint64_t total; /* 0: it is not limited */
	uint64_t free;
};

uint64_t disk_level_low(enum disk_resource resource, uint64_t total);
uint64_t disk_level_critical(enum disk_resource resource, uint64_t total);

/* Starts as zero, except for `resource`. */
struct disk_pressure {
	enum disk_resource resource;
	struct disk_level level;
	bool is_low;
	bool is_measured,
		is_measured_again; /* whether measurements have begun since it became low */
	bool has_baseline;         /* one has ended */
	bool was_critical;         /* as the latest began */
	uint64_t reference_free;   /* from which the loss is counted */
	uint64_t measured_free;
	uint64_t free_at_first_end, free_at_last_end; /* of the measurements */
	bool awaits_next_measurement;                 /* it is due at once */
	bool has_estimates;                           /* that are neither used nor dropped yet */
	uint64_t estimated_from_free;                 /* the reference for them */
	uint32_t suspect_count;                       /* of jobs that have an ESTIMATE_CHANGED */
};

/* What a job may have added before a late first measurement. The more reliable comes first. */
enum growth_estimate { ESTIMATE_CREATED, ESTIMATE_CHANGED, GROWTH_ESTIMATE_COUNT };

/* What one job holds of one resource. Starts as zero. */
struct job_holding {
	bool has_baseline;
	bool forgets_growth; /* the next measurement becomes the baseline */
	uint64_t baseline, used;
	uint64_t estimates[GROWTH_ESTIMATE_COUNT];
};

/* One job's part of a measurement. */
struct measured_job {
	struct job_holding *holding; /* NULL if the job has ended meanwhile */
	bool is_new;                 /* it has started since the disk last had room */
	/* `created` and `changed` count from then, or from the job's start if that is later. */
	uint64_t used, created, changed;
};

/* `earlier_free`: at the time from which files count as `created`; 0 if it is unknown. */
void disk_pressure_update(struct disk_pressure *p, struct disk_level level, uint64_t earlier_free);
bool disk_pressure_is_critical(const struct disk_pressure *p);
/* Whether caches are to make room, whatever is taking it. */
bool disk_pressure_needs_caches(const struct disk_pressure *p);
bool disk_pressure_wants_measurement(const struct disk_pressure *p);
void disk_pressure_begin_measurement(struct disk_pressure *p);
/* Only if `is_measured`. `free` is what was free once all jobs had been measured. */
void disk_pressure_end_measurement(struct disk_pressure *p, uint64_t free,
				   const struct measured_job *jobs, uint32_t count);

/* Once a job has been stopped for a loss, these keep that loss from counting against another. */
void disk_pressure_forget_loss(struct disk_pressure *p);
void job_holding_forget_growth(struct job_holding *holding);

uint64_t job_holding_growth(const struct job_holding *holding);
/* Whether jobs that have grown by this much together are the cause. */
bool disk_pressure_is_from_jobs(const struct disk_pressure *p, uint64_t growth);
/* Whether so much has been lost that they clearly are not. */
bool disk_pressure_is_from_elsewhere(const struct disk_pressure *p, uint64_t growth);
