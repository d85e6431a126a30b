/* Decides which job, if any, is stopped when memory, or a disk's bytes or inodes, run out.
 *
 * A job fails only if its measured growth alone explains a shortage that is about to harm others. If
 * several jobs explain it together, the fastest grower is queued again. Otherwise no job is stopped.
 *
 * The jobs explain a shortage if their growth is two thirds of the latest loss, and they hold no less
 * than other programs. One job does so alone if its growth is two thirds of that loss and of all jobs'
 * growth, and it has three fifths of all that is held. So a job that is not growing never fails, and
 * neither does one beside a job of its own size.
 *
 * With a smaller share, a leak cannot be told from a job that would fit once its neighbour has ended:
 * up to the stop, both have done the same. So it is queued again, and is repeated only rarely while that
 * neighbour runs (sched/shared/job/shortages.h). */
#pragma once

#include <stdint.h>

/* `lost` and every job's `growth` are differences between the same two measurements. */
struct shortage {
	uint64_t lost;           /* by how much the free amount has fallen */
	uint64_t margin;         /* the free amount at which a shortage begins */
	uint64_t held_by_others; /* what programs that are no jobs hold */
	bool harms_worker;       /* running out would end the worker, as in a pod */
	bool stalls_worker;      /* so little is left that every process waits for its pages */
};

struct shortage_job {
	uint64_t held;    /* what it has taken since its start */
	uint64_t growth;  /* a job that started between the measurements had nothing at the first */
	bool is_exposed;  /* it would be harmed if the rest ran out now */
	bool is_reserved; /* it has reserved what it holds */
	bool runs_once;   /* it would not be queued again */
};

enum shortage_action { SHORTAGE_WAIT, SHORTAGE_REQUEUE, SHORTAGE_FAIL };

struct shortage_decision {
	enum shortage_action action;
	uint32_t job; /* an index, unless the action is SHORTAGE_WAIT */
};

/* Whether a job's limit of `reserved` is a reservation. It is none if the worker, which has `total`, cannot
 * provide it even without other jobs. */
bool shortage_honours(uint64_t reserved, uint64_t total, uint64_t held_by_others);
/* For a resource of which no more than the margin is free. */
struct shortage_decision shortage_decide(const struct shortage *shortage,
					 const struct shortage_job *jobs, uint32_t count);
/* Whether `jobs[index]` alone explains the shortage. If the kernel has killed it, it then fails, and
 * is otherwise queued again. */
bool shortage_is_from_job(const struct shortage *shortage, const struct shortage_job *jobs,
			  uint32_t count, uint32_t index);
/* For memory that is falling, and may run out before the next decision. Sets `is_preferred[i]` for the
 * growing jobs that the kernel is to kill before any other. Returns false if there is none. */
bool shortage_prefer_growers(const struct shortage *shortage, const struct shortage_job *jobs,
			     uint32_t count, bool *is_preferred);
