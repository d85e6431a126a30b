/* Garbage collection of ended jobs and expired idempotency keys. */
#include "sched/director/control/retention.h"

#include "core/base/must.h"
#include "sched/director/control/arrays.h"
#include "sched/director/control/context.h"
#include "sched/director/control/txn.h"
#include "sched/job/idempotency.h"
#include "sched/job/state_key.h"

#define KEY_SCAN_INTERVAL_US 60000000u /* between scans */
#define KEY_SCAN_PAUSE_US    100000u   /* between the chunks of one scan */

void retention_init(struct director *d)
{
	buffer_init(&d->retention.key_cursor, STATE_KEY_MAX);
}

void retention_fini(struct director *d)
{
	buffer_fini(&d->retention.key_cursor);
}

static bool is_expired(const struct director *d, const struct job_entry *entry)
{
	return entry->ended_us + d->config.history_keep_s * UINT64_C(1000000) < d->wall_us;
}

/* Delete the oldest ended jobs beyond the count or age limit, unless they have dependents. */
static void sweep_history(struct director *d)
{
	const struct job_list *ended = &d->jobs.ended;
	uint32_t excess =
		ended->count > d->config.history_max ? ended->count - d->config.history_max : 0;
	uint32_t left = SWEEP_PER_TURN;

	if (d->retention.history_token || !job_list_first(ended) ||
	    (!excess && !is_expired(d, job_list_first(ended))))
		return;
	for (struct job_entry *entry = job_list_first(ended); entry && left > 0;
	     entry = job_list_next(entry), left--) {
		struct state_key key = state_key_job(entry->id);
		struct pending_batch *batch;

		if (excess == 0 && !is_expired(d, entry))
			break;
		excess -= excess > 0;
		if (!job_entry_is_committed(entry) ||
		    dependency_index_has_dependents(&d->jobs.dependencies, entry->id))
			continue;
		if (!arrays_purge_elements(d, entry, &d->retention.history_token))
			continue;
		batch = pending_batches_current(&d->batches);
		pending_batch_delete(&d->batches, batch, state_key_bytes(&key));
		pending_batch_add_job(batch, entry->id);
		job_index_set_pending(&d->jobs, entry, batch->token);
		d->retention.history_token = batch->token;
	}
}

/* Scan the next chunk of idempotency keys. */
static void sweep_keys(struct director *d)
{
	struct bytes key, value, name;

	if (d->retention.keys_token || d->now_us < d->retention.key_scan_us)
		return;
	key = d->retention.key_cursor.len ? buffer_bytes(&d->retention.key_cursor)
					  : state_key_prefix(STATE_IDEMPOTENCY);
	d->retention.key_scan_us = d->now_us + KEY_SCAN_PAUSE_US;
	for (uint32_t left = SWEEP_PER_TURN; left > 0; left--) {
		struct idempotency_record record;
		enum err err;

		if (kv_next(d->map, key, &key, &value) != OK ||
		    state_key_kind(key, &name) != STATE_IDEMPOTENCY) {
			buffer_clear(&d->retention.key_cursor);
			d->retention.key_scan_us = d->now_us + KEY_SCAN_INTERVAL_US;
			d->retention.key_count = d->retention.keys_scanned;
			d->retention.keys_scanned = 0;
			return;
		}
		if (idempotency_record_decode(value, &record) != OK ||
		    record.expires_us < d->wall_us) {
			struct pending_batch *batch = pending_batches_current(&d->batches);

			/* Advance the batch timestamp, so that a later director with a slower
			 * clock also considers the key expired. */
			(void)txn_stamp(d);
			pending_batch_delete(&d->batches, batch, key);
			d->retention.keys_token = batch->token;
		} else {
			d->retention.keys_scanned++;
		}
		buffer_clear(&d->retention.key_cursor);
		err = buffer_append(&d->retention.key_cursor, key);
		must(err == OK);
	}
}

void retention_turn(struct director *d)
{
	must(d->serving);
	sweep_history(d);
	if (!d->retention.history_token)
		d->retention.history_token = arrays_sweep(d);
	sweep_keys(d);
}

void retention_batch_done(struct director *d, uint64_t token)
{
	must(token != 0);
	if (d->retention.history_token == token)
		d->retention.history_token = 0;
	if (d->retention.keys_token == token)
		d->retention.keys_token = 0;
}
