/* Tells whether two jobs with `always` are the same. */
#pragma once

#include "sched/shared/job/spec/spec.h"

/* Of a valid spec. It ignores the jobs that this one replaces, and the order of its variables,
 * constraints and secrets. The service counts, because its author has a say in the job's account. */
uint64_t always_digest(const struct job_spec *spec);
/* With `--here`, equal digests do not suffice: the existing job must still be able to start. */
bool always_keeps_directory(const struct job_spec *submitted, const struct job_spec *existing);
