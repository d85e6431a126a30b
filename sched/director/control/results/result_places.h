/* Says where a job's result files are, for listings. */
#pragma once

#include "sched/director/control/reply.h"
#include "sched/director/model/job_index.h"

struct director;

/* Whether any of the results are on a node that has not been removed. */
bool result_places_remain(const struct director *d, const struct job_entry *entry,
			  const struct job *job);
#define RESULTS_TEXT_MAX (2 * REASON_TEXT_MAX + UNPACKED_PATH_MAX)
/* For users: where the results are, or what has become of them. Empty if there are none. */
const char *result_places_describe(const struct director *d, const struct job_entry *entry,
				   const struct job *job, char out[RESULTS_TEXT_MAX]);
