/* Asks a worker to keep an archive that it takes for cache, or for copied (RESULTS_KEEP). The response
 * is ignored, because each audit of the copies repeats the request. */
#pragma once

#include "sched/director/model/job_index.h"
#include "sched/shared/job/records/result_copy.h"
#include "sched/shared/job/records/result_sources.h"

struct director;

void keep_requests_send(const struct director *d, const struct result_source *source);
/* For the archive of a copy that could not be stored. */
void keep_requests_send_for_copy(const struct director *d, const struct result_copy *copy);
/* For a waiting job's interim results, if they have no pinned copy. */
void keep_requests_send_interim(const struct director *d, const struct job_entry *entry);
