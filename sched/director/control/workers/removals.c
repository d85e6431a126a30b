/* Writes and deletes the records of removed schedulers. */
#include "sched/director/control/workers/removals.h"

#include "core/base/codec.h"
#include "sched/director/control/context.h"
#include "sched/director/control/role/standbys.h"
#include "sched/shared/job/records/state_key.h"

struct removal {
	uint64_t removed_us;
	uint64_t live_boot; /* that gossip still listed as running then, or 0 */
};

CODEC_TABLE(removal, removal, FIELD_U64(removed_us), FIELD_U64(live_boot));

static enum err removal_encode(const struct removal *removal, struct buffer *out)
{
	return codec_encode(removal_table(), removal, out);
}

/* An unreadable record counts as the oldest. */
static struct removal read_removal(struct bytes value)
{
	struct removal removal;

	return codec_decode(removal_table(), value, &removal) == OK ? removal : (struct removal){0};
}

/* Returns the number of records, and the key of the oldest if there is one. */
static uint32_t find_oldest(const struct director *d, struct bytes *oldest)
{
	struct bytes key = state_key_prefix(STATE_REMOVAL), value, name;
	uint64_t oldest_us = UINT64_MAX;
	uint32_t count = 0;

	while (kv_next(d->map, key, &key, &value) == OK &&
	       state_key_kind(key, &name) == STATE_REMOVAL) {
		const uint64_t removed_us = read_removal(value).removed_us;

		if (removed_us <= oldest_us) {
			oldest_us = removed_us;
			*oldest = key;
		}
		count++;
	}
	return count;
}

void removals_stage(struct director *d, const struct worker_entry *node,
		    struct pending_batch *batch)
{
	const struct removal removal = {
		.removed_us = d->wall_us,
		.live_boot = worker_entry_is_live(node) ? node->gossip_boot : 0,
	};
	struct bytes oldest = {0};

	if (!standbys_is_scheduler(d, node))
		return;
	if (find_oldest(d, &oldest) >= REMOVALS_MAX)
		pending_batch_delete(&d->batches, batch, oldest);
	stage_put(d, batch, state_key_removal(node->id),
		  ENCODE_RECORD(d, removal_encode, &removal));
}

bool removals_has(const struct director *d, struct id node)
{
	return state_find(d->map, state_key_removal(node), &(struct bytes){0});
}

void removals_check_return(struct director *d, const struct worker_entry *node)
{
	struct bytes value;

	if (!node->is_scheduler || !worker_entry_is_live(node) || node->pending_writes > 0 ||
	    !state_find(d->map, state_key_removal(node->id), &value))
		return;
	if (node->registered || node->gossip_boot > read_removal(value).live_boot)
		stage_delete(d, pending_batches_current(&d->batches), state_key_removal(node->id));
}
