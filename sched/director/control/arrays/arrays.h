/* Job arrays: starting elements, ending the array, and pruning element records.
 *
 * An array waits in the queue like any job. Each time it is served, one record creates and
 * assigns its next element; the array's own record does not change. An element is created only if
 * it has no record and its index is not below the array's next_index, so it starts once even across
 * failovers. Pruning deletes the records of ended elements and adds them to the array's counters
 * in the same batch.
 *
 * Elements that await their turn with a record (elements.h) go before those without, unless their
 * priority is lower. */
#pragma once

#include <stdint.h>

#include "sched/director/control/module.h"
#include "sched/director/control/reply.h"
#include "sched/director/model/job_index.h"
#include "sched/director/model/pending_batch.h"
#include "sched/director/model/worker_table.h"
#include "sched/shared/job/job.h"

struct director;

extern const struct director_module arrays_module;

/* The oldest jobs of a class are deleted beyond either limit. */
struct retention_rule {
	uint32_t max_count;
	uint64_t keep_us;
};

struct array_counts {
	uint32_t total;
	uint32_t waiting; /* neither running nor ended */
	uint32_t running;
	uint32_t succeeded;
	uint32_t failed; /* or aborted */
	uint32_t cancelled;
	uint32_t unreached; /* of `cancelled`: those that had no record when their array ended */
};

/* What users get as "failed": it includes cancelled elements, other than the unreached ones. */
static inline uint32_t array_counts_unsuccessful(struct array_counts counts)
{
	return counts.failed + counts.cancelled - counts.unreached;
}

/* With neither, the element is queued as a job of its own. */
struct element_place {
	struct worker_entry *worker;
	struct parallel_step *tasks; /* of a multi-node job */
};

/* Start the array's next element, retries first. Returns the batch, or NULL if none can start. */
struct pending_batch *arrays_start_element(struct director *d, struct job_entry *entry,
					   struct element_place place, const struct job *array);
/* Whether the next element will be queued as a job of its own whatever its place, or the array is
 * paused for one that was. */
bool arrays_queues_elements(const struct director *d, const struct array_state *elements);

/* Whether a further element may get a record before its start. */
bool arrays_has_room_for_record(const struct director *d, const struct array_state *elements);
/* Stage the first record of a derived element, which does not start with it. */
struct pending_batch *arrays_stage_new_element(struct director *d, struct array_state *elements,
					       struct job *element);
/* Let a failed array continue, without retrying its failed elements. */
void arrays_reopen(struct director *d, struct job_entry *entry);

/* Count elements by state, including pruned ones. `entry` must be an array. */
struct array_counts arrays_count_elements(const struct director *d, const struct job_entry *entry,
					  const struct job *array);

/* The same for clients, which go on to read the elements: an end counts only once it has committed. */
struct array_counts arrays_count_for_clients(const struct director *d,
					     const struct job_entry *entry,
					     const struct job *array);
/* The elements that have run and ended, from the index `first` on. That must not exceed next_index. */
uint32_t arrays_count_ended_from(const struct director *d, const struct array_state *elements,
				 uint32_t first);

/* Format those counts. Returns `out`. */
const char *arrays_progress_text(const struct director *d, const struct job_entry *entry,
				 const struct job *array, char out[REASON_TEXT_MAX]);

/* Call when a job's record commits. If it is an array, the next turn will examine it. */
void arrays_job_committed(struct director *d, const struct job_entry *entry);

/* Prune one array's elements that exceed the history limits. Returns the batch token, or 0 if
 * nothing was staged. */
uint64_t arrays_sweep(struct director *d, const struct retention_rule rules[ELEMENT_OUTCOME_COUNT],
		      struct retention_rule kept_rule);

/* Prepare to delete a job. Returns true if it has no element records. Otherwise prunes some if
 * it can, and then sets `token` to that batch. */
bool arrays_purge_elements(struct director *d, struct job_entry *entry, uint64_t *token);
/* Every element below the returned index has or had a record, according to the applied state. */
uint32_t arrays_first_uncommitted(const struct director *d, const struct array_state *elements);
