/* Restores and saves a job's checkpoint (sched/shared/job/checkpoint.h), in the current directory. `plan`
 * is the value of CHECKPOINT_VARIABLE. Errors are printed. */
#pragma once

#include "sched/files/archive/create.h"

struct checkpoint_results {
	struct result_sources sources;
	uint64_t (*kill_time_us)(void); /* when SIGKILL is due; UINT64_MAX before SIGTERM */
};

/* Replaces whatever matches the checkpoint's path. The last worker chose the content, so an entry
 * outside that path is an error. `earlier` is NULL for a job without results, and starts as zero. */
bool checkpoint_restore(int fd, const char *plan, struct earlier_results *earlier);
/* Find only the earlier results. */
bool checkpoint_find_results(int fd, const char *plan, struct earlier_results *earlier);
/* Append the patterns of the checkpoint's path. */
void checkpoint_list_patterns(const char *plan, struct buffer *out);
/* Leaves only a save_failure unless all of the path could be read and written. If that fails only for the
 * results, or they take too long, they are left out, and checkpoint_restore() warns in every later
 * attempt. */
void checkpoint_save(int fd, const char *plan, const struct checkpoint_results *results);
