/* The start that timeouts guarantee to a job that is first in line.
 *
 * An ordinary job is first in line if it goes before every waiting one that competes with it for a
 * worker or a limit: by its priority, or as the older job of the same owner. It must start when the
 * timeouts of the running jobs have made room, plus the time for preempted tasks to exit. Only two
 * things cancel that deadline: a competitor that may go before it, and the start of a competitor
 * without a timeout. A competitor that preempts counts as started when it does so, but then runs
 * later by the time that its victims take to exit. */
#pragma once

#include "test/sim/schedule/workload.h"

/* What happened to the jobs that met a deadline. */
struct deadline_stats {
	bool was_passed;    /* while one waited, a competitor of lower priority started */
	bool has_preempted; /* preemptible tasks were stopped while one was due */
	/* The most waiting jobs that did not compete with one, but were older and not lower. */
	uint32_t most_ahead;
};

/* Run the workload, and exit if a job misses its deadline. */
struct deadline_stats deadlines_check(struct workload *workload);
