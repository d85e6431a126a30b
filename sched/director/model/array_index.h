/* What the ledger knows of the elements of each array: who of them is under way, who has ended, and which may begin next.
 *
 * An element is an entry like that of any job, but stands in its array's lists. Of those that have ended the records are kept
 * while history has room, the bad ones apart, so that good ones never push them out; the array that has had some longest gives
 * its own away first. What is given away stays in the array's tally.
 *
 * Invariants:
 *  1. An index begins once: before `next` each has an entry, or had one; and none before the tally's `next` is free again.
 *  2. `due` are the arrays of which something may have to be decided but the beginning of an element. */
#ifndef SCHED_DIRECTOR_MODEL_ARRAY_INDEX_H
#define SCHED_DIRECTOR_MODEL_ARRAY_INDEX_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

#include "core/base/id.h"
#include "core/base/id_map.h"
#include "sched/job/job.h"

struct job_entry;

struct job_list {
	TAILQ_HEAD(job_entry_list, job_entry) entries;
	uint32_t count;
};

enum element_outcome { ELEMENT_SUCCEEDED, ELEMENT_FAILED, ELEMENT_OUTCOME_COUNT };

/* Of one array. */
struct array_state {
	struct id job;
	struct job_entry *entry; /* the array's own; NULL: only elements of it are known yet */
	struct job_array range;
	struct array_progress progress; /* as its record says, or will */
	uint32_t next_index;            /* the first index that may not have begun */
	uint32_t pending_writes;        /* elements whose record a batch in flight changes */
	bool paused; /* one of them was made to wait itself: no other begins before that is committed */
	uint64_t served_us; /* when it last had a turn */
	uint64_t
		prune_token; /* the batch that takes ended ones into the tally: others begin meanwhile */
	struct job_list active, to_retry,
		ended[ELEMENT_OUTCOME_COUNT]; /* `again`: failed, and are to begin once more */
	TAILQ_ENTRY(array_state) history_link[ELEMENT_OUTCOME_COUNT]; /* that have some */
	bool in_history[ELEMENT_OUTCOME_COUNT];
	TAILQ_ENTRY(array_state) dirty_link;
	bool dirty;
};

struct array_history {
	TAILQ_HEAD(, array_state) arrays;
	uint32_t element_count; /* of elements */
};

struct array_index {
	struct id_map by_id;
	struct array_state **slots; /* [0] is nobody's */
	uint32_t *free_slots;       /* places in it */
	uint32_t capacity, free_count;
	struct array_history history[ELEMENT_OUTCOME_COUNT];
	TAILQ_HEAD(, array_state) dirty;
	uint32_t active_count;
};

void array_index_init(struct array_index *index);
void array_index_fini(struct array_index *index);
/* The place of an array's elements; it is made when there is none. */
uint32_t array_index_find_or_add(struct array_index *index, struct id job);
/* Forgets the array when nothing is left of it. */
void array_index_remove_if_unused(struct array_index *index, uint32_t slot);
void array_index_mark_dirty(struct array_index *index, struct array_state *array);
/* Takes the next one that is due; NULL: none is. */
struct array_state *array_index_pop_dirty(struct array_index *index);

/* Where an element belongs that is so. */
struct job_list *array_state_list_for(struct array_state *array, enum job_state state,
				      uint64_t ended_us);
/* One came into this list of its, or left it. */
void array_index_list_changed(struct array_index *index, struct array_state *array,
			      const struct job_list *list, int32_t delta);
/* The array's record says so. When `retried_us` changes nobody may stand in `again` or among the bad ones. */
void array_state_update(struct array_state *array, const struct job *job);
/* One more may begin now, as far as the array is concerned. */
bool array_state_can_start(const struct array_state *array);

static inline bool array_index_has_dirty(const struct array_index *index)
{
	return !TAILQ_EMPTY(&index->dirty);
}

/* Iteration over the arrays in a history, in the order in which they should be pruned. */
static inline struct array_state *array_history_first(const struct array_history *history)
{
	return TAILQ_FIRST(&history->arrays);
}

static inline struct array_state *array_history_next(const struct array_state *array,
						     enum element_outcome outcome)
{
	return TAILQ_NEXT(array, history_link[outcome]);
}

#endif
