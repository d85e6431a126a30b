/* `witan watch --problems`: polls the problem list, and runs a command when an entry appears or clears.
 *
 * The state is saved before an event's first run and after its last. So a watcher that ends at any
 * moment loses no event, and repeats only the one that was running, with the same id. */
#pragma once

#include "cli/client/local.h"
#include "cli/watcher/problem_tracker.h"
#include "cli/watcher/state_file.h"

/* The caller sets the first group of fields, of `file` only the path and of `tracker` only the
 * settle time, and leaves the rest zero. */
struct problem_watcher {
	struct client *client;
	const struct config *config;
	struct handler handler;
	struct state_file file;
	struct problem_tracker tracker;

	int64_t poll_ms; /* when the next is due */
	bool save_failed, was_connected;
};

/* Call wakeup_init() first. Returns the exit code, after a signal or after printing an error. */
int problem_watcher_run(struct problem_watcher *w);
