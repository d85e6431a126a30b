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
#include <sys/queue.h>

#include "core/base/bytes.h"
#include "core/base/limits.h"
#include "sched/director/model/queue.h"
#include "sched/director/model/worker_table.h"

struct job_class {
	struct worker_group *group;
	struct bytes constraints; /* packed array of text: sched/director/model/constraint.h */
	uint32_t
		required_capabilities; /* what its workers must be able to hold a job to: sched/proto/exec_options.h */
	uint64_t serial; /* from 1; no other of these turns ever has it */
	SLIST_HEAD(, job_flow) flows;
	bool blocked;
	bool group_full;                    /* for its group is full */
	LIST_ENTRY(job_class) blocked_link; /* that are blocked */
};

struct job_flow {
	struct queue_node node; /* first; as old as its oldest job */
	struct stamp_list jobs;
	struct submitter *submitter;
	struct job_class *job_class;
	SLIST_ENTRY(job_flow) class_link; /* of the class */
	uint32_t ref_count;               /* jobs that wait or may come back */
};

struct submitter {
	struct queue_node node; /* first; as old as his last turn */
	struct stamp_list flows;
	uint32_t uid;
	uint32_t priority;
	uint32_t ref_count;          /* lines */
	SLIST_ENTRY(submitter) link; /* of the priority */
};

struct fair_queue {
	struct worker_table *workers; /* who knows the groups */
	struct stamp_list ready[JOB_PRIORITY_MAX + 1];
	SLIST_HEAD(, submitter) submitters[JOB_PRIORITY_MAX + 1];
	void *classes;              /* <search.h>, by what they ask */
	uint64_t last_class_serial; /* of them, so far */
	LIST_HEAD(, job_class) blocked;
	uint64_t round_stamp;   /* turns, so far */
	uint64_t table_version; /* of the crew, when it was last looked at */
	uint32_t count;         /* jobs that wait */
};

void fair_queue_init(struct fair_queue *queue, struct worker_table *workers);
/* Whoever waits need not be there any more. */
void fair_queue_fini(struct fair_queue *queue);
/* Where such a job belongs, until fair_queue_unref_flow. */
struct job_flow *fair_queue_ref_flow(struct fair_queue *queue, const char *group,
				     struct bytes constraints, uint32_t required_capabilities,
				     uint32_t uid, uint32_t priority);
void fair_queue_unref_flow(struct fair_queue *queue, struct job_flow *flow);
/* A job that comes back (its worker was lost) goes to where its age belongs. */
void fair_queue_add(struct fair_queue *queue, struct job_flow *flow, struct queue_node *node,
		    uint64_t stamp);
void fair_queue_remove(struct fair_queue *queue, struct job_flow *flow, struct queue_node *node);
/* Whose turn it is; NULL when nobody waits whose class is not blocked. */
struct queue_node *fair_queue_first(const struct fair_queue *queue);
/* The submitter had his turn. */
void fair_queue_mark_served(struct fair_queue *queue, struct job_flow *flow);
void fair_queue_block(struct fair_queue *queue, struct job_class *job_class, bool group_full);
void fair_queue_unblock(struct fair_queue *queue,
			struct job_class *job_class); /* harmless when it is not blocked */
void fair_queue_unblock_all(struct fair_queue *queue);

#endif
