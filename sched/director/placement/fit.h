/* Decides whether a job fits into what a worker has left, and gives the numbers if it does not. */
#pragma once

#include "sched/director/model/job_index.h"

enum fit {
	FIT_OK,
	FIT_NO_ROOM,
	FIT_EXCLUSIVE, /* the worker runs a job alone */
	FIT_NOT_IDLE,  /* this job has to run alone */
	FIT_CROWDED,   /* see sched/director/model/slot_limit.h */
	/* The following say more than a lack of room, so explanations prefer them. */
	FIT_HELD,    /* the last plan kept the room for another job */
	FIT_GANG,    /* a multi-node job is ending there; see gangs_task_ended() */
	FIT_CLAIMED, /* the same, where only this job is preemptible */
	FIT_LIMIT,   /* the whole worker would take its owner over a limit */
};

/* Whether the worker would have room if it were idle. */
bool fit_is_possible(const struct worker_entry *worker, const struct job_size *size);
/* For explanations. `flow` is the job's, or NULL for no job in particular. */
enum fit fit_check(const struct worker_entry *worker, const struct job_need *need,
		   const struct job_flow *flow);
/* Whether the job would run alone there, and the worker exceeds a limit of its owner: `now`, beside
 * the owner's running jobs, or else by itself. */
bool fit_exceeds_limit(const struct worker_entry *worker, const struct job_flow *flow, bool now);

/* What a job needs on this worker: all of its CPU or memory, if the job asks for more. */
struct job_need fit_need_on(const struct worker_entry *worker, const struct job_size *size);

struct fit_text {
	char s[128];
};

/* Such as "needs 20GiB of memory, 4GiB of 24GiB free". */
struct fit_text fit_reason(const struct worker_entry *worker, const struct job_size *size,
			   enum fit fit);
/* Such as "needs 4 gpu, has 2", for a job that fit_is_possible() rejects. */
struct fit_text fit_too_small_reason(const struct worker_entry *worker,
				     const struct job_size *size);
/* That of FIT_HELD. */
struct fit_text fit_held_reason(struct id holder);
