/* The part of the job index that tracks each array's elements: waiting, active and ended.
 *
 * An element has an ordinary job_entry, but is linked into its array's lists. Records of ended
 * elements are kept while the history has space. Failures have a separate history so that successes
 * never evict them, and so do the successes of arrays with --keep, result files or a reader. The owner
 * who has the most in a history loses elements, first from the array that has been there longest. Pruned
 * elements are counted in their array's progress.
 *
 * Invariants:
 *  1. Each index is created once. Every index below next_index has or had an entry, and none below
 *     progress.next_index is ever reused.
 *  2. An array is dirty whenever it may need a decision other than starting an element. */
#pragma once

#include <stdint.h>
#include <sys/queue.h>

#include "core/base/id.h"
#include "core/base/id_map.h"
#include "sched/shared/auth/owner_shares.h"
#include "sched/shared/job/job.h"

struct job_entry;

struct job_list {
	TAILQ_HEAD(job_entry_list, job_entry) entries;
	uint32_t count;
};

enum element_outcome {
	ELEMENT_SUCCEEDED,
	ELEMENT_FAILED,    /* or aborted, or cancelled after its start */
	ELEMENT_UNSTARTED, /* cancelled before its start */
	ELEMENT_OUTCOME_COUNT
};

/* How an element with a record awaits its turn. */
enum element_wait {
	ELEMENT_NOT_WAITING,
	ELEMENT_READY,   /* it starts when its array is served */
	ELEMENT_CHANGED, /* it cannot take a place that was planned for its array */
	ELEMENT_BLOCKED, /* it is stopped, or has dependencies */
};

/* What decides the list of an element. */
struct element_status {
	enum job_state state;
	enum element_wait wait;
	uint32_t attempt;
	uint64_t ended_us;
};

/* Indexes for which a followed array has a record out of turn. In no order, and some may repeat. */
struct index_stack {
	uint32_t *items;
	uint32_t count, capacity;
	bool is_current; /* otherwise it is empty, and is filled from the records when it is needed */
};

enum output_reader {
	OUTPUT_READER_NONE,
	OUTPUT_READER_ACTIVE,
	OUTPUT_READER_SILENT, /* it is slow, stopped or gone */
};

struct array_state {
	struct id job;
	struct job_entry *entry; /* the array's own; NULL until its record is loaded */
	struct job_array range;  /* borrows from `runs` */
	struct buffer runs;
	struct id lines;                /* the storage id of its list of lines, or id_none */
	struct array_progress progress; /* from the record, possibly uncommitted */
	uint32_t max_failures;          /* 0 for no limit */
	size_t spec_size;               /* every element has a copy of the spec */
	bool asks_to_keep;              /* for `keep`, result files or a reader */
	bool keeps_elements;            /* its successes are in the `kept` history */
	struct job_results results;     /* from the record; `keep_s` is its elements' longest */
	bool may_have_results;          /* see job_may_have_results(); of any element */
	uint32_t output_count;          /* of the ended elements that have printed something */
	uint64_t last_output_us;        /* the latest end of one with results.output_bytes */
	uint64_t taken_us; /* a client has taken the output of the ends up to this stamp */
	enum output_reader output_reader; /* for control/arrays/array_readers.h to set */
	uint32_t next_index;              /* lowest index that may not have a record */
	uint32_t highest_index;           /* no higher index has a record */
	/* While it `follows`, only elements below this index may start without a record. */
	uint32_t cleared_index;
	bool follows; /* see sched/director/control/arrays/corresponding.h */
	struct index_stack out_of_turn;
	uint32_t awaited_end;    /* from the last results_request that had one; otherwise 0 */
	uint64_t awaited_us;     /* when that arrived, on the monotonic clock */
	uint64_t started_us;     /* the earliest assignment of an element */
	uint32_t pending_writes; /* elements with an uncommitted change */
	/* Start no element until pending_writes is 0. Set, for example, when an element was queued
	 * instead of assigned. */
	bool paused;
	uint64_t served_us; /* stamp of its last turn in the fair queue */
	/* The batch that prunes ended elements. Unlike other writes to the array's record, it does
	 * not block new elements. */
	uint64_t prune_token;
	/* When pruning next looks behind a first element that is needed, on the monotonic clock. */
	uint64_t next_search_us[ELEMENT_OUTCOME_COUNT];
	struct job_list ready, changed, blocked; /* by enum element_wait */
	/* `changed` is in order of falling priority. This has its last entry for each priority, and
	 * is allocated with the first. */
	struct job_entry **last_changed;
	struct job_list to_retry; /* those that are ready, and have run before */
	struct job_list active, ended[ELEMENT_OUTCOME_COUNT];
	TAILQ_ENTRY(array_state) history_link[ELEMENT_OUTCOME_COUNT];
	struct share_item share_items[ELEMENT_OUTCOME_COUNT];
	uint32_t owner_hash; /* 0 until its record is loaded */
	TAILQ_ENTRY(array_state) dirty_link;
	bool dirty;
	uint32_t plan_limit; /* while a snapshot is taken, the index of its limit plus 1; else 0 */
};

struct array_history {
	TAILQ_HEAD(, array_state) arrays;
	uint32_t element_count;
	struct owner_shares elements; /* its items are arrays, in the same order */
	struct owner_shares spec_bytes;
};

struct array_index {
	struct id_map by_id;
	struct array_state **slots; /* slot 0 is unused and means "no array" */
	uint32_t *free_slots;       /* stack of slot numbers */
	uint32_t capacity, free_count;
	struct array_history history[ELEMENT_OUTCOME_COUNT], kept;
	TAILQ_HEAD(, array_state) dirty;
	uint32_t active_count;
};

void array_index_init(struct array_index *index);
void array_index_fini(struct array_index *index);
/* Returns the array's slot. */
uint32_t array_index_find_or_add(struct array_index *index, struct id job);
/* Free the slot if neither the array nor any element has an entry. */
void array_index_remove_if_unused(struct array_index *index, uint32_t slot);
void array_index_mark_dirty(struct array_index *index, struct array_state *array);
/* Returns NULL if no array is dirty. */
struct array_state *array_index_pop_dirty(struct array_index *index);

enum element_wait element_wait_of(const struct job *job);
struct job_list *array_state_list_for(struct array_state *array, struct element_status status);
/* Link and unlink an element. Its priority must not change while it is in `changed`. */
void array_state_link(struct array_state *array, struct job_list *list, struct job_entry *entry);
void array_state_unlink(struct array_state *array, struct job_list *list, struct job_entry *entry);
void index_stack_push(struct index_stack *stack, uint32_t index);
void index_stack_reset(struct index_stack *stack);
/* Call when the creation of an element was rolled back. */
void array_state_rewind(struct array_state *array);
/* Update the totals after an element was added to (+1) or removed from (-1) `list`. */
void array_index_list_changed(struct array_index *index, struct array_state *array,
			      const struct job_list *list, int32_t delta);
/* See sched/director/control/results/unread_output.h. */
bool array_state_is_unread(const struct array_state *array);
void array_state_count_output(struct array_index *index, struct array_state *array, int32_t delta);
/* Copy range and progress from the array's record. If `retried_us` or `cancelled` changes, the
 * caller must first empty `to_retry` and the list of failed elements. */
void array_state_update(struct array_index *index, struct array_state *array,
			const struct job *job);
/* Elements with a record that have yet to start, or to start again. */
uint32_t array_state_count_waiting_records(const struct array_state *array);
uint32_t array_state_count_ended_records(const struct array_state *array);
/* Of all elements, in any state. */
uint32_t array_state_count_records(const struct array_state *array);
/* Whether any element has ever been assigned. */
bool array_state_has_started(const struct array_state *array);
/* Elements that have yet to start, or to start again. */
uint32_t array_state_count_remaining(const struct array_state *array);
/* True once `max_failures` elements have failed since the last retry. */
bool array_state_has_failed(const struct array_state *array);
/* The remaining elements for which nothing but their turn is missing. */
uint32_t array_state_count_startable(const struct array_state *array);
/* How many elements may be active at once, or 0 for any number. */
uint32_t array_state_parallel_max(const struct array_state *array);
/* True if the array has an element to start and its own limits allow that. */
bool array_state_can_start(const struct array_state *array);

static inline bool array_index_has_dirty(const struct array_index *index)
{
	return !TAILQ_EMPTY(&index->dirty);
}

/* Iteration over the arrays in a history, in the order in which they entered it. */
static inline struct array_state *array_history_first(const struct array_history *history)
{
	return TAILQ_FIRST(&history->arrays);
}

static inline struct array_state *array_history_next(const struct array_state *array,
						     enum element_outcome outcome)
{
	return TAILQ_NEXT(array, history_link[outcome]);
}

struct array_state *array_state_of_share_item(struct share_item *item,
					      enum element_outcome outcome);
/* Whether an element is stopped, which resuming its array does not change. */
bool array_state_has_stopped_element(const struct array_state *array);
