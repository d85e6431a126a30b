/* Counts the jobs on a worker by their kind. */
#ifndef SCHED_DIRECTOR_RPC_JOB_KINDS_H
#define SCHED_DIRECTOR_RPC_JOB_KINDS_H

#include "core/proto/listing.h"

struct director;
struct worker_entry;

/* Add a cell such as `control=1,deployment=2`, or nil if no job there has a kind. */
void job_kinds_add_cell(const struct director *d, struct listing_builder *listing,
			const struct worker_entry *worker);

#endif
