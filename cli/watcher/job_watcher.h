/* `witan watch --jobs`: reads the director's log of job events, and runs a command for each.
 *
 *     log --poll--> filter --> queue --run succeeds--> removed
 *
 * The cursor and the queue are saved together, and an event leaves the queue only after its run. So
 * a watcher that ends at any moment repeats events rather than missing one. */
#pragma once

#include "cli/client/local.h"
#include "cli/watcher/connection.h"
#include "cli/watcher/handler.h"
#include "cli/watcher/job_input.h"
#include "cli/watcher/state_file.h"

/* The caller sets the first group of fields, of `file` only the path, and leaves the rest zero. */
struct job_watcher {
	struct client *client;
	const struct config *config;
	struct handler handler;
	struct job_event_filter filter;
	struct state_file file;

	struct event_queue queue;
	int64_t poll_ms, save_ms; /* the earliest time for the next of each */
	bool is_unsaved, save_failed;
	bool is_reading, is_full;
	struct watcher_contact contact;
};

/* Call wakeup_init() first. Returns the exit code, after a signal or after printing an error. */
int job_watcher_run(struct job_watcher *w);
