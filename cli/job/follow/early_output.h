/* Keeps the output of an array's running elements whole until the command comes to read it.
 *
 * A worker cuts large output that no reader holds, and makes its job wait for one that does
 * (sched/shared/proto/exec/output_hold.h). So this holds every attempt that runs for more than a few seconds, and
 * copies large output to a temporary file. follow_job() begins such an attempt with that copy.
 *
 * While the command is stopped, or busy with a long round, a stand-in in its child process (open_holds.h) holds
 * the attempts instead, including those that have ended. It copies nothing. If the command is killed, the stand-in
 * does what an interrupted command would: it tells the director, and saves the output that waits to be printed.
 *
 * Failures need no handling: the next visit tries again, and a reader reports any gap. */
#pragma once

#include "cli/job/follow/element_rounds.h"
#include "cli/job/follow/output_copy.h"

struct held_attempt_output;
struct ordered_output;
struct visit_reports;

struct early_output {
	struct element_rounds *rounds;
	struct held_attempt_output **attempts; /* sorted by job */
	uint32_t count, capacity;
	const uint32_t *followed_position;
	int64_t next_visit_ms;
	struct visit_reports *reports;       /* shared with the stand-in; NULL if there is none */
	struct ordered_output *ordered;      /* may be NULL */
	const struct job_elements *elements; /* the command's; a stand-in has rounds of its own */
	bool is_stand_in;
	uint32_t report_count; /* of a stand-in: the reports that it knows of */
	bool has_warned;
};

/* The caller itself follows the element at `*followed_position`, which may be NULL. */
void early_output_init(struct early_output *e, struct element_rounds *rounds,
		       const uint32_t *followed_position);
/* Tells the director that the caller takes the output, and starts the stand-in. `ordered` may be NULL. */
void early_output_begin(struct early_output *e, struct ordered_output *ordered);
/* Ends all holds. */
void early_output_fini(struct early_output *e);

/* Call after each round, while no prefetch is open. */
void early_output_run(struct early_output *e);
/* For a reader that begins the attempt, and holds it from now on. NULL if nothing has been copied. */
const struct output_copy *early_output_hand_over(struct early_output *e, struct attempt attempt);
/* The element's output has been read to its end. */
void early_output_drop(struct early_output *e, struct id element);
