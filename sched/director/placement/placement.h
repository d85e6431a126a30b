/* Placement: chooses the worker for a job, or explains why there is none, from the same filters.
 *
 * Workers are filtered by group, constraints, capabilities and availability. Of the rest, the
 * highest member priority wins, then the group's policy decides, and ties go round-robin.
 *
 * Flow control is credit-based: a worker is never sent more attempts than the slots it offered. */
#ifndef SCHED_DIRECTOR_PLACEMENT_PLACEMENT_H
#define SCHED_DIRECTOR_PLACEMENT_PLACEMENT_H

#include "core/base/bytes.h"
#include "sched/director/model/fair_queue.h"
#include "sched/director/model/worker_group.h"
#include "sched/director/model/worker_table.h"

#define PLACEMENT_REASON_MAX 160u

/* Whether a worker can take another job, from worst to best. */
enum worker_availability {
	AVAILABLE_NONE,
	AVAILABLE_PREASSIGN, /* once a short job ends (sched/director/control/preassign.c) */
	AVAILABLE_SLOT,
};

/* What a job or step requires of its worker. */
struct placement_requirements {
	struct worker_group *group; /* never NULL; `all` by default */
	struct bytes constraints;   /* see sched/director/model/constraint.h */
	/* EXEC_CAP_* bits. */
	uint32_t required_capabilities;
	struct bytes affinity_key; /* equal keys prefer the same worker; may be empty */
	bool allow_preassign;
};

enum placement_reject {
	PLACEMENT_OK,
	PLACEMENT_NOT_IN_GROUP,
	PLACEMENT_CONSTRAINT_FAILED,
	PLACEMENT_MISSING_CAPABILITY, /* for example, it cannot enforce a limit */
	PLACEMENT_WORKER_UNAVAILABLE, /* for any job; see worker_entry_reject_reason */
};

/* The requirements common to a class, without an affinity key. */
struct placement_requirements placement_class_requirements(const struct job_class *job_class);

enum worker_availability placement_availability(const struct worker_table *table,
						const struct worker_entry *worker);
/* The first filter that rejects the worker, or PLACEMENT_OK. */
enum placement_reject placement_check(const struct worker_table *table,
				      const struct worker_entry *worker,
				      const struct placement_requirements *req);
/* The same as text. Returns `out`, which is empty for PLACEMENT_OK. */
const char *placement_reject_reason(const struct worker_table *table,
				    const struct worker_entry *worker,
				    const struct placement_requirements *req,
				    char out[PLACEMENT_REASON_MAX]);
/* The best worker, or NULL if none is available. The caller checks the group's max_active. */
struct worker_entry *placement_select(const struct worker_table *table,
				      const struct placement_requirements *req);
/* Advance the group's round-robin position after an assignment. */
void placement_record_choice(struct worker_group *group, const struct worker_entry *worker);
/* Explain why such a job is waiting. Returns `out`. */
const char *placement_pending_reason(const struct worker_table *table,
				     const struct placement_requirements *req,
				     char out[PLACEMENT_REASON_MAX]);

/* Call before a scheduling pass. Unblocks the classes for which a worker or group has become
 * available, and returns the number of available workers. */
uint32_t placement_unblock(const struct worker_table *table, struct fair_queue *queue);

#endif
