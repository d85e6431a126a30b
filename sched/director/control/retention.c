/* What the director deletes: ended jobs beyond the history's bounds, and idempotency keys whose time is over. A little
 * in a turn, as deletes in ordinary batches. Nothing wakes us for it: there is always another turn soon. */
#include <string.h>

#include "core/base/must.h"
#include "sched/director/control/internal.h"

#define KEY_SCAN_INTERVAL_US 60000000u
#define KEY_SCAN_PAUSE_US    100000u

static bool is_expired(const struct director *d, const struct job_entry *entry)
{
	return entry->ended_us + d->config.history_keep_s * UINT64_C(1000000) < d->wall_us;
}

static void sweep_history(struct director *d)
{
	const struct job_list *ended = &d->jobs.ended;
	uint32_t excess =
		ended->count > d->config.history_max ? ended->count - d->config.history_max : 0;
	uint32_t left = SWEEP_PER_TURN;

	if (d->history_token || !ended->oldest || (!excess && !is_expired(d, ended->oldest)))
		return;
	for (struct job_entry *entry = ended->oldest; entry && left > 0;
	     entry = entry->newer, left--) {
		struct state_key key = state_key_job(entry->id);
		struct pending_batch *batch;

		if (excess == 0 && !is_expired(d, entry))
			break;
		excess -= excess > 0;
		if (!job_entry_is_committed(entry) ||
		    dependency_index_has_dependents(&d->jobs.dependencies, entry->id))
			continue;
		if (!arrays_purge_elements(d, entry, &d->history_token))
			continue;
		batch = pending_batches_current(&d->batches);
		pending_batch_delete(&d->batches, batch, state_key_bytes(&key));
		pending_batch_add_job(batch, entry->id);
		job_index_set_pending(&d->jobs, entry, batch->token);
		d->history_token = batch->token;
	}
}

/* Goes through the keys from where it last was. */
static void sweep_keys(struct director *d)
{
	struct state_key first = {.data = "key/", .len = 4};
	struct bytes key, value, name;

	if (d->keys_token || d->now_us < d->keys_us)
		return;
	key = d->keys_at.len ? buffer_bytes(&d->keys_at) : state_key_bytes(&first);
	d->keys_us = d->now_us + KEY_SCAN_PAUSE_US;
	for (uint32_t left = SWEEP_PER_TURN; left > 0; left--) {
		struct idempotency_record record;
		enum err err;

		if (kv_next(d->map, key, &key, &value) != OK ||
		    state_key_kind(key, &name) != STATE_IDEMPOTENCY) {
			buffer_clear(&d->keys_at);
			d->keys_us = d->now_us + KEY_SCAN_INTERVAL_US;
			d->keys_known = d->keys_seen;
			d->keys_seen = 0;
			return;
		}
		if (idempotency_record_decode(value, &record) != OK ||
		    record.expires_us < d->wall_us) {
			struct pending_batch *batch = pending_batches_current(&d->batches);

			(void)txn_stamp(d); /* no later director finds its time not over */
			pending_batch_delete(&d->batches, batch, key);
			d->keys_token = batch->token;
		} else {
			d->keys_seen++;
		}
		buffer_clear(&d->keys_at);
		err = buffer_append(&d->keys_at, key);
		must(err == OK);
	}
}

void retention_turn(struct director *d)
{
	must(d->serving);
	sweep_history(d);
	if (!d->history_token)
		d->history_token = arrays_sweep(d);
	sweep_keys(d);
}

void retention_batch_done(struct director *d, uint64_t token)
{
	must(token != 0);
	if (d->level.upgrade_token == token)
		d->level.upgrade_token = 0;
	if (d->history_token == token)
		d->history_token = 0;
	if (d->keys_token == token)
		d->keys_token = 0;
}
