/* Jobs that wait for a worker, whichever can take them: whose turn it is, and who need not be looked at.
 *
 * The highest priority first. Inside one priority the submitters take turns, so that who hands in ten thousand jobs does not
 * shut out who hands in one; and of one submitter's jobs the oldest comes first.
 *
 * Jobs that ask the same of their worker are of one class. Where a class finds no worker it is blocked: none of its jobs is
 * looked at, and no other has to wait behind them, until something has changed for it. So a turn costs as much as there is
 * to begin, however many wait.
 *
 *     ring[priority]   submitters, who had his last turn longest ago first
 *       submitter        his lines, that with the oldest job first
 *         line             his jobs of that priority and one class, the oldest first
 *
 * The links stand in what waits: nothing is allocated for one more job of a line, and any can leave from the middle.
 *
 * Invariants:
 *  1. A line stands with its submitter exactly while it has a job and its class is not blocked; a submitter stands in the
 *     ring exactly while he has such a line.
 *  2. While nothing waits no class is blocked. */
#ifndef SCHED_DIRECTOR_MODEL_FAIR_QUEUE_H
#define SCHED_DIRECTOR_MODEL_FAIR_QUEUE_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/limits.h"
#include "sched/director/model/queue.h"
#include "sched/director/model/worker_table.h"

struct ages {
	struct place_in_queue *oldest, *newest;
};

struct class
{
	struct group *group;
	struct bytes on; /* packed array of text: sched/director/model/constraint.h */
	uint32_t
		needs; /* what its workers must be able to hold a job to: sched/proto/exec_options.h */
	uint64_t number; /* from 1; no other of these turns ever has it */
	struct line *lines;
	bool blocked;
	bool limited;                 /* for its group is full */
	struct class *before, *after; /* that are blocked */
};

struct line {
	struct place_in_queue place; /* first; as old as its oldest job */
	struct ages jobs;
	struct submitter *submitter;
	struct class *class;
	struct line *next; /* of the class */
	uint32_t known;    /* jobs that wait or may come back */
};

struct submitter {
	struct place_in_queue place; /* first; as old as his last turn */
	struct ages lines;
	uint32_t uid;
	uint32_t priority;
	uint32_t known;         /* lines */
	struct submitter *next; /* of the priority */
};

struct turns {
	struct crew *crew; /* who knows the groups */
	struct ages ring[JOB_PRIORITY_MAX + 1];
	struct submitter *submitters[JOB_PRIORITY_MAX + 1];
	void *classes; /* <search.h>, by what they ask */
	uint64_t made; /* of them, so far */
	struct class *blocked;
	uint64_t served;  /* turns, so far */
	uint64_t version; /* of the crew, when it was last looked at */
	uint32_t count;   /* jobs that wait */
};

void turns_init(struct turns *t, struct crew *crew);
/* Whoever waits need not be there any more. */
void turns_fini(struct turns *t);
/* Where such a job belongs, until turns_forget. */
struct line *turns_know(struct turns *t, const char *group, struct bytes on, uint32_t needs,
			uint32_t uid, uint32_t priority);
void turns_forget(struct turns *t, struct line *l);
/* A job that comes back (its worker was lost) goes to where its age belongs. */
void turns_add(struct turns *t, struct line *l, struct place_in_queue *p, uint64_t age);
void turns_leave(struct turns *t, struct line *l, struct place_in_queue *p);
/* Whose turn it is; NULL when nobody waits whose class is not blocked. */
struct place_in_queue *turns_first(const struct turns *t);
/* The submitter had his turn. */
void turns_serve(struct turns *t, struct line *l);
void turns_block(struct turns *t, struct class *c, bool limited);
void turns_wake(struct turns *t, struct class *c); /* harmless when it is not blocked */
void turns_wake_all(struct turns *t);

#endif
