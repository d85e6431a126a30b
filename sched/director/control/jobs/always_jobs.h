/* Starts, moves and replaces the jobs with `always` (sched/shared/job/always.h).
 *
 * Such a job needs no slot, so it usually starts here, before the planner sees it. It also waits in the
 * queue, before all others, so that one with a size gets a reservation or preempts.
 *
 * A job is replaced by submitting its successor, which depends on the end of every job of that owner
 * and name. Those are cancelled once the successor has committed. So a failed submission leaves the old
 * job running, and the successor starts only when the old attempt has certainly ended. */
#pragma once

#include "sched/director/control/module.h"
#include "sched/director/model/job_index.h"
#include "sched/shared/auth/owner.h"

extern const struct director_module always_jobs_module;

/* The owner's next job with `always` and this name that has not ended, which is read into `out`, or
 * NULL. `position` starts as 0. */
struct job_entry *always_jobs_next_named(const struct director *d, const char *owner_key,
					 const char *name, uint32_t *position, struct job *out);
/* Call before a plan, which could give away the room that a failing job wants (placement/kept_room.h). */
void always_jobs_update_rooms(struct director *d);
/* Whether two owners both have such a job of one name. `out` is then the other owner's. */
bool always_jobs_find_shared_name(const struct director *d, const char *owner_key,
				  const char *other_key, struct job *out);
