/* Copies a job's stdout and stderr from pipes to spool files.
 *
 * Jobs get pipes because `echo >/dev/stderr` would reopen and truncate a file. One thread per job
 * splices the data, so a slow disk blocks only the writer and never lease enforcement. If the disk
 * is full, the job blocks until the agent frees space, for at most a minute. A very short job gets
 * no thread: its pipes are drained at exit, and if they are empty no files are created. */
#pragma once

#include <pthread.h>
#include <stdatomic.h>
#include <sys/types.h>

#include "core/base/limits.h"
#include "sched/shared/proto/exec/output_index.h"

/* Must not be moved while its thread runs. */
struct output_pump {
	const char *paths[STREAM_COUNT];                    /* borrowed */
	int pipe_fds[STREAM_COUNT], file_fds[STREAM_COUNT]; /* -1: not open */
	int wake_fd;
	atomic_bool is_stopping;
	_Atomic uint64_t allowed_size[STREAM_COUNT];
	atomic_bool is_waiting[STREAM_COUNT]; /* at that size */
	uint64_t unchecked_bytes
		[STREAM_COUNT]; /* written since the file was last seen in its place */
	/* UPGRADE_FROM(0.6.0): delete these two, which serve jobs that its launcher starts. */
	int inotify_fd; /* borrowed */
	int mark_wd;    /* watches stdout's pipe for end_mark.h; 0 or less: none */
	bool running;
	bool is_discarding[STREAM_COUNT];  /* the file has failed */
	uint64_t lost_bytes[STREAM_COUNT]; /* that could not be stored, at the end of the stream */
	/* Optional, and borrowed, so that a pump is cheap to move: for each stream, the last of those. */
	uint8_t (*lost_tail)[OUTPUT_TAIL_MAX];
	pthread_t thread;
};

/* Create the pipes. `write_fds` receives the child's ends, which the caller closes. `uid` owns the
 * pipes, so that the job can reopen them. `inotify_fd` is -1 unless the job may set marks. On
 * failure, returns false with errno and leaves nothing open. */
bool output_pump_open(struct output_pump *p, const char *const paths[STREAM_COUNT], uid_t uid,
		      int inotify_fd, int write_fds[STREAM_COUNT]);
/* Start the thread unless it is running. False if resources are short; the caller may retry. */
bool output_pump_start(struct output_pump *p);
static inline bool output_pump_has_lost(const struct output_pump *p)
{
	return p->lost_bytes[STREAM_OUT] + p->lost_bytes[STREAM_ERR] > 0;
}
/* Stop reading the stream's pipe while its file has this size or more. At first it is UINT64_MAX. */
void output_pump_allow(struct output_pump *p, uint32_t stream, uint64_t size);
static inline bool output_pump_is_waiting(const struct output_pump *p, uint32_t stream)
{
	return atomic_load(&p->is_waiting[stream]);
}
/* After output_pump_close(), with `lost_tail` set: replace the content of `out` with the last lost bytes. */
void output_pump_copy_lost_tail(const struct output_pump *p, uint32_t stream, struct buffer *out);
/* Whether both pipes are empty. */
bool output_pump_is_empty(const struct output_pump *p);
/* Stop the thread, drain the pipes as far as disk space allows, and close everything. Returns
 * whether any output file was opened. */
bool output_pump_close(struct output_pump *p);
