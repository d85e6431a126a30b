/* Places multi-node jobs (sched/job/gang.h): on all their workers at once, or not at all.
 *
 * A gang takes its turn in the fair queue. If it does not fit, its class is blocked, and this module
 * unblocks it once enough workers have room. Meanwhile older jobs go on starting. When a newer one,
 * or one of lower priority, is about to pass it, the gang reserves as many workers as it needs.
 * Those take only jobs of higher priority until it starts.
 *
 * A worker is reserved for one gang at most, and a gang reserves all its workers or none, so gangs
 * cannot wait for each other in a cycle. Reservations are not stored. */
#ifndef SCHED_DIRECTOR_CONTROL_JOBS_GANGS_H
#define SCHED_DIRECTOR_CONTROL_JOBS_GANGS_H

#include "sched/director/control/reply.h"
#include "sched/director/model/job_index.h"
#include "sched/director/model/pending_batch.h"

struct director;

struct waiting_gang {
	struct job_flow *flow; /* referenced; the gang is its first job */
	bool has_reservation;
	bool may_reserve;  /* false after a failure, until the next turn */
	uint64_t extra_us; /* from when it may reserve one more worker */
};

struct gangs_state {
	struct waiting_gang *waiting;
	uint32_t count, capacity;
};

/* Release all reservations, and free the state. */
void gangs_stop(struct director *d);
/* Call before assigning jobs. */
void gangs_turn(struct director *d);
/* Start the gang, or block its class. Returns NULL if nothing was staged. */
struct pending_batch *gangs_assign(struct director *d, struct job_entry *entry, struct job *job);
/* Call before assigning the first job of `passing` to the worker. Returns true if workers are now
 * reserved for a gang; the caller must then select again. */
bool gangs_reserve_before(struct director *d, struct worker_entry *worker,
			  const struct job_flow *passing);

#endif
