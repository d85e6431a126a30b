/* Watches the two files that output_pump.h writes for a job.
 *
 * An idle job has one-shot inotify watches and costs nothing. A job that is writing is polled every
 * OUTPUT_INDEX_INTERVAL_US instead, which avoids inotify's cost per write. Growth is recorded in
 * the index (sched/shared/proto/exec/output_index.h), and what `limit` gives up becomes a hole in its file.
 * All jobs share one `inotify_fd`. If that is -1, idle jobs are polled too. */
#pragma once

#include <stdint.h>

#include "core/base/limits.h"
#include "sched/worker/keeper/os/hole_puncher.h"
#include "sched/worker/keeper/output_limit.h"

struct output_watch {
	char paths[STREAM_COUNT][KEEPER_TEXT_MAX];
	int32_t wds[STREAM_COUNT]; /* inotify watch descriptors; -1: none */
	uint64_t next_check_us;    /* UINT64_MAX: waiting for inotify */
	bool has_index;            /* the index header has been written */
	struct output_index_writer index;
	struct output_limit limit;
	struct hole_puncher *puncher; /* NULL until the first gap */
};

/* The caller schedules the first check by setting `next_check_us`. */
void output_watch_init(struct output_watch *w, const char *out_path, const char *err_path,
		       uint64_t max_output, uint64_t now_us);
void output_watch_fini(struct output_watch *w);
/* Handle an inotify event. If `wd` belongs to this job, make a check due and return true. */
bool output_watch_notify(struct output_watch *w, int32_t wd, uint64_t now_us);
/* Check the files if that is due. Returns whether the output grew. */
bool output_watch_check(struct output_watch *w, int inotify_fd, uint64_t now_us);
/* Make the gaps that the limit asks for. Returns whether one has grown. */
bool output_watch_drop(struct output_watch *w, bool has_ended, uint64_t now_us);
/* Do the last check after the job has exited, and return the final sizes in `size`. */
void output_watch_finish(struct output_watch *w, int inotify_fd, uint64_t now_us,
			 uint64_t size[STREAM_COUNT]);
