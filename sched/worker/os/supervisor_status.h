/* How a job's supervisor reports to the keeper and the launcher.
 *
 * The status is in shared memory, so both can read it, and it outlasts SIGKILL. The supervisor gets
 * it as a descriptor, which the command does not inherit. With each change of `progress` it touches that
 * descriptor, which wakes the keeper through inotify. */
#pragma once

#include <stdint.h>

#include "sched/shared/proto/end_reason.h"
#include "sched/shared/proto/results/output_gaps.h"

#define SUPERVISOR_STATUS_FD 30

/* A keeper outlasts an upgrade, so the numbers of these three must not change. */
enum command_progress {
	COMMAND_NOT_ENDED, /* or it was stopped */
	COMMAND_ENDED,     /* by itself */
	COMMAND_TIMED_OUT, /* it has a checkpoint, and has ended after its warning */
	COMMAND_UNHEALTHY, /* its check keeps failing, so the keeper is to stop the attempt */
};

/* Why the command has not started. */
enum start_fault {
	START_FAULT_NONE,
	START_FAULT_DAMAGED_FILES, /* see FILES_DAMAGE_SIGNAL */
	START_FAULT_NO_ROOM,       /* likewise */
	START_FAULT_SETUP, /* the worker lacks the job's directory, or cannot give it its devices */
};

/* The result files of a job with download paths. */
enum packing_state {
	PACKING_NOT_BEGUN,
	PACKING_DUE,
	PACKING_FAILED,
	PACKING_DONE, /* or nothing is to be saved */
};

struct supervisor_status {
	enum command_progress progress;
	enum start_fault fault;
	enum packing_state packing;
	enum data_loss data_loss;
	struct output_gaps gaps; /* borrows from the reader's page */
	uint64_t
		cached_bytes; /* not 0: the size of the private workdir, which is to stay as cache */
};

/* --- The supervisor --- */

/* Call first. A supervisor below a terminal's helper has no descriptor, and reports to nobody. */
void supervisor_status_attach(void);
/* UPGRADE_FROM(0.6.0): delete this; see gaps_note.h. */
bool supervisor_status_is_attached(void);
/* Let the next program inherit the descriptor, because that is a supervisor too. */
void supervisor_status_pass_on(void);
/* These also work in a child that has not called exec. */
void supervisor_status_set_progress(enum command_progress progress);
void supervisor_status_set_fault(enum start_fault fault);
void supervisor_status_set_packing(enum packing_state packing);
void supervisor_status_set_data_loss(enum data_loss loss);
void supervisor_status_set_gaps(struct output_gaps gaps);
void supervisor_status_set_cached_bytes(uint64_t bytes);

/* --- The keeper and the launcher --- */

/* All zero if there is no status to read. */
struct status_reader {
	struct status_page *page;
	int inotify_fd; /* borrowed */
	int wd;         /* 0 or less: nothing is watched */
};

/* Returns the supervisor's descriptor, or -1 with errno set. */
int supervisor_status_create(void);
bool supervisor_status_is_at(int fd);
/* Borrows both descriptors. `inotify_fd` may be -1. Sets errno on failure. */
bool status_reader_open(struct status_reader *reader, int fd, int inotify_fd);
void status_reader_close(struct status_reader *reader);
/* UPGRADE_FROM(0.6.0): delete `stdout_fd`, the job's pipe; see end_mark.h. */
struct supervisor_status status_reader_read(const struct status_reader *reader, int stdout_fd);

/* What is left to do once the supervisor or the packer has ended. PACKING_DUE asks for a packer. */
enum packing_state packing_outcome(enum packing_state reported, bool was_packer);
