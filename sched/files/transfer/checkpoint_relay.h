/* Gets a checkpoint that no scheduler has from the worker that holds it (sched/shared/job/checkpoint.h). */
#pragma once

#include "sched/files/transfer/internal.h"

/* On a scheduler: whether `id` is the checkpoint of `job`, and a worker holds it. Then `out` says where.
 * In references.c. */
bool checkpoint_relay_find(const struct transfer *t, struct id job, const struct blob_id *id,
			   struct result_copy *out);
/* Returns true if it answers this RPC_BLOB_READ from the original. In result_read.c. */
bool checkpoint_relay_take_read(struct transfer *t, const struct caller *caller,
				const struct blob_request *args);
