/* The in-memory index of jobs, in the orders that scheduling needs. It is derived from the job
 * records and never persisted. Every scheduler keeps its index current as it applies batches, and
 * any entry can be rebuilt from its record.
 *
 * Invariants:
 *  1. There is one entry for each job in the state and for each pending submit.
 *  2. At most one uncommitted batch, `pending_token`, changes a job. The entry then shows the state
 *     after that commit, and no other decision about the job is made until then.
 *  3. A job is in the fair queue exactly while it is queued, and not an element of a stopped array.
 *     It keeps its place and its reservation there during a change, but cannot start. If it has a
 *     shared workdir, it is also in that worker's `pinned_jobs`. A job is in the timer heap while it
 *     is scheduled with no pending change.
 *  4. A job is in a worker's list, exactly while it is assigned. It uses one slot and its allocation,
 *     unless it has vacated them. A job with `always` uses only its allocation.
 *  5. In a parallel block each step has its own entry, chained to the job's. Then 3 and 4 apply to
 *     the step entries instead of the job's, and they share its pending_token.
 *  6. An array is in the fair queue while it has an element left to start (array_index.h), and
 *     does not await its reader.
 *  7. A retry that waits for another worker is in a flow whose class has a failed_worker. It is in
 *     retry_timers exactly while it is in the fair queue. */
#pragma once

#include "core/base/crc.h"
#include "sched/director/model/always_list.h"
#include "sched/director/model/array_index.h"
#include "sched/director/model/attempt_state.h"
#include "sched/director/model/dependency_index.h"
#include "sched/director/model/fair_queue.h"
#include "sched/director/model/job_history.h"
#include "sched/director/model/job_order.h"
#include "sched/director/model/run_estimate.h"
#include "sched/director/model/tailq.h"
#include "sched/director/model/timer_heap.h"
#include "sched/director/model/worker_table.h"
#include "sched/shared/job/job.h"
#include "sched/shared/state/kv.h"

struct parallel_step;  /* sched/shared/job/parallel_steps.h */
struct pending_submit; /* sched/director/model/pending_submit.h */

/* What the job's own record says about its result files, once it has ended. */
enum results_fate { RESULTS_ABSENT, RESULTS_UNCLAIMED, RESULTS_CONFIRMED, RESULTS_DELETED };

/* False if the workers have reported that the ended job left no result files. */
bool job_may_have_results(const struct job *job);

struct job_entry {
	struct queue_node queue_node; /* must be first: nodes are cast to entries */
	struct job_flow *flow;        /* NULL once the job has ended */
	struct timer_node timer;
	struct history_node history;
	struct id id;
	struct id worker_id; /* if queued: the worker it is pinned to, or id_none */
	struct id room;      /* of a job with `always`; see placement/kept_room.h */
	uint64_t worker_boot;
	uint64_t submitted_us;
	uint64_t queue_us; /* the place in the queue: submitted_us, or earlier after a rewind */
	union {
		uint64_t due_us; /* while it is scheduled */
		uint64_t
			started_us; /* while it is assigned; 0 until its worker reports the start */
	};
	uint64_t assigned_us;  /* the stamp of the current attempt's assignment */
	uint64_t run_start_us; /* that, less the time that earlier steps ran */
	uint64_t preempted_us; /* when this director preempted the job; otherwise 0 */
	uint64_t ended_us;
	uint32_t kill_after_ms;
	uint32_t lease_ms;        /* its own, or 0 */
	uint32_t results_keep_s;  /* 0 if its workers did not say; TERM_S for KEEP_UNTIL_FETCHED */
	uint32_t results_until_s; /* results.until_us, rounded up; UINT32_MAX for no term */
	uint32_t record_size;     /* estimated, and only if it has results or unread output */
	uint32_t owner_hash;  /* of an array, an ended job or one with files; owner_key_hash() */
	uint32_t results_kib; /* results.bytes, rounded up; 0 for an array */
	uint32_t output_kib;  /* of its last attempt, if it has results */
	uint32_t unread_kib;  /* results.output_bytes, rounded up */
	uint64_t pending_token;
	struct pending_submit *pending_submit;
	struct worker_entry *worker;
	struct allocation *allocation;     /* owned; NULL until a job with a size is assigned */
	LIST_ENTRY(job_entry) worker_link; /* in its worker's `jobs` or `pinned_jobs` */
	TAILQ_ENTRY(job_entry) link;       /* in a job_list or the free list */
	struct job_entry *parent;          /* the job's entry, if this is a parallel step */
	/* In a job's entry, its first parallel step; in a step's, the next one. */
	struct job_entry *next_step;
	enum job_state state;
	uint32_t step;
	uint32_t attempt;
	uint8_t on_lost; /* enum on_lost */
	uint8_t priority;
	uint8_t delivery; /* enum delivery */
	uint8_t ending;   /* enum ending */
	bool ended;
	bool has_workdir;    /* the job has a shared workdir */
	bool is_retry;       /* see job_has_start_delay() */
	bool pinned;         /* in the `pinned_jobs` of worker_id */
	bool own_placement;  /* see job_step_has_own_placement */
	bool stale;          /* assigned before its worker was removed and registered again */
	bool resolves_image; /* see ATTEMPT_RESOLVES_IMAGE */
	bool owner_session_audited : 1; /* by this director */
	bool replicate : 1, has_inputs : 1, has_moved_results : 1, has_checkpoint : 1;
	unsigned results_fate : 2;      /* enum results_fate */
	bool results_were_read : 1;     /* results.was_read */
	bool results_were_received : 1; /* by anybody, as their worker has told this director */
	bool has_scattered_results : 1; /* they are not just one archive, on worker_id */
	bool recurs : 1;                /* it is a run of a service or calendar entry */
	bool has_unpacked : 1;          /* some result files could not be packed, and stay */
	bool has_copy : 1;         /* its results have a needed copy record; for copy_records.c */
	bool copy_queued : 1;      /* for result_copies.c */
	unsigned copy_retry : 2;   /* enum copy_retry */
	bool retry_wait_ended : 1; /* for this attempt number */
	bool has_vacated : 1;      /* see job_index_vacate() */
	bool has_steps : 1;        /* more than one */
	bool has_affinity : 1;
	bool is_packing_job : 1;
	bool is_always : 1;
	bool awaits_repeat : 1;         /* for control/jobs/always_jobs.c */
	bool inherits_place : 1;        /* see placement/always_limits.h */
	unsigned name_hash : 7;         /* of job_title() */
	unsigned element_wait : 2;      /* enum element_wait */
	bool lacks_checkpoint : 1;      /* see checkpoint_needs_consent() */
	bool has_checkpoint_holder : 1; /* see checkpoint_holder() */
	bool had_checkpoint_holder : 1; /* now or earlier, so workers may have one to release */
	bool has_spare_checkpoint : 1;  /* CHECKPOINT_COPY_SPARE */
	bool has_lost_checkpoint : 1;   /* its holder cannot supply it; for checkpoint_loss.c */
	bool doubts_checkpoint : 1;     /* an attempt could not get it, so it is hashed again */
	unsigned checkpoint_move : 2;   /* enum checkpoint_move */
	bool moves_interim_results : 1; /* their copy is requested or recorded; for result_copies.c */
	unsigned save_failure : 2;      /* of the report that waits for its checkpoint */
	bool counts_as_queued : 1;      /* in its owner's `queued` */
	bool is_unreadable : 1;         /* the map has a later record, which job_decode() rejects */
	bool stages_task_end : 1;       /* see job_index_stage_task_end() */
	bool counts_as_output : 1;      /* in its array's `output_count` */
	bool awaits_reader : 1;         /* of an array; see control/arrays/array_readers.h */
	uint8_t port_shift;
	uint8_t wait_doublings; /* for retry_waits.c */
	uint32_t array_slot;    /* in the array index, for arrays and elements; otherwise 0 */
};

#define JOB_NAME_HASHES 128u

/* The job's name, or else the file name of its current program, cut to the length of a name. */
struct bytes job_title(const struct job *job);
/* The same in any case. */
uint32_t job_title_hash(struct bytes title);

static inline uint32_t job_name_hash(const char *name)
{
	return job_title_hash(bytes_str(name));
}

/* The time of a new entry in retry_timers. The index has no clock, so the director sets it. */
#define RETRY_TIMER_UNSET 1u

struct job_slab;

struct job_index {
	SLIST_HEAD(, job_slab) slabs; /* slabs avoid malloc overhead per entry */
	struct job_entry_list free_entries;
	struct job_entry **table; /* open addressing by id */
	size_t capacity;          /* a power of two, or 0 */
	size_t count;
	struct fair_queue fair_queue;
	uint32_t queued_count; /* jobs in JOB_QUEUED */
	uint32_t lacks_checkpoint_count;
	uint64_t last_term_us; /* no term of results ends later, in running time */
	struct timer_heap timers;
	struct timer_heap retry_timers; /* on the monotonic clock */
	struct dependency_index dependencies;
	struct dependency_index inputs; /* of jobs and arrays that may still run or be retried */
	/* In order of submission, except that a retried job goes to the end. Array elements are in
	 * neither this list nor the next. */
	struct job_list active;
	struct job_list ended; /* in order of ending */
	struct always_list always;
	struct job_order order; /* every job, including array elements */
	struct job_history history;
	struct array_index arrays;
	struct run_estimates estimates;
	struct worker_table *workers;
};

/* The index contains list heads, so it must not be copied or moved afterwards. */
void job_index_init(struct job_index *index, struct worker_table *workers);
void job_index_fini(struct job_index *index);
struct job_entry *job_index_find(const struct job_index *index, struct id job);
/* The entry of the attempt's parallel step if there is one, else the job's. NULL for an unknown
 * job. */
struct job_entry *job_index_find_step(const struct job_index *index, struct attempt attempt);
/* The flow for the job's current step. Release it with fair_queue_unref_flow. */
struct job_flow *job_index_ref_flow(struct job_index *index, const struct job *job);
/* Create or update the entry for `job`. */
struct job_entry *job_index_update(struct job_index *index, const struct job *job);
void job_index_remove(struct job_index *index, struct job_entry *entry);
/* Set pending_token, or clear it with 0. */
void job_index_set_pending(struct job_index *index, struct job_entry *entry, uint64_t token);
/* In place of job_index_set_pending() and job_index_update(), if the record only ends one task of
 * several that run. It updates no other task, and the record need not be applied again. */
void job_index_stage_task_end(struct job_index *index, struct job_entry *entry,
			      const struct job *job, const struct parallel_step *task,
			      uint64_t token);
/* Give the slot, the allocation and the share of limits of an assigned job to others, because its
 * worker has reported that its processes have exited. It stays in the worker's list. This is not
 * stored: a new director counts the job until the worker repeats its report. */
void job_index_vacate(struct job_index *index, struct job_entry *entry);
/* Let a retry in retry_timers return to the worker on which it failed. */
void job_index_end_retry_wait(struct job_index *index, struct job_entry *entry);
/* The worker has refused the input of the job, which is still assigned. Once the job is queued
 * again it avoids all such workers, as a retry does. Only this director remembers them. */
void job_index_add_refuser(struct job_index *index, struct job_entry *entry, struct id worker);
bool job_class_was_refused_by(const struct job_class *job_class, struct id worker);
/* Give one owner's active jobs to another. Visits every job. The keys must not be an entry's own. */
void job_index_change_owner(struct job_index *index, const char *from_key, const char *to_key);
/* Rebuild the index from the state. Records that do not decode are skipped and counted. */
void job_index_load(struct job_index *index, const struct kv *map, uint32_t *unreadable);
/* NULL unless the entry is an array. */
struct array_state *job_index_as_array(const struct job_index *index,
				       const struct job_entry *entry);
/* NULL unless the entry is an array element. */
struct array_state *job_index_parent_array(const struct job_index *index,
					   const struct job_entry *entry);
/* Whether a job in the fair queue may be assigned now, as far as changes to it are concerned. */
bool job_index_may_start(const struct job_index *index, const struct job_entry *entry);
/* Reposition an array in the fair queue after its turn or a change to its elements. */
void job_index_requeue_array(struct job_index *index, struct array_state *array,
			     uint64_t served_us);
/* Move the queue positions that lie after `wall_us` to just before it, in their order, so that new
 * jobs queue behind them. Returns a stamp that is not below `wall_us` or any position. */
uint64_t job_index_rewind(struct job_index *index, uint64_t wall_us);
/* Find the lowest index that has never had a record. Returns false if there is none. */
bool job_index_next_element(const struct job_index *index, struct array_state *array,
			    uint32_t *element);
/* Set `cleared_index`. */
void job_index_clear_elements(struct job_index *index, struct array_state *array, uint32_t below);
/* Call when the elements without a record are cancelled or gone, for the jobs that wait for them. */
void job_index_mark_element_dependents(struct job_index *index, const struct array_state *array);
/* Call on becoming director: no worker has confirmed an attempt to it yet. */
void job_index_clear_acknowledged(struct job_index *index);
/* Set its capacity, and count that for the jobs which hold the whole worker. */
void job_index_resize_worker(struct job_index *index, struct worker_entry *worker,
			     const struct resources *capacity);
struct job_entry *job_entry_from_timer(struct timer_node *timer);
struct attempt job_entry_attempt(const struct job_entry *entry);
/* What limits and usage count for an assigned entry. */
const struct job_size *job_entry_held_size(const struct job_entry *entry);
/* The job's entry, given that entry or one of its steps. */
struct job_entry *job_entry_root(struct job_entry *entry);
/* The first queued parallel step, or else the entry itself. */
const struct job_entry *job_entry_queued_step(const struct job_entry *entry);
/* True if the job has no pending submit and no uncommitted change. */
bool job_entry_is_committed(const struct job_entry *entry);
/* The first assigned entry that is stale or whose worker is not attached, or NULL. A job with such
 * an entry is shown as "unknown". */
const struct job_entry *job_entry_unreachable_step(const struct job_entry *entry);
bool job_entry_is_unknown(const struct job_entry *entry);
/* 0 until its worker has reported the start. */
uint64_t job_entry_run_us(const struct job_entry *entry, uint64_t wall_us);
bool job_entry_has_timed_out(const struct job_entry *entry, const struct job_spec *spec,
			     uint64_t wall_us);
/* True if the job's worker was removed and has returned. An operator must decide whether the result
 * counts. */
bool job_entry_is_stale(const struct job_entry *entry);

static inline struct job_entry *job_flow_first(const struct job_flow *flow)
{
	return (struct job_entry *)TAILQ_FIRST(&flow->jobs);
}

/* Whether the entry is an element of a stopped array, or a step of such an element. */
static inline bool job_index_in_stopped_array(const struct job_index *index,
					      const struct job_entry *entry)
{
	const struct array_state *array =
		job_index_parent_array(index, entry->parent ? entry->parent : entry);

	return array && array->entry && array->entry->state == JOB_STOPPED;
}

/* Iteration over a job_list, oldest first. Each returns NULL at the end. */
static inline struct job_entry *job_list_first(const struct job_list *list)
{
	return TAILQ_FIRST(&list->entries);
}

static inline struct job_entry *job_list_last(const struct job_list *list)
{
	return TAILQ_LAST_FAST(&list->entries, job_entry, link);
}

static inline struct job_entry *job_list_next(const struct job_entry *entry)
{
	return TAILQ_NEXT(entry, link);
}

static inline struct job_entry *job_list_prev(const struct job_entry *entry)
{
	return TAILQ_PREV(entry, job_entry_list, link);
}

/* Iteration over the entries assigned to a worker, latest assignment first. */
static inline struct job_entry *worker_jobs_first(const struct worker_entry *worker)
{
	return LIST_FIRST(&worker->jobs);
}

static inline struct job_entry *worker_jobs_next(const struct job_entry *entry)
{
	return LIST_NEXT(entry, worker_link);
}
