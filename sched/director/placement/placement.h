/* Which worker runs a job, and why none does. The same code decides and explains.
 *
 * First `placement_check` says of each worker what keeps it from the job; then the group's policy chooses among those whom nothing
 * keeps: the highest priority first, and inside one priority by policy, in turn where that finds no difference.
 *
 * Credit flow: nobody is given more than the slots it offered. */
#ifndef SCHED_DIRECTOR_PLACEMENT_PLACEMENT_H
#define SCHED_DIRECTOR_PLACEMENT_PLACEMENT_H

#include "core/base/bytes.h"
#include "sched/director/model/fair_queue.h"
#include "sched/director/model/worker_group.h"
#include "sched/director/model/worker_table.h"

#define PLACEMENT_REASON_MAX 160u

/* What a worker has for one job more. */
enum worker_availability {
	AVAILABLE_NONE,
	AVAILABLE_PREASSIGN, /* behind another that is soon over (sched/director/control/preassign.c) */
	AVAILABLE_SLOT,
};

/* What a job, or one step of it, asks of its worker. */
struct placement_requirements {
	struct worker_group *group; /* never NULL: r->group[0] is that of all */
	struct bytes constraints;   /* packed array of text, sched/director/model/constraint.h */
	uint32_t
		required_capabilities; /* a set of what it must be able to hold a job to, sched/proto/exec_options.h */
	struct bytes affinity_key; /* jobs of one key go to the same worker; empty: none */
	bool allow_preassign;      /* it may stand behind another */
};

enum placement_reject {
	PLACEMENT_OK,
	PLACEMENT_NOT_IN_GROUP,       /* it is not in the group */
	PLACEMENT_CONSTRAINT_FAILED,  /* it has not what is asked for */
	PLACEMENT_MISSING_CAPABILITY, /* it can not hold a job to its limits */
	PLACEMENT_WORKER_UNAVAILABLE, /* it takes nothing new now, whatever it is: worker_entry_reject_reason says why */
};

/* What the jobs of a class ask for, but for their key. */
struct placement_requirements placement_class_requirements(const struct job_class *job_class);

enum worker_availability placement_availability(const struct worker_table *table,
						const struct worker_entry *worker);
/* May this worker take this job now, and if not, what keeps it? */
enum placement_reject placement_check(const struct worker_table *table,
				      const struct worker_entry *worker,
				      const struct placement_requirements *req);
/* That in words. Into `out`, returned; "" when nothing keeps it. */
const char *placement_reject_reason(const struct worker_table *table,
				    const struct worker_entry *worker,
				    const struct placement_requirements *req,
				    char out[PLACEMENT_REASON_MAX]);
/* Who takes it now; NULL: nobody can. */
struct worker_entry *placement_select(const struct worker_table *table,
				      const struct placement_requirements *req);
/* It was chosen: the next one's turn. */
void placement_record_choice(struct worker_group *group, const struct worker_entry *worker);
/* Why it waits, in words. Into `out`, returned. */
const char *placement_pending_reason(const struct worker_table *table,
				     const struct placement_requirements *req,
				     char out[PLACEMENT_REASON_MAX]);

/* Before jobs are given out: wakes what can go on, since a worker or a group has room again. Answers how many
 * workers are free. */
uint32_t placement_unblock(const struct worker_table *table, struct fair_queue *queue);

#endif
