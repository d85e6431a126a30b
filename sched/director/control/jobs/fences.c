/* Keeps the record `fence`. */
#include "sched/director/control/jobs/fences.h"

#include "core/base/minmax.h"
#include "sched/director/control/context.h"
#include "sched/shared/job/records/fence_record.h"
#include "sched/shared/job/records/state_key.h"

struct fences_state {
	uint64_t highest_taken; /* by this node; it need not have committed */
};

static uint64_t highest_committed(const struct director *d)
{
	struct fence_record record;
	struct bytes value;

	if (kv_get(d->map, state_key_prefix(STATE_FENCE), &value) != OK ||
	    fence_record_decode(value, &record) != OK)
		return 0;
	return record.highest;
}

uint64_t fences_take(struct director *d)
{
	const uint64_t highest = max_u64(d->fences->highest_taken, highest_committed(d));

	d->fences->highest_taken = max_u64(highest + 1, d->wall_us);
	return d->fences->highest_taken;
}

void fences_stage(struct director *d, struct pending_batch *batch)
{
	const struct fence_record record = {.highest = d->fences->highest_taken};

	pending_batch_put(&d->batches, batch, state_key_prefix(STATE_FENCE),
			  ENCODE_RECORD(d, fence_record_encode, &record));
}

const struct director_module fences_module = {
	.state = MODULE_STATE(fences),
};
