/* The rows of the job listings. */
#pragma once

#include "core/proto/column.h"
#include "sched/director/model/job_index.h"

struct director;
struct principal;

/* The state that users see. A pre-assigned job is not running yet, and an array's record stays
 * queued while its elements run. */
enum job_state job_rows_state(const struct director *d, const struct job_entry *entry,
			      const struct job *job);
/* The job's name, or else its first command. */
struct listing_cell job_rows_name(struct buffer *scratch, const struct job *job);
/* The worker's name, or its id if it is no longer known. */
struct listing_cell job_rows_worker(struct buffer *scratch, const struct director *d, struct id id);
struct listing_cell job_rows_resources(struct buffer *scratch, struct resource_set set);

/* A row of RPC_JOBS or RPC_JOB, depending on the listing's view. Only RPC_JOB has a `caller`. */
void job_rows_add(const struct director *d, struct listing_builder *listing,
		  const struct job_entry *entry, const struct job *job,
		  const struct principal *caller);
/* A row of RPC_JOB_STEPS. `may_skip` is from job_actions_allow_skip(). */
void job_rows_add_step(const struct director *d, struct listing_builder *listing,
		       const struct job *parent, uint32_t i, bool may_skip);
