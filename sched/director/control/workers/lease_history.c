/* Keeps the record `served`, and each worker's last grant. */
#include "sched/director/control/workers/lease_history.h"

#include <stdlib.h>

#include "core/base/minmax.h"
#include "sched/director/control/context.h"
#include "sched/director/control/workers/outage_grace.h"
#include "sched/director/model/worker_group.h"
#include "sched/shared/state/schema_version.h"

#define UNKNOWN_US UINT64_MAX
/* Older state lacks the record, however long its attempts have run. */
#define FIRST_LEVEL_WITH_RECORD 9u

struct lease_history_state {
	uint64_t written_us;
	bool lists_served_worker; /* as unserved: the record is written again soon */
};

/* The longest lease that the worker's record allows, apart from an attempt's grace. */
static uint32_t longest_lease_ms(const struct director *d, const struct worker_entry *worker)
{
	return (uint32_t)max_u64(d->config.lease_ms,
				 max_u64(worker->admin.restart_grace_ms, worker->extension_ms));
}

static void load_record(struct director *d, bool is_known)
{
	struct served_record *record = must_calloc(1, sizeof(*record));
	struct bytes value;

	if (kv_get(d->map, state_key_prefix(STATE_SERVED), &value) == OK &&
	    served_record_decode(value, record) != OK)
		is_known = false;
	d->lease_history->written_us = record->wall_us;
	for (uint32_t i = 0; i < d->workers.count; i++) {
		struct worker_entry *worker = d->workers.entries[i];

		worker->last_grant =
			(struct last_grant){.served_us = is_known ? record->wall_us : UNKNOWN_US,
					    .lease_ms = longest_lease_ms(d, worker)};
	}
	for (uint32_t i = 0; i < record->unserved_count; i++) {
		struct worker_entry *worker =
			worker_table_find(&d->workers, record->unserved[i].id);

		if (worker)
			worker->last_grant.served_us = record->unserved[i].wall_us;
	}
	free(record);
}

/* The worker's time by the wall clock: that of this director's last grant, or the inherited one. */
static uint64_t served_us(const struct director *d, const struct worker_entry *worker)
{
	if (worker->last_grant.own_us == 0)
		return worker->last_grant.served_us;
	return d->wall_us - min_u64(d->now_us - worker->last_grant.own_us, d->wall_us);
}

/* Workers beyond the list's capacity count as served. If the commit fails, the next one is an interval
 * late, and an attempt may be charged that much less. */
static void stage_record(struct director *d, struct pending_batch *batch)
{
	struct served_record *record = must_calloc(1, sizeof(*record));

	record->wall_us = d->wall_us;
	for (uint32_t i = 0; i < d->workers.count && record->unserved_count < UNSERVED_MAX; i++) {
		const struct worker_entry *worker = d->workers.entries[i];
		const uint64_t worker_us = served_us(d, worker);

		if (worker_entry_job_count(worker) > 0 && worker_us != UNKNOWN_US &&
		    worker_us + SERVED_INTERVAL_US < d->wall_us)
			record->unserved[record->unserved_count++] =
				(struct unserved_worker){worker->id, worker_us};
	}
	pending_batch_put(&d->batches, batch, state_key_prefix(STATE_SERVED),
			  ENCODE_RECORD(d, served_record_encode, record));
	d->lease_history->written_us = d->wall_us;
	d->lease_history->lists_served_worker = false;
	free(record);
}

static bool level_has_record(const struct director *d)
{
	return schema_version_read(d->map) >= FIRST_LEVEL_WITH_RECORD;
}

static void lease_history_start(struct director *d)
{
	load_record(d, level_has_record(d));
}

void lease_history_migrate(struct director *d, struct pending_batch *batch)
{
	if (!level_has_record(d) && d->workers.groups[0]->active_jobs > 0)
		stage_record(d, batch);
}

static bool has_held_lease(const struct director *d, const struct worker_entry *worker)
{
	const struct last_grant *last = &worker->last_grant;

	return last->own_us != 0 && d->now_us < lease_end_us(last->own_us, d->config.lease_ms);
}

/* Many workers return together after an outage, and share one write. */
static bool is_record_due(const struct director *d)
{
	const struct lease_history_state *state = d->lease_history;
	const uint64_t interval_us = state->lists_served_worker ? SECOND_US : SERVED_INTERVAL_US;

	return d->wall_us < state->written_us || d->wall_us - state->written_us > interval_us;
}

void lease_history_note_grant(struct director *d, struct worker_entry *worker)
{
	const uint64_t previous_us = served_us(d, worker);
	bool has_long_attempt = false;

	for (const struct job_entry *entry = worker_jobs_first(worker); entry;
	     entry = worker_jobs_next(entry)) {
		if (d->wall_us <= entry->assigned_us + SERVED_INTERVAL_US)
			continue;
		/* After a gap the worker may be about to report the attempt's loss, and then this
		 * grant was not for it. */
		if (!job_entry_is_acknowledged(entry) && !has_held_lease(d, worker))
			return;
		has_long_attempt = true;
	}
	worker->last_grant.own_us = d->now_us;
	worker->last_grant.lease_ms = longest_lease_ms(d, worker);
	if (!has_long_attempt)
		return;
	if (previous_us != UNKNOWN_US &&
	    previous_us + SERVED_INTERVAL_US < d->lease_history->written_us)
		d->lease_history->lists_served_worker = true;
	if (is_record_due(d))
		stage_record(d, pending_batches_current(&d->batches));
}

uint64_t lease_history_end_us(const struct director *d, const struct job_entry *entry)
{
	const struct worker_entry *worker = entry->worker;

	if (!worker || served_us(d, worker) == UNKNOWN_US)
		return UINT64_MAX;
	const uint64_t uncertainty_us = worker->last_grant.own_us ? 0 : SERVED_INTERVAL_US;
	const uint64_t granted_us =
		max_u64(served_us(d, worker), entry->assigned_us) + uncertainty_us;
	const uint64_t lease_ms =
		max_u64(d->config.lease_ms,
			max_u64(worker->last_grant.lease_ms, outage_grace_granted_ms(d, entry)));

	return lease_end_us(granted_us, (uint32_t)max_u64(lease_ms, entry->lease_ms));
}

const struct director_module lease_history_module = {
	.state = MODULE_STATE(lease_history),
	.start = lease_history_start,
};
