/* Job arrays: starting elements, ending the array, and pruning element records.
 *
 * An array waits in the queue like any job. Each time it is served, one record creates and
 * assigns its next element; the array's own record does not change. An element has started
 * exactly if its record exists or its index is below the array's next_index, so it starts once
 * even across failovers. Pruning deletes the records of ended elements and adds them to the
 * array's counters in the same batch.
 *
 * An element that is cancelled before its turn gets its record then, and so is passed over. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "sched/director/control/reply.h"
#include "sched/director/model/job_index.h"
#include "sched/director/model/pending_batch.h"
#include "sched/director/model/worker_table.h"
#include "sched/job/job.h"

struct director;

/* The oldest jobs of a class are deleted beyond either limit. */
struct retention_rule {
	uint32_t max_count;
	uint64_t keep_us;
};

struct array_counts {
	uint32_t total;
	uint32_t waiting;
	uint32_t running;
	uint32_t succeeded;
	uint32_t failed;
};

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

/* Whether the history has room for a further element that is cancelled before its turn. */
bool arrays_may_cancel_element(const struct director *d, const struct array_state *elements);
/* Create the element as cancelled. It must not have started. */
struct pending_batch *arrays_cancel_element(struct director *d, struct array_state *elements,
					    const struct job *array, uint32_t index,
					    const char *reason);

/* Count elements by state, including pruned ones. `entry` must be an array. */
struct array_counts arrays_count_elements(const struct director *d, const struct job_entry *entry,
					  const struct job *array);

/* Format those counts. Returns `out`. */
const char *arrays_progress_text(const struct director *d, const struct job_entry *entry,
				 const struct job *array, char out[REASON_TEXT_MAX]);

/* Call when a job's record commits. If it is an array, arrays_turn() will examine it. */
void arrays_job_committed(struct director *d, const struct job_entry *entry);

/* Cancel the elements of cancelled arrays, and end arrays whose last element has ended. */
void arrays_turn(struct director *d);

/* Prune one array's elements that exceed the history limits. Returns the batch token, or 0 if
 * nothing was staged. */
uint64_t arrays_sweep(struct director *d, const struct retention_rule rules[ELEMENT_OUTCOME_COUNT],
		      struct retention_rule kept_rule);

/* Prepare to delete a job. Returns true if it has no element records. Otherwise prunes some if
 * it can, and then sets `token` to that batch. */
bool arrays_purge_elements(struct director *d, struct job_entry *entry, uint64_t *token);
/* Every element below the returned index has started, according to the applied state. */
uint32_t arrays_first_uncommitted(const struct director *d, const struct array_state *elements);
