/* Keeps the output of an array's running elements whole until the command comes to read it.
 *
 * A worker cuts large output that no reader holds, and makes its job wait for one that does
 * (sched/proto/exec/output_hold.h). So this holds every attempt that runs for more than a few seconds, and
 * copies large output to a temporary file. follow_job() begins such an attempt with that copy.
 *
 * Failures need no handling: the next visit tries again, and a reader reports any gap. */
#pragma once

#include "cli/job/follow/element_rounds.h"
#include "cli/job/follow/output_copy.h"

struct held_attempt_output;

struct early_output {
	struct element_rounds *rounds;
	struct held_attempt_output **attempts; /* sorted by job */
	uint32_t count, capacity;
	const uint32_t *followed_position;
	int64_t next_visit_ms;
	bool is_visiting; /* over the rounds' client */
	struct client_poller poller;
	const struct client_poller *next_poller; /* the one that the rounds' client had before */
	struct client spare_client;              /* for overdue visits */
	bool has_warned;
};

/* The caller itself follows the element at `*followed_position`, which may be NULL. */
void early_output_init(struct early_output *e, struct element_rounds *rounds,
		       const uint32_t *followed_position);
/* Ends all holds. */
void early_output_fini(struct early_output *e);

/* Call after each round, while no prefetch is open. */
void early_output_run(struct early_output *e);
/* A round can take long. This holds the elements that start meanwhile, over a connection of its own. It runs
 * whenever the rounds' client waits; call it in any other long loop. `e` may be NULL. */
void early_output_visit_if_overdue(struct early_output *e);
/* For a reader that begins the attempt, and holds it from now on. NULL if nothing has been copied. */
const struct output_copy *early_output_hand_over(struct early_output *e, struct attempt attempt);
/* The element's output has been read to its end. */
void early_output_drop(struct early_output *e, struct id element);
