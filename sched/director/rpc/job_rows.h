/* The rows of the job listings, in the column order of sched/api/columns.h. */
#ifndef SCHED_DIRECTOR_RPC_JOB_ROWS_H
#define SCHED_DIRECTOR_RPC_JOB_ROWS_H

#include "core/proto/listing.h"
#include "sched/director/model/job_index.h"

struct director;

/* The state that users see. A pre-assigned job is not running yet, and an array's record stays
 * queued while its elements run. */
enum job_state job_rows_state(const struct director *d, const struct job_entry *entry,
			      const struct job *job);
/* The job's name, or else its first command. Initializes `out`, which the caller must free. */
void job_rows_name(const struct job *job, struct buffer *out);

/* A row of RPC_JOBS, with data columns if the listing has them. */
void job_rows_add_summary(const struct director *d, struct listing_builder *listing,
			  const struct job_entry *entry, const struct job *job);
/* A row of RPC_JOB or RPC_JOB_STEPS, always with data columns. */
void job_rows_add_detail(const struct director *d, struct listing_builder *listing,
			 const struct job_entry *entry, const struct job *job);
void job_rows_add_step(const struct director *d, struct listing_builder *listing,
		       const struct job *parent, uint32_t i);

#endif
