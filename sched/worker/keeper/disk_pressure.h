/* Decides when the running jobs' directories are measured, and works out what shortage_rule.h needs to know
 * of a disk's bytes, or of its inodes.
 *
 * A job's growth is the difference between its latest measurement and the baseline, and the disk's loss is
 * the difference between its free amounts at the same two times. A job that has started since the baseline
 * had nothing then. Growth that exceeds the loss proves nothing.
 *
 * The baseline is the latest measurement at which the disk was not low, or was idle. Growth that has stopped
 * while the disk goes on filling counts as neither growth nor loss, so a job that only holds much is safe.
 *
 * Several jobs together can take the margin in one burst. So the fastest of them is queued again as soon as
 * the rest of a low disk would last less than a second. A job fails only within the margin. */
#pragma once

#include "core/base/id.h"
#include "sched/worker/keeper/shortage_rule.h"

enum disk_resource { RESOURCE_BYTES, RESOURCE_INODES, DISK_RESOURCE_COUNT };

enum disk_stage {
	DISK_HAS_ROOM,
	DISK_IS_LOW,
	DISK_NEEDS_CACHES, /* they make room, whatever is taking it */
	DISK_IS_CRITICAL,  /* other jobs are about to be harmed */
	DISK_IS_EXHAUSTED, /* so is the node itself */
};

struct disk_level {
	uint64_t total; /* 0: it is not limited */
	uint64_t free;
	uint64_t consumed; /* the sum of all falls of `free`, which no deletion reduces */
	bool is_quota;
};

/* The free amount below which `stage` begins. */
uint64_t disk_threshold(enum disk_resource resource, uint64_t total, enum disk_stage stage);
enum disk_stage disk_stage_of(enum disk_resource resource, struct disk_level level);

/* Starts as zero, except for `resource`. */
struct disk_pressure {
	enum disk_resource resource;
	struct disk_level level;
	enum disk_stage stage;
	uint64_t baseline_free, baseline_consumed, baseline_us;
	uint64_t apparent_growth; /* the most since the baseline, with what proves nothing */
	struct {
		uint64_t began_us, ended_us;
		struct disk_level level;     /* as it began */
		enum disk_stage stage;       /* likewise */
	} measurement;                       /* the latest, or the one in progress */
	uint64_t previous_free, previous_us; /* at the end of the latest */
	uint64_t latest_start_us;            /* of a job */
	uint64_t routine_due_us;
};

struct job_size {
	uint64_t apparent;  /* all of its files */
	uint64_t exclusive; /* the part that certainly takes room */
	uint64_t shared;    /* the part that other files have too */
};

/* What one job holds of one resource. Starts as zero. */
struct job_holding {
	bool is_measured;
	struct job_size baseline, latest;
	/* Its size, and what the disk had free, when it was last found to grow or to have stopped. */
	struct job_size checked_size;
	uint64_t checked_free;
	uint64_t grew_us;                /* when it was last found to grow */
	enum shortage_action due_action; /* for the caller */
};

/* One job's part of a measurement. */
struct measured_job {
	struct job_holding *holding; /* NULL if the job has ended meanwhile */
	struct job_size size;
	/* Its directory may have had files at its start, so its first measurement is its baseline. Of the
	 * steps with the same ID, which share the directory, only one counts. id_none for other jobs. */
	struct id shared_directory;
	bool is_leaving; /* it gives its room back without being stopped */
	bool runs_once;
	/* Set by disk_pressure_end_measurement(). */
	uint64_t growth;
	bool is_duplicate;
};

struct disk_verdict {
	uint32_t
		filler; /* the job that would be stopped if the disk ran out now, or NO_DISK_FILLER */
	enum shortage_action action;
	bool is_from_elsewhere; /* the jobs are clearly not what is filling the disk */
};

#define NO_DISK_FILLER UINT32_MAX

void disk_pressure_update(struct disk_pressure *p, struct disk_level level);
/* No job has run until now, or since the disk had this level. */
void disk_pressure_restart(struct disk_pressure *p, struct disk_level level);
void disk_pressure_note_start(struct disk_pressure *p, uint64_t started_us);

/* When the next measurement is due, if jobs are running. */
uint64_t disk_pressure_due_us(const struct disk_pressure *p);
void disk_pressure_begin_measurement(struct disk_pressure *p, uint64_t now_us);
/* Update the level first, to one that was read after the last job had been measured. */
struct disk_verdict disk_pressure_end_measurement(struct disk_pressure *p,
						  struct measured_job *jobs, uint32_t count,
						  uint64_t now_us);
