/* The cells for the columns in sched/api/resource_columns.h. */
#ifndef SCHED_DIRECTOR_RPC_RESOURCE_CELLS_H
#define SCHED_DIRECTOR_RPC_RESOURCE_CELLS_H

#include "core/proto/listing.h"
#include "sched/director/model/worker_table.h"
#include "sched/job/job.h"

struct director;

void resource_cells_worker(const struct director *d, struct listing_builder *listing,
			   const struct worker_entry *worker);
void resource_cells_worker_data(struct listing_builder *listing, const struct worker_entry *worker);
/* The LIMITS cell, such as `memory=2GiB gpu=2 (devices 0,3)`. */
void resource_cell_limits(struct listing_builder *listing, const struct job *job);
void resource_cells_job(struct listing_builder *listing, const struct job *job);
void resource_cells_job_data(struct listing_builder *listing, const struct job *job);

#endif
