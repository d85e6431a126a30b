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
 *  1. A flow that has a job is in one of its submitter's trees, depending on whether its class is
 *     blocked. A submitter is in `ready` exactly while it has a flow that is not blocked.
 *  2. No class is blocked without a queued job.
 *  3. A worker is held only for a flow that has a job. */
#ifndef SCHED_DIRECTOR_MODEL_FAIR_QUEUE_H
#define SCHED_DIRECTOR_MODEL_FAIR_QUEUE_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

#include "core/base/bytes.h"
#include "core/base/limits.h"
#include "sched/director/model/flow_tree.h"
#include "sched/director/model/queue.h"
#include "sched/director/model/worker_table.h"

/* What a job needs from the workers that exist. That is its size, unless it is larger than all of
 * them: then it needs what the largest has, and runs there alone. */
struct job_need {
	struct job_size size;
	bool alone;
};

#define WAIT_BITS_WORKERS 63u
#define WAIT_BIT_GROUP    (UINT64_C(1) << WAIT_BITS_WORKERS)

/* What a blocked class waits for. */
struct class_block {
	/* The wait bits of the workers that could run it, or WAIT_BIT_GROUP if its group is full. */
	uint64_t wait_mask;
	struct job_need need;
	enum bottleneck bottleneck;
	bool needs_slot; /* its first job cannot be pre-assigned */
};

struct job_class {
	struct worker_group *group;
	struct bytes constraints; /* see sched/director/model/constraint.h */
	/* EXEC_CAP_* bits. */
	uint32_t required_capabilities;
	struct job_size size;
	uint32_t queued_count;
	uint64_t serial; /* unique within the queue, from 1 */
	SLIST_HEAD(, job_flow) flows;
	bool blocked;
	struct class_block block; /* the latest */
};

struct job_flow {
	struct flow_node node;  /* must be first; has the stamp of the oldest job */
	struct flow_tree *tree; /* the one that it is in, or NULL */
	struct stamp_list jobs;
	struct submitter *submitter;
	struct job_class *job_class;
	SLIST_ENTRY(job_flow) class_link;
	uint32_t ref_count;  /* jobs that are queued or may be requeued */
	uint32_t hold_count; /* workers held for it */
	uint64_t next_hold_us;
	uint64_t served_us;
};

struct submitter {
	struct queue_node node; /* must be first; has the round_stamp of its last turn */
	struct flow_tree flows, blocked;
	LIST_ENTRY(submitter) blocked_link;
	bool in_blocked_list;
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
	/* Submitters with blocked flows. Those that have none left are removed lazily. */
	LIST_HEAD(, submitter) blocked;
	uint64_t last_flow_serial, last_blocked_serial;
	uint32_t hold_count;    /* held workers */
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
				     const struct job_size *size, uint32_t uid, uint32_t priority);
void fair_queue_unref_flow(struct fair_queue *queue, struct job_flow *flow);
/* Insert in stamp order, so that a requeued job regains its position. */
void fair_queue_add(struct fair_queue *queue, struct job_flow *flow, struct queue_node *node,
		    uint64_t stamp);
void fair_queue_remove(struct fair_queue *queue, struct job_flow *flow, struct queue_node *node);
/* The next job to place, or NULL if the queue is empty or all classes are blocked. */
struct queue_node *fair_queue_first(const struct fair_queue *queue);
/* Move the flow's submitter to the end of the rotation, and release its holds. */
void fair_queue_mark_served(struct fair_queue *queue, struct job_flow *flow);
void fair_queue_block(struct fair_queue *queue, struct job_class *job_class,
		      const struct class_block *block);
/* Does nothing if the class is not blocked. */
void fair_queue_unblock(struct fair_queue *queue, struct job_class *job_class);
void fair_queue_unblock_all(struct fair_queue *queue);
void fair_queue_prune_blocked(struct fair_queue *queue);
/* Replace the worker's hold. One without a flow releases the worker. */
void fair_queue_set_hold(struct fair_queue *queue, struct worker_entry *worker,
			 const struct worker_hold *hold);

#endif
