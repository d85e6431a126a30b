/* Feeds the pipe that is the command's standard input, from a stored file or through a session.
 *
 * The command reads an end of file only after all of its input, so this process holds the pipe open
 * until then. If a session is lost, a command that needs no more input goes on. The kernel does not tell
 * whether a process waits at an empty pipe, so the feed leaves one NUL byte in it, and fails when that
 * is gone. */
#pragma once

#include <poll.h>
#include <sys/types.h>

#include "sched/worker/supervisor/plan.h"

/* Returns the size of the next piece of standard input, 0 at its end, or -1 after reporting. */
typedef ssize_t stdin_reader(const void **data);

enum input_state {
	INPUT_COMPLETE, /* or there is none */
	INPUT_STORED,
	INPUT_STREAMED,
	INPUT_LOST,   /* the pipe may still have real input */
	INPUT_MARKED, /* it has only the NUL byte */
};

struct input_feed {
	enum input_state state;
	int read_fd, write_fd; /* -1 if there is no pipe */
	stdin_reader *read_stored;
	struct bytes unwritten;
	const char *session;
	pid_t helper;  /* 0 unless it is running */
	int helper_fd; /* closing it tells the helper that the command has exited */
};

/* Creates the pipe, if the job has input. `read_stored` may be NULL. Sets errno on failure. */
bool input_feed_open(struct input_feed *feed, const struct job_plan *plan,
		     stdin_reader *read_stored);
/* Call once the command's process exists, so that it is this process's oldest child. */
void input_feed_start(struct input_feed *feed);
/* What to wait for. Shortens `timeout_ms` if necessary. */
struct pollfd input_feed_events(const struct input_feed *feed, int *timeout_ms);
/* Call for each child that has been reaped. */
void input_feed_note_exit(struct input_feed *feed, pid_t pid, int status);

/* These return false, after reporting, if the command wants input that it cannot get. */

bool input_feed_turn(struct input_feed *feed, short revents);
/* After the command's exit. Incomplete input stays open, for the processes that it has left. */
bool input_feed_finish(struct input_feed *feed);
