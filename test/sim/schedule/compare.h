/* Compares two runs of nearly the same workload. */
#pragma once

#include "test/sim/schedule/workload.h"

typedef bool job_filter(const struct workload *workload, const struct workload_job *job);

/* Remove what would make two runs differ for reasons other than the plan. */
void compare_prepare(struct workload *workload);
/* Run both. With estimates or fair share, the same jobs get a different plan as time passes. Both runs
 * then make a plan at every instant at which `workload` has an event. */
void compare_run(struct workload *workload, struct workload *other);
/* Run the workload, and a copy without some jobs. Returns the copy, in which every job has the
 * index that it has in `workload`; those that were left out never start. */
struct workload compare_run_without(struct workload *workload, job_filter *is_left_out);
/* Exits unless each job that has started in `other` has the same start and workers in `workload`.
 * `difference` completes the message, as in "with steps". */
void compare_expect_same(const struct workload *workload, const struct workload *other,
			 const char *difference);
