/* Decides whether a job fits into what a worker has left, and gives the numbers if it does not. */
#pragma once

#include "sched/director/model/job_index.h"

enum fit {
	FIT_OK,
	FIT_NO_ROOM,
	FIT_EXCLUSIVE, /* the worker runs a job alone */
	FIT_NOT_IDLE,  /* this job has to run alone */
	/* The following say more than a lack of room, so explanations prefer them. */
	FIT_HELD,    /* it would delay the job that the worker is held for */
	FIT_GANG,    /* a multi-node job is ending there; see gangs_task_ended() */
	FIT_CLAIMED, /* this job is preemptible, and one that is not needs the room */
	FIT_LIMIT,   /* the whole worker would take its owner over a limit */
	FIT_PINNED,  /* it would delay a job whose workdir is on the worker */
};

/* Whether the worker would have room if it were idle. */
bool fit_is_possible(const struct worker_entry *worker, const struct job_size *size);
/* `flow` is the job's, or NULL for no job in particular. */
enum fit fit_check(const struct worker_table *table, const struct worker_entry *worker,
		   const struct job_need *need, const struct job_flow *flow);
/* Whether the worker's hold, if any, restricts the jobs of `flow`. */
bool fit_hold_applies(const struct worker_entry *worker, const struct job_flow *flow);
/* Whether the job would run alone there, and the worker exceeds a limit of its owner: `now`, beside
 * the owner's running jobs, or else by itself. */
bool fit_exceeds_limit(const struct worker_entry *worker, const struct job_flow *flow, bool now);
enum bottleneck fit_bottleneck(const struct worker_entry *worker, const struct job_size *size);

/* What a job needs on this worker: all of its CPU or memory, if the job asks for more. */
struct job_need fit_need_on(const struct worker_entry *worker, const struct job_size *size);
/* For a job that can run on no other worker, and therefore ignores holds. */
enum fit fit_check_pinned(const struct worker_entry *worker, const struct job_entry *entry);
/* The worker's first pinned job if room is kept for that, or NULL. */
const struct job_entry *fit_first_pinned(const struct worker_entry *worker);

struct fit_text {
	char s[128];
};

/* Such as "needs 20GiB of memory, 4GiB of 24GiB free". */
struct fit_text fit_reason(const struct worker_entry *worker, const struct job_size *size,
			   enum fit fit);
/* Such as "needs 4 gpu, has 2", for a job that fit_is_possible() rejects. */
struct fit_text fit_too_small_reason(const struct worker_entry *worker,
				     const struct job_size *size);
