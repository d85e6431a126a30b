/* What the planner needs from the director, for a plan or a forecast. */
#pragma once

#include "sched/director/placement/snapshot.h"
#include "sched/shared/job/spec/spec.h"

struct director;

/* Planning changes only caches and notes. */
struct plan_request plan_request_of(const struct director *d);
/* The request's `read_hints`. The context is the director. */
void plan_request_read_hints(const void *context, const struct job_entry *entry,
			     struct job_hints *out);
/* Add the hints that come from the job's spec. */
void plan_request_read_spec_hints(const struct job_entry *entry, const struct job_spec *spec,
				  struct job_hints *out);
