/* The jobs that wait for a worker, grouped so that the planner can treat equal ones alike.
 *
 *     owner
 *       submitter       its jobs of one priority
 *         flow          those of one class, oldest first; an array has a flow to itself
 *           class       what they need; shared between owners
 *             selector  the workers that they may use; shared between sizes and timeouts
 *
 * The queue knows the order within a flow, and which flow is first (submitter_heap.h). For the rest, see
 * sched/director/placement/planner.h. Running jobs keep their flow.
 *
 * A flow that too few workers could hold even when idle is marked as unplaceable, until the workers
 * change. Neither a plan nor a start visits it, so its kept place is brought up to date only when
 * needed. */
#pragma once

#include <stdint.h>
#include <sys/queue.h>

#include "core/base/bytes.h"
#include "sched/director/model/here_site.h"
#include "sched/director/model/owner_table.h"
#include "sched/director/model/postponed_starts.h"
#include "sched/director/model/stamp_list.h"
#include "sched/director/model/submitter_heap.h"
#include "sched/director/model/turn.h"
#include "sched/director/model/worker_table.h"
#include "sched/shared/proto/messages/job_authors.h"

/* What a job needs from the workers that exist. That is its size, unless it is larger than all of
 * them: then it needs what the largest has, and runs there alone. */
struct job_need {
	struct job_size size;
	bool alone;
};

/* Not a worker's capability: the bit in a class's `required_capabilities` for jobs that save
 * results and have not started, and so need room for them. */
#define NEEDS_RESULT_ROOM (UINT32_C(1) << 31)
/* Likewise, for those of them that have inputs. */
#define NEEDS_ROOM_AS_DEPENDENT (UINT32_C(1) << 30)
#define RESULT_ROOM_BITS        (NEEDS_RESULT_ROOM | NEEDS_ROOM_AS_DEPENDENT)

/* A cache of sched/director/placement/eligibility.h. */
struct eligible_workers {
	uint64_t serial;        /* of the selector or flow that has it */
	uint64_t table_version; /* 0 until it is first computed */
	uint64_t *bits;         /* owned; by worker_entry.table_index; NULL if there is none */
};

struct worker_selector {
	struct worker_group *group;
	struct bytes constraints;
	uint32_t required_capabilities;
	bool skips_gpu_only; /* workers that are kept for GPU jobs */
	uint32_t ref_count;  /* classes */

	struct eligible_workers eligible;
	/* Of those. */
	const struct worker_entry *largest;
	int64_t least_cpu_percent, least_memory;
	bool has_failed_prolog;
	bool lacks_isolation;         /* some take only their own user's jobs */
	struct node_user common_user; /* if so, all of them take this one's */
};

struct job_class {
	struct worker_selector *selector;
	struct worker_group *group;
	struct bytes constraints;       /* see sched/director/model/constraint.h */
	uint32_t required_capabilities; /* EXEC_CAP_* bits */
	struct job_size size;
	struct job_size node_size; /* of all its tasks on one worker */
	struct id failed_worker;   /* for retries, where their last attempt failed; else id_none */
	struct id pinned_worker;   /* the one that has the jobs' workdir, or id_none */
	uint64_t later_than_us;    /* see failure_streaks_later_than(); 0 for most */
	struct bytes refusers;     /* ids of the workers that have refused the jobs' input */
	struct here_site *site;    /* NULL unless the jobs have `--here` */
	uint64_t serial;           /* unique within the queue, from 1 */
	uint32_t ref_count;        /* flows */
	struct fair_queue *queue;
	LIST_HEAD(, job_flow) placeable_flows;
	LIST_ENTRY(job_class) placeable_link; /* while it has one */

	/* A cache of sched/director/placement/eligibility.h. */
	bool is_too_large;        /* for the selector's workers */
	uint64_t workers_version; /* see fair_queue_workers_version(); 0 at first */
};

/* A cache for a flow that its selector does not describe. */
struct flow_eligibility {
	struct eligible_workers eligible;
	uint64_t queue_version; /* the queue's eligibility_version */
	struct job_need need;
	/* If its jobs run alone under limits, the worker that those count until they have one. */
	struct resources whole_worker;
};

/* The limits that can apply to one job. */
enum limit_scope { SCOPE_OWNER, SCOPE_CLUSTER, SCOPE_GROUP, SCOPE_ARRAY, SCOPE_COUNT };

/* A reservation within a limit that kept a flow's first job from starting. */
struct limit_wait {
	uint64_t plan_serial, eligibility_version; /* valid while these are the queue's */
	enum limit_scope scope;
	enum owner_bound bound; /* for SCOPE_OWNER: what there was too little of */
	struct id holder;
};

struct job_flow {
	struct stamp_list jobs;
	uint32_t job_count;
	uint32_t ref_count; /* jobs that are queued or may be requeued */
	uint64_t serial;    /* unique within the queue, from 1 */
	struct submitter *submitter;
	struct job_class *job_class;
	struct id array; /* id_none unless this is an array's flow */
	LIST_ENTRY(job_flow) submitter_link;
	TAILQ_ENTRY(job_flow) waiting_link;   /* while it has a job */
	TAILQ_ENTRY(job_flow) placeable_link; /* likewise, unless it is_unplaceable */
	LIST_ENTRY(job_flow) class_link;      /* likewise */
	bool is_unplaceable;
	/* For an array; set by sched/director/control/results/result_quota.c. */
	bool needs_output_room; /* it has unread output, and would add to it */
	bool lacks_output_records; /* and its owner's elements with such fill their share of the state */
	uint64_t kept_as_of_us;       /* if so, or if empty: the last start that `kept` reflects */
	uint64_t last_stamp;          /* of the job that was removed last */
	uint32_t postponed_count;     /* its first jobs, in the queue's `postponed` */
	uint32_t plan_index;          /* in the last snapshot that had it */
	struct kept_place kept;       /* of the first job after those */
	struct flow_eligibility *own; /* owned; NULL until it is needed */
	struct limit_wait limit_wait;
	const struct owner_table *owners;
	struct job_authors authors; /* see sched/director/model/record_authors.h */
};

struct submitter {
	struct owner_entry *owner;
	uint32_t level; /* by priority: preemptible jobs, then others, then those with `always` */
	struct turn turn;
	LIST_HEAD(, job_flow) all_flows;
	TAILQ_HEAD(, job_flow) waiting_flows;
	TAILQ_HEAD(, job_flow) placeable_flows; /* the unmarked ones, in the same order */
	uint32_t unplaceable_count;
	uint64_t workers_version;     /* for which the marks hold */
	struct turn_log missed_turns; /* by the marked flows */
	LIST_ENTRY(submitter) owner_link;
	uint32_t heap_index;            /* in the queue's `order`, or 0 */
	struct queue_position earliest; /* a lower bound of its position */
};

struct fair_queue {
	struct worker_table *workers; /* owns the groups */
	struct owner_table owners;
	void *flows, *classes, *selectors; /* tsearch trees */
	struct here_sites sites;
	uint64_t last_serial;
	uint32_t count; /* of jobs; an array is one */
	uint32_t waiting_flow_count, waiting_gang_count;
	uint32_t preemptible_running;
	struct postponed_starts postponed;
	struct submitter_heap order;
	LIST_HEAD(, job_class) placeable_classes; /* those that have a placeable flow */
	uint64_t marks_version; /* the workers' version at which all marks were last checked */

	uint64_t version; /* incremented by each change that could affect the plan */
	/* Incremented when a flow's own eligibility may have changed, but the worker table has not. */
	uint64_t eligibility_version;
	uint64_t plan_serial; /* of the latest plan */
};

/* What distinguishes one flow from another. The pointers are borrowed. */
struct flow_key {
	const char *group;
	struct bytes constraints;
	uint32_t required_capabilities;
	struct job_size size;
	struct id failed_worker, pinned_worker, array;
	struct bytes refusers;
	uint64_t site; /* its key, or 0 */
	uint64_t later_than_us;
	const char *owner;
	uint32_t priority;
	struct job_authors authors;
};

void fair_queue_init(struct fair_queue *queue, struct worker_table *workers);
/* Does not touch the queued nodes, which may already be freed. */
void fair_queue_fini(struct fair_queue *queue);
/* Find or create the flow. Release it with fair_queue_unref_flow. */
struct job_flow *fair_queue_ref_flow(struct fair_queue *queue, const struct flow_key *key);
void fair_queue_unref_flow(struct fair_queue *queue, struct job_flow *flow);
struct flow_key job_flow_key(const struct job_flow *flow);

/* Insert in stamp order, so that a requeued job regains its position. */
void fair_queue_add(struct fair_queue *queue, struct job_flow *flow, struct queue_node *node,
		    uint64_t stamp);
void fair_queue_remove(struct fair_queue *queue, struct job_flow *flow, struct queue_node *node);
/* Call after turn_record_start(), once the started jobs have left the queue or are postponed. */
void submitter_update_places(struct submitter *submitter);
/* Take a waiting flow out of `placeable_flows`. */
void job_flow_mark_unplaceable(struct job_flow *flow);
/* Changes with the worker table, and with each fair_queue_reconsider(). Never 0. */
uint64_t fair_queue_workers_version(const struct fair_queue *queue);
/* Put all marked flows back if that version has changed. Call before reading `placeable_flows`. */
void submitter_expire_marks(struct submitter *submitter, const struct fair_queue *queue);
/* Forget the turns and places that lie after `wall_us`. */
void fair_queue_rewind(struct fair_queue *queue, uint64_t wall_us);

/* Count an attempt of the flow as assigned, or no longer. */
void fair_queue_add_running(struct fair_queue *queue, const struct job_flow *flow,
			    const struct job_size *held);
void fair_queue_remove_running(struct fair_queue *queue, const struct job_flow *flow,
			       const struct job_size *held);
/* Bring the owner's fair-share use up to date. */
void fair_queue_charge(struct fair_queue *queue, struct owner_entry *owner);
/* Call when anything else has changed that a snapshot reads. */
void fair_queue_request_plan(struct fair_queue *queue);
/* Call when an owner's limits have changed, a worker's slots, or the workers that some jobs avoid or
 * wait for. */
void fair_queue_reconsider(struct fair_queue *queue);

/* What the owner's limits count for the flow's next job. It borrows from the flow. */
struct job_size job_flow_counted_size(const struct job_flow *flow);
/* The owner's limit that the job would exceed beside the running ones, or BOUND_NONE. */
struct limit_excess job_flow_find_excess(const struct job_flow *flow);
/* The job for which the last plan kept room within such a limit of the flow, or id_none. */
struct id job_flow_limit_holder(const struct fair_queue *queue, const struct job_flow *flow,
				enum limit_scope scope);
/* Whether its owner or a group limits what runs at once. */
bool job_flow_has_limits(const struct worker_table *table, const struct job_flow *flow);
/* The group whose max_active the next one would exceed, or NULL. */
const struct worker_group *job_flow_full_group(const struct worker_table *table,
					       const struct job_flow *flow);
