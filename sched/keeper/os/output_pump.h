/* What a child writes, on its way to its two files.
 *
 * It comes through pipes: a file could be opened once more by `echo >/dev/stderr`, which empties it, and all that was written before
 * would be gone. The kernel moves the bytes, a thread of the child's own waits for them: so a slow disk holds up nobody but who
 * writes, and no lease. On a full one the child waits, too, until the agent has made room, but for a minute at most. A child that is over at once never has a
 * thread: what it wrote is moved at its end; and who wrote nothing by then has no files. */
#ifndef SCHED_KEEPER_OS_OUTPUT_PUMP_H
#define SCHED_KEEPER_OS_OUTPUT_PUMP_H

#include <pthread.h>
#include <stdbool.h>
#include <sys/types.h>

#include "sched/proto/output_index.h"

/* It must stay where it is while it runs. */
struct output_pump {
	const char *paths[STREAM_COUNT]; /* borrowed */
	int pipe_fds[STREAM_COUNT],
		file_fds[STREAM_COUNT]; /* pipe and file; -1: closed, or not made yet */
	int stop_fd;
	bool running;
	bool output_lost; /* the disk did not take all of it */
	pthread_t thread;
};

/* `write` gets the ends that the child is to have, which are the caller's to close; `uid`: who may open them once more. False: errno
 * says why, and nothing is open. */
bool output_pump_open(struct output_pump *p, const char *const paths[STREAM_COUNT], uid_t uid,
		      int write_fds[STREAM_COUNT]);
/* From now on what comes is moved at once. Done again, it does nothing. False: not now, for lack of something. */
bool output_pump_start(struct output_pump *p);
/* Nothing has come that was not moved yet. */
bool output_pump_is_empty(const struct output_pump *p);
/* What was written until now is in the files when it returns, as far as there is room. False: there are none. */
bool output_pump_close(struct output_pump *p);

#endif
