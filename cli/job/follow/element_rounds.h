/* Finds the elements of an array as they end, for every command that takes their output or files.
 *
 * A round reads the array's counts. If they have more ends than the caller has found, it offers the other
 * elements that have started, in batches:
 *
 *     while (element_rounds_begin(r) == EXIT_OK && !r->counts.has_ended) {
 *             while ((count = element_rounds_next_batch(r, positions)) > 0)
 *                     ... element_rounds_mark_ended(r, position) ...
 *             element_rounds_wait(r, element_rounds_next_pause_ms(r));
 *     }
 *
 * Once the array has ended, the caller takes the rest itself. Functions return the exit code, and
 * leave the message in the client's `error`. */
#pragma once

#include "cli/client/pipeline.h"
#include "cli/client/prefetch.h"
#include "cli/job/job_detail.h"

struct element_counts {
	bool has_ended;   /* the whole job */
	uint32_t started; /* the first so many elements have started, or never will */
	uint32_t running, ended;
	uint32_t out_of_turn; /* of `ended`: those that have run, and are not among the `started` */
};

struct element_rounds {
	struct client *c;
	int64_t outage_ms; /* as in struct pipeline; the caller may set it */
	struct job_elements job;
	struct job_detail detail; /* of the job, from the start of the round, like `counts` */
	struct element_counts counts;

	uint8_t *ended_bits; /* by position */
	uint32_t ended_bits_size;
	uint32_t ended_count, ended_before_round;
	uint32_t first_open;    /* all before it have ended */
	uint32_t next_position; /* in this round */
	uint32_t visit_count;   /* likewise */
	uint32_t pause_ms, busy_pause_ms;
	bool confirms, takes_output;
	uint32_t taken_count;   /* of so many ended elements, the output has been taken */
	bool has_missed_output; /* the caller sets it, to have such output kept */
	bool has_unfound_ends;  /* among the taken ones, as of elements that started out of turn */
	uint32_t handled_count; /* so many ended elements have been confirmed, or cannot be */
};

struct element_receipt {
	uint32_t index;
	uint64_t receipt;
};

void element_rounds_init(struct element_rounds *r, struct client *c, struct id job);
void element_rounds_fini(struct element_rounds *r);

/* The first call also fills in `job`. After a retry, it forgets which elements have ended. */
MUST_USE int element_rounds_begin(struct element_rounds *r);
/* Returns the number of positions, which ascend. It is 0 at the end of the round. */
uint32_t element_rounds_next_batch(struct element_rounds *r,
				   uint32_t positions[PREFETCH_BATCH_MAX]);
void element_rounds_mark_ended(struct element_rounds *r, uint32_t position);
bool element_rounds_has_ended(const struct element_rounds *r, uint32_t position);
/* No batch offers these. They have a higher priority, or have waited for those of another array. */
bool element_rounds_lacks_out_of_turn(const struct element_rounds *r);
/* After a round. The first pauses are short, and they get longer while no element ends. */
uint32_t element_rounds_next_pause_ms(struct element_rounds *r);
/* Returns early if the job ends. */
void element_rounds_wait(const struct element_rounds *r, uint32_t pause_ms);
/* Waits for a director as the rounds do. */
MUST_USE int element_rounds_run_pipeline(const struct element_rounds *r, struct pipeline pipeline);

/* --- Telling the director how far the caller has come. Every round repeats it. --- */

/* From now on, an array whose results fill the quota waits for the caller instead of failing. */
void element_rounds_start_confirming(struct element_rounds *r);
/* Only for files that are synced to disk. */
MUST_USE int element_rounds_confirm(const struct element_rounds *r,
				    const struct element_receipt *receipts, uint32_t count);
/* After a round: every element that it has counted is confirmed, or cannot be. */
void element_rounds_mark_handled(struct element_rounds *r);
/* Without this call, the array waits for an hour for a command that continues. */
void element_rounds_stop_confirming(struct element_rounds *r);

/* From now on, the array waits if its output arrives faster than the caller takes it. */
void element_rounds_start_taking_output(struct element_rounds *r);
/* After a round: the output of every element that it has counted has been taken. */
void element_rounds_mark_output_taken(struct element_rounds *r);
/* Stops taking output, and confirming too unless the command was interrupted. Keeps the client's error. */
void element_rounds_leave(struct element_rounds *r, bool was_interrupted);
