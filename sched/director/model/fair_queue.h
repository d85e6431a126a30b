/* The queue of jobs awaiting placement.
 *
 * Higher priorities go first, and preemptible jobs last.
 * Within a priority, submitters are served round-robin, so a user with
 * ten thousand jobs cannot starve a user with one; with fair share, by their owner's rank. Each
 * submitter's jobs go oldest first.
 *
 * Jobs with the same placement requirements form a class. A class that cannot be placed is blocked:
 * its jobs are skipped, without delaying others, until something changes for it. So are the jobs
 * that would exceed their owner's limits. A scheduling pass therefore costs in proportion to the
 * jobs it can start, not to the queue length.
 *
 *     ready             submitters, by priority and then least recently served first
 *       submitter       its flows, ordered by their oldest job
 *         flow          its jobs of one priority and class, oldest first
 *
 * A class can have a flow for each of thousands of owners. Only its first few are blocked and
 * unblocked with it. The others are in its overflow, and come out one by one as their turn comes.
 *
 * While a worker is paused for an owner, its flows can be placed differently from the others of their
 * class. Each then gets a private copy of the class when its turn comes. So does a flow whose jobs
 * run alone, if its owner has limits, and one whose jobs save results, while any owner has no room.
 *
 * The lists are intrusive: adding a job to a flow allocates nothing, and any job can be removed.
 *
 * Invariants:
 *  1. A flow that has a job is in one tree (enum flow_state). A submitter is in `ready` exactly
 *     while its `flows` are not empty and it is not known to be at its limit.
 *  2. No class is blocked without an active flow.
 *  3. A worker is held only for an active flow.
 *  4. The stamp of a flow in an overflow is at most its submitter's position in `ready`. */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

#include "core/base/bytes.h"
#include "sched/director/model/flow_tree.h"
#include "sched/director/model/owner_table.h"
#include "sched/director/model/queue.h"
#include "sched/director/model/worker_room.h"

/* What a job needs from the workers that exist. That is its size, unless it is larger than all of
 * them: then it needs what the largest has, and runs there alone. */
struct job_need {
	struct job_size size;
	bool alone;
};

#define WAIT_BITS_WORKERS 62u
#define WAIT_BIT_GROUP    (UINT64_C(1) << WAIT_BITS_WORKERS)
#define WAIT_BIT_GANG     (UINT64_C(2) << WAIT_BITS_WORKERS)

/* Ranks differ a little all the time. A hold that gave way to each would never be met. */
#define OUTRANK_FACTOR 1.1

/* The workers that a job stays away from (sched/director/placement/avoidance.h). */
enum avoidance {
	AVOID_NONE,
	AVOID_PAUSED,
	AVOID_FOR_RETRY, /* those, and the class's failed_worker */
};

/* What a blocked class waits for. */
struct class_block {
	/* The wait bits of the workers that could run it, or WAIT_BIT_GROUP if its group is full.
	 * A gang has WAIT_BIT_GANG instead. 0 if too few workers could. */
	uint64_t wait_mask;
	struct job_need need;
	enum bottleneck bottleneck;
	enum avoidance avoidance;
	bool needs_slot; /* its first job cannot be pre-assigned */
};

/* Not a worker's capability: the bit in a class's `required_capabilities` for jobs that save
 * results and have not started, and so need room for them. */
#define NEEDS_RESULT_ROOM (UINT32_C(1) << 31)
/* Likewise, for those of them that have inputs. */
#define NEEDS_ROOM_AS_DEPENDENT (UINT32_C(1) << 30)
#define RESULT_ROOM_BITS        (NEEDS_RESULT_ROOM | NEEDS_ROOM_AS_DEPENDENT)

struct job_class {
	struct flow_node node; /* must be first; has the stamp of the first flow in `overflow` */
	bool is_open;          /* in the queue's `open_classes` */
	struct worker_group *group;
	struct bytes constraints; /* see sched/director/model/constraint.h */
	/* EXEC_CAP_* bits. */
	uint32_t required_capabilities;
	struct job_size size;
	struct job_size node_size; /* of all its tasks on one worker */
	struct id failed_worker;   /* for retries, where their last attempt failed; else id_none */
	uint64_t serial;           /* unique within the queue, from 1 */
	uint32_t ref_count;        /* flows */
	LIST_HEAD(, job_flow) active;
	uint32_t active_count;
	struct flow_tree overflow;
	bool blocked;
	struct class_block block;         /* the latest */
	TAILQ_ENTRY(job_class) gang_link; /* while it is a blocked gang */
	/* Since one of its jobs last started. */
	bool has_waited;
	uint64_t plan_position; /* the highest of its flows' */
};

enum flow_state {
	FLOW_EMPTY,
	FLOW_ACTIVE,   /* in its submitter's `flows` or `blocked`, according to its class */
	FLOW_LIMITED,  /* in its submitter's `flows`, marked with the limit that it last exceeded */
	FLOW_OVERFLOW, /* in its class's `overflow`, with its submitter's position as its stamp */
};

struct job_flow {
	struct flow_node node;  /* must be first; has the stamp of the oldest job */
	struct flow_tree *tree; /* the one that it is in, or NULL */
	struct stamp_list jobs;
	struct submitter *submitter;
	struct job_class *job_class; /* one of the next two */
	struct job_class *shared_class;
	struct job_class *private_class; /* owned; NULL until it is first needed */
	enum flow_state state;
	LIST_ENTRY(job_flow) class_link; /* while it is active */
	LIST_ENTRY(job_flow) submitter_link;
	uint32_t ref_count;  /* jobs that are queued or may be requeued */
	uint32_t job_count;  /* in `jobs` */
	uint32_t hold_count; /* workers held for it */
	/* Since one of its jobs last started. */
	uint64_t plan_position;
	uint32_t passed_count; /* by smaller jobs */
	bool is_large;         /* it waits, and a job that fits more easily could keep it waiting */
	/* If its jobs run alone under limits, the worker that those count. Owned; otherwise NULL. */
	struct resources *whole_worker;
	const struct owner_table *owners;
};

/* One owner's jobs of one priority. */
struct submitter {
	struct flow_node node; /* must be first; the stamp is its position in `ready` */
	bool is_ready;
	bool at_limit;  /* all of `flows` exceed the owner's limits */
	uint64_t round; /* the round_stamp of its last turn */
	struct flow_tree flows, blocked;
	LIST_ENTRY(submitter) blocked_link;
	bool in_blocked_list;
	struct owner_entry *owner;
	uint32_t level;   /* the priority, and above all of those unless the jobs are preemptible */
	uint64_t turn_us; /* when its last turn for reservations ended */
	uint32_t turn_gangs; /* started in the current one */
	LIST_HEAD(, job_flow) all_flows;
	LIST_ENTRY(submitter) owner_link;
};

struct fair_queue {
	struct worker_table *workers; /* owns the groups */
	struct owner_table owners;
	struct flow_tree ready;
	struct flow_tree open_classes; /* those that have an overflow and are not blocked */
	void *flows;                   /* tsearch tree by class and submitter */
	void *classes;                 /* tsearch tree by requirements */
	uint64_t last_class_serial;
	/* Submitters with blocked flows. Those that have none left are removed lazily. */
	LIST_HEAD(, submitter) blocked;
	uint64_t last_flow_serial, last_blocked_serial;
	uint32_t avoiding_flows; /* those of retries, or with a private class */
	uint32_t hold_count;     /* held workers */
	uint64_t round_stamp;    /* logical clock that orders the submitters */
	uint64_t table_version;  /* workers->version at the last placement_unblock */
	uint32_t count;          /* queued jobs, including blocked ones */
	bool limits_eased;       /* for an owner that waits_for_whole_worker */

	/* For sched/director/placement/planner.h. */
	uint64_t version;          /* incremented by each change that could affect the plan */
	uint64_t plan_position;    /* the latest */
	struct job_flow *due_flow; /* the first holder that can start now, or NULL */
	bool has_lost_hold;        /* since the last plan */
	uint32_t waiting_flows, large_flows;
	uint32_t preemptible_count, preemptible_running;
	TAILQ_HEAD(, job_class) blocked_gangs;
	uint32_t blocked_gang_count;
};

void fair_queue_init(struct fair_queue *queue, struct worker_table *workers);
/* Does not touch the queued nodes, which may already be freed. */
void fair_queue_fini(struct fair_queue *queue);
/* Find or create the flow for such a job. Release it with fair_queue_unref_flow. */
struct job_flow *fair_queue_ref_flow(struct fair_queue *queue, const char *group,
				     struct bytes constraints, uint32_t required_capabilities,
				     const struct job_size *size, const char *owner_key,
				     uint32_t priority);
/* The same for the flow that differs from `flow` only in its class's failed_worker. */
struct job_flow *fair_queue_ref_retry_flow(struct fair_queue *queue, const struct job_flow *flow,
					   struct id failed_worker);
void fair_queue_unref_flow(struct fair_queue *queue, struct job_flow *flow);
/* Insert in stamp order, so that a requeued job regains its position. */
void fair_queue_add(struct fair_queue *queue, struct job_flow *flow, struct queue_node *node,
		    uint64_t stamp);
void fair_queue_remove(struct fair_queue *queue, struct job_flow *flow, struct queue_node *node);
/* The next job to place, or NULL if every job is blocked or would exceed its owner's limits. */
struct queue_node *fair_queue_first(struct fair_queue *queue);
/* Whether the flow has a job that is neither blocked nor over its owner's limits. */
bool fair_queue_is_ready(const struct fair_queue *queue, const struct job_flow *flow);
/* Of the ready flows that are equal to the first in priority and fair share, the one whose job asks
 * for the least time over all its tasks. Only the next few submitters are searched. */
struct job_flow *fair_queue_smallest(const struct fair_queue *queue, struct job_flow *first);
/* Accepts the flows that some worker could run. */
flow_filter flow_may_start;
/* Make the flow active or limited, according to its owner's usage now. */
void fair_queue_recheck_limits(struct fair_queue *queue, struct job_flow *flow);
/* Release all that is held or claimed. */
void fair_queue_clear_plan(struct fair_queue *queue);
/* Move the flow's submitter to the end of the rotation, and release its holds. */
void fair_queue_mark_served(struct fair_queue *queue, struct job_flow *flow);
void fair_queue_block(struct fair_queue *queue, struct job_class *job_class,
		      const struct class_block *block);
/* Does nothing if the class is not blocked. */
void fair_queue_unblock(struct fair_queue *queue, struct job_class *job_class);
void fair_queue_unblock_all(struct fair_queue *queue);
void fair_queue_prune_blocked(struct fair_queue *queue);

/* Count an attempt of the flow as assigned, or no longer. */
void fair_queue_add_running(struct fair_queue *queue, const struct job_flow *flow,
			    const struct job_size *held);
void fair_queue_remove_running(struct fair_queue *queue, const struct job_flow *flow,
			       const struct job_size *held);
/* Bring the owner's fair-share rank up to date. */
void fair_queue_charge(struct fair_queue *queue, struct owner_entry *owner);
/* Call when the owner's limits have changed, or the rank may have fallen. Visits each flow. */
void fair_queue_reorder(struct fair_queue *queue, struct owner_entry *owner);
/* Give the flow its private class if it needs that, and otherwise the shared one.
 * Returns true if that is a change. */
bool fair_queue_update_class(struct fair_queue *queue, struct job_flow *flow);
/* Call when the workers that the owner's jobs avoid change. Visits each flow. */
void fair_queue_reconsider(struct fair_queue *queue, const struct owner_entry *owner);

/* --- Holds and limits (queue_holds.c) --- */

/* Whether the jobs of `a` must not wait for those of `b`, by priority or by fair share. */
bool submitter_outranks(const struct submitter *a, const struct submitter *b);
/* Whether the hold restricts the submitter's jobs, unless they are earlier in the plan. */
bool worker_hold_binds(const struct worker_hold *hold, const struct submitter *submitter);
bool limit_hold_binds(const struct limit_hold *hold, const struct submitter *submitter);
/* Replace the worker's hold. One without a flow releases the worker. */
void fair_queue_set_hold(struct fair_queue *queue, struct worker_entry *worker,
			 const struct worker_hold *hold);
void fair_queue_release_workers(struct fair_queue *queue, const struct job_flow *flow);
/* What the owner's limits count for the flow's next job. It borrows from the flow. */
struct job_size job_flow_counted_size(const struct job_flow *flow);
/* The owner's limit that keeps `count` such jobs from starting, or BOUND_NONE. */
struct limit_excess job_flow_find_excess(const struct job_flow *flow, uint32_t count);
bool fair_queue_is_within_limits(const struct fair_queue *queue, const struct job_flow *flow);
/* The group whose max_active keeps the next one waiting, or NULL. */
const struct worker_group *job_flow_full_group(const struct worker_table *table,
					       const struct job_flow *flow);
/* Whether both kinds of limit allow the next `count` jobs together. */
bool fair_queue_allows(const struct fair_queue *queue, const struct job_flow *flow, uint32_t count);
