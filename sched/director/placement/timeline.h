/* What is free on each worker and within each limit, from now on. Running jobs, starts and
 * reservations all take their room here, each for its one duration. */
#pragma once

#include "sched/director/placement/snapshot.h"
#include "sched/director/placement/succession.h"

/* A worker or a limit. */
struct pool {
	struct profile profile;
	/* These two are owned, and exist only if the timeline has_worst_case. The first is the profile if no
	 * running job without a timeout ever ends. The second is the capacity less the amounts of the overdue
	 * jobs that have run for long_running_after_s. */
	struct profile *worst_case;
	int64_t *beside_long_running;
	int64_t overdue_ms; /* the first expected end of a job that is overdue */
	int64_t closed_ms;  /* further jobs must end by then */
	/* The first job for which room is kept, or NULL. */
	const struct job_entry *holder;
	uint32_t holder_level;
	bool holder_is_successor; /* it keeps no free room, so a later holder explains more */
	/* Until `guarded_ms`, jobs without a timeout must leave these amounts free. Owned. */
	int64_t *guarded;
	int64_t guarded_ms;
	/* The latest reserved start that needs the room of no long-running job, or 0: in any priority, and in
	 * those above the current one. A job without a timeout must fit the worst case until the latter. */
	int64_t firm_ms, higher_ms;
	/* Only for a worker: of what runs there now. */
	uint32_t task_count, alone_count;
	bool has_estimates;
};

struct candidate {
	uint32_t worker, task_count;
	int64_t first_ms; /* when it first has room */
	int64_t start_ms;
};

/* Jobs that outlast their estimates could put a start off for ever. So once that is `soon`, which is
 * when most of the wait is over, they no longer get the room. A job in the way that never ends keeps
 * the start as far off as its own age, and so ends this in turn. */
struct reservation {
	const struct job_entry *job;
	int64_t soon_ms;
	int64_t start_ms;
	struct predecessor *predecessor; /* whose place it takes, or NULL */
	uint32_t nodes;
	uint32_t workers[STEPS_MAX];
};

struct timeline {
	const struct snapshot *snapshot;
	struct pool *workers, *limits;  /* one array */
	struct succession *successions; /* by limit */
	struct candidate *candidates;   /* scratch */
	bool has_worst_case;            /* several priorities wait, and jobs without a timeout */
	bool has_new_firm;              /* a pool's firm_ms may be after its higher_ms */
	uint64_t work;                  /* in steps of about 20 ns */
};

/* With the snapshot's tasks that are not preemptible. */
void timeline_init(struct timeline *timeline, const struct snapshot *snapshot);
void timeline_fini(struct timeline *timeline);
/* Add a task that runs now, or with a `sign` of -1 take it off again. */
void timeline_add_task(struct timeline *timeline, const struct plan_task *task, int sign);
/* The same for all tasks of a job that starts now. */
void timeline_add_job(struct timeline *timeline, const struct plan_flow *flow,
		      const uint32_t *workers, int sign);

/* What one node of the flow's job needs from the worker. Returns false if it lacks a resource. */
bool timeline_worker_amounts(const struct timeline *timeline, const struct plan_task *task,
			     int64_t out[DIMS_MAX]);
/* What the task counts against its limit in this scope, which it must have. */
void timeline_limit_amounts(const struct timeline *timeline, const struct plan_task *task,
			    enum limit_scope scope, int64_t out[DIMS_MAX]);
struct room timeline_room_now(const struct timeline *timeline, uint32_t worker);

/* Whether the flow's job could start now, as far as this limit or worker is concerned. */
bool timeline_limit_fits(struct timeline *timeline, const struct plan_flow *flow,
			 enum limit_scope scope);
bool timeline_worker_fits(struct timeline *timeline, const struct plan_flow *flow, uint32_t worker);
/* The same without a slot, on a worker that has no reservation. */
bool timeline_worker_can_preassign(struct timeline *timeline, const struct plan_flow *flow,
				   uint32_t worker);
/* For a limit that the job does not fit: the amount of which it has too little. */
enum owner_bound timeline_find_short_bound(struct timeline *timeline, const struct plan_flow *flow,
					   enum limit_scope scope);
/* Whether the job could be planned on the worker if that were idle. */
bool timeline_worker_could_fit(const struct timeline *timeline, const struct plan_flow *flow,
			       uint32_t worker);

/* Set the reservation's start, from `from_ms` on, and its workers. Returns false, with a start of
 * NEVER_MS, if there is none. */
bool timeline_find(struct timeline *timeline, const struct plan_flow *flow, int64_t from_ms,
		   struct reservation *reservation);
/* Keep that room for the job. Returns true if the plan counts on the end of an overdue job. */
bool timeline_reserve(struct timeline *timeline, const struct plan_flow *flow,
		      const struct reservation *reservation);
/* From here on, the reservations so far are of a higher priority. */
void timeline_begin_priority(struct timeline *timeline);
/* Whether the pool has a holder that needs more than the place of its predecessor. */
bool pool_keeps_free_room(const struct pool *pool);
/* Name the job as the one that the pool is kept for, unless there is an earlier one. */
void pool_set_holder(struct pool *pool, const struct job_entry *job);
