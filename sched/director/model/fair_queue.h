/* The queue of jobs awaiting placement.
 *
 * Higher priorities go first. Within a priority, submitters are served round-robin, so a user with
 * ten thousand jobs cannot starve a user with one. Each submitter's jobs go oldest first.
 *
 * Jobs with the same placement requirements form a class. A class that cannot be placed is blocked:
 * its jobs are skipped, without delaying others, until something changes for it. A scheduling pass
 * therefore costs in proportion to the jobs it can start, not to the queue length.
 *
 *     ready[priority]   submitters, least recently served first
 *       submitter       its flows, ordered by their oldest job
 *         flow          its jobs of one priority and class, oldest first
 *
 * The lists are intrusive: adding a job to a flow allocates nothing, and any job can be removed.
 *
 * Invariants:
 *  1. A flow is in its submitter's list exactly while it has a job and its class is not blocked.
 *     A submitter is in `ready` exactly while it has such a flow.
 *  2. No class is blocked while the queue is empty. */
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
	struct bytes constraints; /* see sched/director/model/constraint.h */
	/* EXEC_CAP_* bits. */
	uint32_t required_capabilities;
	uint64_t serial; /* unique within the queue, from 1 */
	SLIST_HEAD(, job_flow) flows;
	bool blocked;
	bool group_full; /* blocked by the group's max_active */
	LIST_ENTRY(job_class) blocked_link;
};

struct job_flow {
	struct queue_node node; /* must be first; has the stamp of the oldest job */
	struct stamp_list jobs;
	struct submitter *submitter;
	struct job_class *job_class;
	SLIST_ENTRY(job_flow) class_link;
	uint32_t ref_count; /* jobs that are queued or may be requeued */
};

struct submitter {
	struct queue_node node; /* must be first; has the round_stamp of its last turn */
	struct stamp_list flows;
	uint32_t uid;
	uint32_t priority;
	uint32_t ref_count; /* flows */
	SLIST_ENTRY(submitter) link;
};

struct fair_queue {
	struct worker_table *workers; /* owns the groups */
	struct stamp_list ready[JOB_PRIORITY_MAX + 1];
	SLIST_HEAD(, submitter) submitters[JOB_PRIORITY_MAX + 1];
	void *classes; /* tsearch tree by requirements */
	uint64_t last_class_serial;
	LIST_HEAD(, job_class) blocked;
	uint64_t round_stamp;   /* logical clock that orders the submitters */
	uint64_t table_version; /* workers->version at the last placement_unblock */
	uint32_t count;         /* queued jobs, including blocked ones */
};

void fair_queue_init(struct fair_queue *queue, struct worker_table *workers);
/* Does not touch the queued nodes, which may already be freed. */
void fair_queue_fini(struct fair_queue *queue);
/* Find or create the flow for such a job. Release it with fair_queue_unref_flow. */
struct job_flow *fair_queue_ref_flow(struct fair_queue *queue, const char *group,
				     struct bytes constraints, uint32_t required_capabilities,
				     uint32_t uid, uint32_t priority);
void fair_queue_unref_flow(struct fair_queue *queue, struct job_flow *flow);
/* Insert in stamp order, so that a requeued job regains its position. */
void fair_queue_add(struct fair_queue *queue, struct job_flow *flow, struct queue_node *node,
		    uint64_t stamp);
void fair_queue_remove(struct fair_queue *queue, struct job_flow *flow, struct queue_node *node);
/* The next job to place, or NULL if the queue is empty or all classes are blocked. */
struct queue_node *fair_queue_first(const struct fair_queue *queue);
/* Move the flow's submitter to the end of the rotation. */
void fair_queue_mark_served(struct fair_queue *queue, struct job_flow *flow);
void fair_queue_block(struct fair_queue *queue, struct job_class *job_class, bool group_full);
/* Does nothing if the class is not blocked. */
void fair_queue_unblock(struct fair_queue *queue, struct job_class *job_class);
void fair_queue_unblock_all(struct fair_queue *queue);

#endif
