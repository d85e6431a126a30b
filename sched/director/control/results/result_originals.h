/* A worker protects its own result archive until a copy on the schedulers replaces it. */
#pragma once

#include "sched/api/results_reader.h"
#include "sched/director/model/job_index.h"
#include "sched/job/records/result_copy.h"
#include "sched/job/records/result_sources.h"

struct director;

/* Whether a scheduler has a copy that it must keep. */
bool original_has_copy(const struct director *d, struct attempt attempt);
/* Whether the worker may drop this archive of the job because of its copy: now, or probably soon. */
bool original_is_replaced(const struct director *d, const struct job_entry *entry,
			  struct attempt attempt);
bool original_will_be_replaced(const struct director *d, const struct job_entry *entry,
			       struct attempt attempt);
/* Set the nodes from which a client should read the archive, which is listed with its worker. */
void original_choose_source(const struct director *d, const struct job *job, bool will_confirm,
			    struct result_source *source);

/* Ask the worker to release or keep the archive of a copy. The response is ignored: a lost release
 * only keeps the archive for longer, and each audit repeats the request to keep it. */
void original_tell_worker(const struct director *d, const struct result_copy *copy,
			  enum results_use use);
/* Ask the worker to protect an archive again, which need not have a copy. */
void original_keep(struct director *d, const struct result_source *source);
/* Likewise for a waiting job's interim results, if they have no copy. */
void original_keep_interim(struct director *d, const struct job_entry *entry);
