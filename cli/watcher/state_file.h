/* The file in which a watcher keeps its progress. It starts with a line that names the format. A job
 * watcher's queue and cursor follow as a job_events_page.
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

struct state_format {
	size_t size_max;
	bool (*decode)(struct bytes content, void *state);
	const char *if_damaged; /* continues "FILE is damaged, " */
};

/* These three print their errors, and return the exit code. */

/* Set the path of a watcher that names none, and create its directory. `identity` tells it from the
 * user's other watchers, and `unit_file` is the name in a service's own directory. */
int state_file_choose_path(struct state_file *file, const char *unit_file, struct bytes identity);
/* Lock the file at `path`, and load the empty `queue` if it exists. Close it in either case. */
int state_file_open(struct state_file *file, struct event_queue *queue);
/* The same for another kind of watcher. */
int state_file_open_as(struct state_file *file, const struct state_format *format, void *state);
void state_file_close(struct state_file *file);
MUST_USE enum err state_file_save(struct state_file *file, const struct event_queue *queue);
MUST_USE enum err state_file_write(struct state_file *file, struct bytes content);
/* Log when saving begins to fail or works again, and update `is_failing`. */
void state_file_log_result(const struct state_file *file, enum err err, bool *is_failing);
