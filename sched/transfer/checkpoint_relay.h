/* Gets a checkpoint that no scheduler has from the worker that holds it (sched/job/checkpoint.h). */
#pragma once

#include "sched/transfer/internal.h"

/* On a scheduler: whether `id` is the checkpoint of `job`, and a worker holds it. Then `out` says where.
 * In references.c. */
bool checkpoint_relay_find(const struct transfer *t, struct id job, const struct blob_id *id,
			   struct result_copy *out);
/* Answer an authorized RPC_BLOB_READ from the original. In result_read.c. */
void checkpoint_relay_serve(struct transfer *t, const struct caller *caller,
			    const struct result_copy *original, uint64_t offset);
