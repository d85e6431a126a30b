/* The file in which a job watcher keeps its queue and its cursor: a line that names the format, and
 * then both as a job_events_page.
 *
 * The file is replaced as a whole, so any version of it is a place from which no event is missed. An
 * older one only repeats events. PATH.lock keeps a second watcher out. */
#pragma once

#include <limits.h>

#include "cli/watcher/event_queue.h"

struct state_file {
	char path[PATH_MAX];
	int lock_fd;
	bool exists;
};

/* These two print their errors, and return the exit code. */

/* Set the path of a watcher that names none, and create its directory. `identity` tells it from the
 * user's other watchers. */
int state_file_choose_path(struct state_file *file, struct bytes identity);
/* Lock the file at `path`, and load the empty `queue` if it exists. Close it in either case. */
int state_file_open(struct state_file *file, struct event_queue *queue);
void state_file_close(struct state_file *file);
MUST_USE enum err state_file_save(struct state_file *file, const struct event_queue *queue);
