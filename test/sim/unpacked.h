/* The directory of a job whose result files could not be packed. It is needed until its owner deletes the
 * results, and it has no copy:
 *
 *  1. It stays on its worker, and that worker stays unless it is forced to go.
 *  2. `job fetch` packs it there. */
#pragma once

#include "test/sim/sim.h"

struct unpacked_directory {
	struct id job; /* id_none: there is none */
	struct attempt attempt;
	struct host *worker; /* once the job has failed with it */
};

/* These need retention_client_open(), and sim.checks_retention. */
void unpacked_submit(struct sim *s, uint32_t uid, struct unpacked_directory *out);
/* Call often. */
void unpacked_check(struct sim *s, struct unpacked_directory *d);
/* Fetch its files, delete it and clear `d`. Its worker must be up. */
void unpacked_fetch(struct sim *s, uint32_t uid, struct unpacked_directory *d);

/* --- For keeper.c --- */

/* Whether the command is that of unpacked_submit(). */
bool unpacked_is_left_by(const struct spawn_request *request);
/* Completes its EVENT_EXITED, which borrows until the next call. */
void unpacked_leave(struct sim *s, struct host *h, struct attempt attempt, struct event *event);
