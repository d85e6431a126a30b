/* Placement: which workers can run a job, and why the others cannot.
 *
 * Workers are filtered by group, constraints, capabilities, size, isolation, failures and
 * availability. choice.h decides among the rest.
 *
 * Flow control is credit-based: a worker is never sent more attempts than the slots it offered. */
#pragma once

#include "core/base/bytes.h"
#include "sched/director/model/fair_queue.h"
#include "sched/director/model/worker_group.h"
#include "sched/director/model/worker_table.h"
#include "sched/director/placement/avoidance.h"
#include "sched/director/placement/fit.h"

#define PLACEMENT_REASON_MAX 160u

struct window; /* sched/director/model/window_table.h */

/* What a job or step requires of its worker. */
struct placement_requirements {
	struct worker_group *group; /* never NULL; `all` by default */
	struct bytes constraints;   /* see sched/director/model/constraint.h */
	/* If not NULL, the workers that meet them, from a current cache: their table_index is valid. */
	const uint64_t *matching;
	/* EXEC_CAP_* bits. */
	uint32_t required_capabilities;
	bool skips_gpu_only;
	struct bytes affinity_key; /* equal keys prefer the same worker; may be empty */
	struct id preferred;       /* a worker that has the job's data, or id_none */
	bool passes_holds; /* the plan would start the job, so reservations are not in its way */
	/* NULL, or by table_index the job whose kept room is in its way there, or id_none. See kept_room.h. */
	const struct id *kept_for;
	struct job_need need;
	const struct job_flow *flow; /* NULL for no job in particular */
	enum avoidance avoidance;
	/* It stays away from the workers that have refused its `--here`. If there are no others, it goes
	 * to one of them, whose refusal then ends it. */
	enum heeded_refusals heeded_refusals;
};

enum placement_reject {
	PLACEMENT_OK,
	PLACEMENT_NOT_IN_GROUP,
	PLACEMENT_CONSTRAINT_FAILED,
	PLACEMENT_MISSING_CAPABILITY, /* for example, it cannot enforce a limit */
	PLACEMENT_NOT_SCHEDULER,
	PLACEMENT_GPU_ONLY,
	PLACEMENT_TOO_SMALL,
	PLACEMENT_CANNOT_ISOLATE,     /* see isolation_fit.h */
	PLACEMENT_OVER_LIMIT,         /* see fit_exceeds_limit */
	PLACEMENT_AVOIDED,            /* see avoidance.h */
	PLACEMENT_NO_RESULT_ROOM,     /* see result_room.h */
	PLACEMENT_IN_WINDOW,          /* see window_fit.h */
	PLACEMENT_NO_ROOM,            /* at the moment; see fit_check */
	PLACEMENT_WORKER_UNAVAILABLE, /* for any job; see worker_entry_reject_reason */
};

/* What a job whose size is req.need.size needs from the workers that exist. */
struct job_need placement_find_need(const struct worker_table *table,
				    struct placement_requirements req);
/* For a job that runs alone, the smallest eligible worker that is within the owner's limits.
 * If too few are, one that is not. NULL if none is eligible. */
const struct worker_entry *placement_find_within_limits(const struct worker_table *table,
							struct placement_requirements req,
							const struct owner_table *owners,
							const struct owner_entry *owner);
/* The requirements common to a flow, without an affinity key. */
struct placement_requirements placement_flow_requirements(const struct worker_table *table,
							  const struct job_flow *flow);
/* The same with `matching`, which may also leave out workers that fail another filter. */
struct placement_requirements placement_flow_requirements_among(const struct worker_table *table,
								const struct job_flow *flow,
								const uint64_t *matching);
/* Whether enough workers have never refused the flow's `--here`. Old refusals count, or the job could
 * go from one busy worker to the next for ever. */
bool placement_has_untried_workers(const struct worker_table *table, const struct job_flow *flow);
/* How many workers in service could run the flow's jobs, up to `max`. Those to avoid count too. */
uint32_t placement_count_eligible(const struct worker_table *table, const struct job_flow *flow,
				  uint32_t max);

/* The filters that depend neither on the group nor on the worker's current jobs. */
enum placement_reject placement_check_attributes(const struct worker_table *table,
						 const struct worker_entry *worker,
						 const struct placement_requirements *req);
/* Why the job avoids the worker, as a phrase, or NULL if it does not. */
const char *placement_avoidance_reason(const struct placement_requirements *req,
				       const struct worker_entry *worker);
/* The entry of `kept_for`. */
struct id placement_find_keeper(const struct placement_requirements *req,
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
/* The best worker that passes them all, or NULL. */
struct worker_entry *placement_select(const struct worker_table *table,
				      const struct placement_requirements *req);
/* The same as its position in the group. Returns false if there is none. */
bool placement_select_member(const struct worker_table *table,
			     const struct placement_requirements *req, uint32_t *member);
/* Explain why such a job is waiting. Returns `out`. */
const char *placement_pending_reason(const struct worker_table *table,
				     const struct placement_requirements *req,
				     char out[PLACEMENT_REASON_MAX]);
/* A maintenance window that leaves the job too few workers, even if they were idle, or NULL. `req` has a flow. */
const struct window *placement_find_window(const struct worker_table *table,
					   const struct placement_requirements *req);

/* The warning for a job that is larger than every worker. Returns `out`, which is otherwise empty. */
const char *placement_warning(const struct placement_requirements *req,
			      char out[PLACEMENT_REASON_MAX]);
