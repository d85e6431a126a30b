/* The director's index of jobs: what the records in the state say, in the orders that deciding needs. Derived, never
 * written: every scheduler keeps its own warm from the batches it applies, and any entry can be read anew.
 *
 * Invariants:
 *  1. One entry for each job in the state, and for each submit under way (`fresh`).
 *  2. `busy` is the token of the one batch in flight that changes the job; a busy entry shows what will be when that is
 *     committed, and nothing else is decided about it until then.
 *  3. A job waits exactly while it is queued and not busy: for its worker alone, where its steps share a directory there,
 *     else for its turn. And it waits for its time exactly while it is scheduled and not busy.
 *  4. A job stands at a hand, and takes one of its slots, exactly while its entry is held.
 *  5. While steps run beside each other each has an entry of its own, behind the job's, and 3 and 4 hold for those instead: the
 *     job's own waits nowhere and stands at no hand. They are busy when it is.
 *  6. An array waits for its turn, too, while one of its elements may begin (sched/director/model/array_index.h). */
#ifndef SCHED_DIRECTOR_MODEL_JOB_INDEX_H
#define SCHED_DIRECTOR_MODEL_JOB_INDEX_H

#include "sched/director/model/array_index.h"
#include "sched/director/model/dependency_index.h"
#include "sched/director/model/fair_queue.h"
#include "sched/director/model/tailq.h"
#include "sched/director/model/timer_heap.h"
#include "sched/director/model/worker_table.h"
#include "sched/job/job.h"
#include "sched/state/kv.h"

struct pending_submit; /* sched/director/control/internal.h */

struct job_entry {
	struct queue_node queue_node; /* first: an entry is found from its place */
	struct job_flow *flow; /* where it waits for its turn, or may again; NULL: it has ended */
	struct timer_node timer;
	struct id id;
	struct id worker_id; /* of a job that waits: the one that it must go on at, or none */
	uint64_t worker_boot;
	uint64_t submitted_us;
	uint64_t ended_us; /* scheduled: it is due; under way: it began, if its worker told us */
	uint64_t pending_token;
	struct pending_submit *pending_submit;
	struct worker_entry *worker;
	LIST_ENTRY(job_entry) worker_link;
	TAILQ_ENTRY(job_entry) link; /* in its list */
	struct job_entry *parent;    /* of one step of a block: its job's; else NULL */
	struct job_entry *
		next_step; /* the job's first step of a block that is under way; of such a step: the next */
	enum job_state state;
	uint32_t step;
	uint32_t attempt;
	uint8_t on_lost; /* enum on_lost */
	uint8_t priority;
	bool acknowledged;  /* its worker said, to this director, that it has the attempt */
	bool ended;         /* which list */
	bool has_workdir;   /* its steps share a directory */
	bool is_retry;      /* scheduled: for the next try of a step */
	bool pinned;        /* it waits in the queue of `worker` */
	bool preassigned;   /* assigned, and its order waits for a slot */
	bool own_placement; /* this step asks for a worker of its own */
	bool stale; /* assigned before its worker was registered: that one was removed meanwhile */
	uint32_t array_slot; /* the place of its array's elements; 0: it has to do with none */
};

struct job_slab;

struct job_index {
	SLIST_HEAD(, job_slab)
	slabs; /* where entries lie: hundreds of thousands cost their own size and no more */
	struct job_entry_list free_entries; /* free ones, by `newer` */
	struct job_entry **table;           /* open addressing by id */
	size_t capacity;                    /* a power of two, or 0 */
	size_t count;
	struct fair_queue fair_queue;
	uint32_t queued_count; /* jobs in that state */
	struct timer_heap timers;
	struct dependency_index dependencies;
	struct job_list active; /* by submit, but for who came back; no elements of arrays */
	struct job_list ended;  /* by end; the same */
	struct array_index arrays;
	struct worker_table *workers;
};

void job_index_init(struct job_index *index, struct worker_table *workers);
void job_index_fini(struct job_index *index);
struct job_entry *job_index_find(const struct job_index *index, struct id job);
/* What stands for that step: its own entry where it runs beside others, else its job's; NULL: there is no such job. */
struct job_entry *job_index_find_step(const struct job_index *index, struct attempt attempt);
/* Takes over what the record says; makes the entry when there is none. */
struct job_entry *job_index_update(struct job_index *index, const struct job *job);
void job_index_remove(struct job_index *index, struct job_entry *entry);
/* Sets `busy` (0: settled), which may take the job out of the queue or let it in. */
void job_index_set_pending(struct job_index *index, struct job_entry *entry, uint64_t token);
/* Forgets all and reads the map anew. Counts the records it can not read in `bad`. */
void job_index_load(struct job_index *index, const struct kv *map, uint32_t *unreadable);
/* What is known of the elements of an array; NULL: it is none. */
struct array_state *job_index_as_array(const struct job_index *index,
				       const struct job_entry *entry);
/* The array whose element it is; NULL: it is nobody's. */
struct array_state *job_index_parent_array(const struct job_index *index,
					   const struct job_entry *entry);
/* The array had its turn, or something about its elements has changed: it waits where it belongs now. */
void job_index_requeue_array(struct job_index *index, struct array_state *array,
			     uint64_t served_us);
/* The next index that has not begun; false: there is none. */
bool job_index_next_element(const struct job_index *index, struct array_state *array,
			    uint32_t *element);
/* Nothing was heard of any attempt yet, by this director. */
void job_index_clear_acknowledged(struct job_index *index);
struct job_entry *job_entry_from_timer(struct timer_node *timer);
struct attempt job_entry_attempt(const struct job_entry *entry);
/* The job's, of whichever of its steps this is. */
struct job_entry *job_entry_root(struct job_entry *entry);
/* The first of a job's attempts, if it has more than one, that is so; else the job's own if it is; else NULL. */
const struct job_entry *job_entry_find_step(const struct job_entry *entry,
					    bool (*predicate)(const struct job_entry *));
/* What waits of it for a worker: the first of several steps, or itself. */
const struct job_entry *job_entry_queued_step(const struct job_entry *entry);
/* Nothing of it is under way to the store. */
bool job_entry_is_committed(const struct job_entry *entry);
/* Its worker can not be reached now, or is another than it was: the attempt that is so, or NULL. */
const struct job_entry *job_entry_unreachable_step(const struct job_entry *entry);
bool job_entry_is_unknown(const struct job_entry *entry);
/* Its worker was removed and has come back: a person says whether its result counts. */
bool job_entry_is_stale(const struct job_entry *entry);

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

#endif
