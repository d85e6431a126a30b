/* Loading and writing the records of pauses. */
#include "sched/director/control/workers/pause_records.h"

#include <stdio.h>

#include "core/base/bytes_ops.h"
#include "sched/director/control/context.h"
#include "sched/director/control/role/failover.h"
#include "sched/shared/auth/records.h"

static struct state_key key_of(const struct pause_record *record)
{
	char name[sizeof(struct id_text) + OWNER_KEY_MAX];

	snprintf(name, sizeof(name), "%s%s", id_text(record->streak.worker).s, record->owner);
	return state_key_named(STATE_PAUSE, name);
}

bool pause_records_load(struct director *d)
{
	struct state_key cursor = {0};
	struct bytes name, value;
	bool has_any = false;

	while (records_next(d->map, STATE_PAUSE, &cursor, &name, &value)) {
		struct pause_record record = {0};

		has_any = true;
		if (pause_record_decode(value, &record) != OK)
			continue; /* pause_records_store() deletes it */
		struct failure_streaks *streaks =
			&owner_table_add(&d->jobs.fair_queue.owners, record.owner)->streaks;

		if (failure_streaks_find(streaks, record.streak.worker))
			continue;
		struct failure_streak *streak = failure_streaks_add(streaks, record.streak.worker);

		*streak = record.streak;
		streak->used_us = d->wall_us;
		streak->is_logged = true;
		failure_streaks_set_state(streaks, streak, STREAK_PAUSED);
	}
	return has_any;
}

static bool store_pause(struct director *d, const struct owner_entry *owner,
			const struct failure_streak *streak)
{
	struct pause_record record = {.streak = *streak};
	struct bytes stored;

	snprintf(record.owner, sizeof(record.owner), "%s", owner->key);
	const struct bytes value = ENCODE_RECORD(d, pause_record_encode, &record);

	if (state_find(d->map, key_of(&record), &stored) ? bytes_cmp(stored, value) == 0
							 : kv_size(d->map) >= d->config.state_max)
		return false;
	stage_put(d, pending_batches_current(&d->batches), key_of(&record), value);
	return true;
}

static bool is_in_force(const struct director *d, struct bytes value, uint64_t before_us)
{
	struct pause_record record = {0};

	if (pause_record_decode(value, &record) != OK)
		return false;
	const struct owner_entry *owner = owner_table_get(&d->jobs.fair_queue.owners, record.owner);
	const struct failure_streak *pause =
		failure_streaks_find_pause(&owner->streaks, record.streak.worker);

	return pause && pause->paused_us <= before_us;
}

bool pause_records_store(struct director *d, uint64_t before_us)
{
	const struct owner_table *owners = &d->jobs.fair_queue.owners;
	struct state_key cursor = {0};
	struct bytes name, value;
	bool has_written = false;

	if (failover_check_writable(d))
		return false;
	while (records_next(d->map, STATE_PAUSE, &cursor, &name, &value)) {
		if (is_in_force(d, value, before_us))
			continue;
		stage_delete(d, pending_batches_current(&d->batches), cursor);
		has_written = true;
	}
	for (uint32_t i = 0; i < owners->count; i++) {
		const struct failure_streaks *streaks = &owners->entries[i]->streaks;

		for (uint32_t k = 0; streaks->paused_count > 0 && k < streaks->count; k++) {
			const struct failure_streak *streak = &streaks->items[k];

			if (streak->state != STREAK_COUNTING && streak->paused_us <= before_us)
				has_written |= store_pause(d, owners->entries[i], streak);
		}
	}
	return has_written;
}
