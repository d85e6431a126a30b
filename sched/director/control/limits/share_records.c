/* Charging, storing and loading the owners' recent use. */
#include "sched/director/control/limits/share_records.h"

#include <stdio.h>
#include <sys/param.h>

#include "sched/director/control/context.h"
#include "sched/director/control/role/failover.h"
#include "sched/shared/api/limits.h"
#include "sched/shared/auth/records.h"

#define HALF_LIFE_DEFAULT_MS (UINT64_C(24) * 3600 * 1000)
#define CHARGE_INTERVAL_US   1000000u
#define SAVE_INTERVAL_US     60000000u
/* An idle owner whose use has decayed to this is forgotten. */
#define USE_MIN_S 1e-4
#define SCALE_MAX 1e6

struct share_records_state {
	uint64_t next_charge_us;
	uint64_t next_save_us;
	uint64_t workers_version; /* when the capacity was added up */
};

/* A new director does not know the slots of a worker until it has attached. */
static void add_up_capacity(struct director *d)
{
	struct resource_total *capacity = &d->jobs.fair_queue.owners.share.capacity;

	resource_total_fini(capacity);
	for (uint32_t i = 0; i < d->workers.count; i++) {
		const struct worker_entry *worker = d->workers.entries[i];
		const struct job_size size = {.cpu_percent = (int64_t)worker->capacity.cpu_percent,
					      .memory = (int64_t)worker->capacity.memory,
					      .named = &worker->capacity.named};

		if (worker->used_slots > 0 || worker_entry_is_schedulable(&d->workers, worker))
			resource_total_add(capacity, MAX(worker->slots, worker->used_slots), &size);
	}
	d->share_records->workers_version = d->workers.version;
}

static void load_use(struct director *d)
{
	struct owner_table *table = &d->jobs.fair_queue.owners;
	struct state_key cursor = {0};
	struct share_record record;
	struct bytes name, value;

	while (records_next(d->map, STATE_SHARE, &cursor, &name, &value)) {
		char key[OWNER_KEY_MAX + 1];

		if (share_record_decode(value, &record) != OK)
			continue;
		snprintf(key, sizeof(key), "%.*s", BYTES_ARG(name));
		owner_table_add(table, key)->share.use =
			(double)record.use_us / 1e6 /
			fair_share_decay(&table->share,
					 d->wall_us - MIN(d->wall_us, record.saved_us));
	}
}

static void charge_owners(struct fair_queue *queue)
{
	for (uint32_t i = queue->owners.count; i-- > 0;) {
		fair_queue_charge(queue, queue->owners.entries[i]);
		owner_table_remove_if_unused(&queue->owners, queue->owners.entries[i]);
	}
}

void share_records_move_use(struct director *d, const char *from_key, const char *to_key)
{
	struct fair_queue *queue = &d->jobs.fair_queue;
	struct owner_entry *from = owner_table_find(&queue->owners, from_key);

	if (!from || from->share.use <= 0)
		return;
	struct owner_entry *to = owner_table_add(&queue->owners, to_key);

	to->share.use += from->share.use;
	to->share.is_dirty = true;
	fair_queue_charge(queue, to);
	from->share = (struct share_account){0};
	fair_queue_charge(queue, from);
	owner_table_remove_if_unused(&queue->owners, from);
}

static void reset_scale(struct fair_queue *queue)
{
	struct fair_share *share = &queue->owners.share;

	for (uint32_t i = 0; i < queue->owners.count; i++) {
		struct share_account *account = &queue->owners.entries[i]->share;

		account->use = fair_share_use_s(share, account);
		account->clock = 0;
	}
	share->scale = 1;
	share->clock = 0;
	charge_owners(queue);
}

static void save_use(struct director *d, struct owner_entry *owner, double use_s)
{
	const struct share_record record = {.use_us = (uint64_t)(use_s * 1e6),
					    .saved_us = d->wall_us};

	stage_put(d, pending_batches_current(&d->batches), state_key_named(STATE_SHARE, owner->key),
		  ENCODE_RECORD(d, share_record_encode, &record));
	owner->share.is_dirty = false;
}

static void save_owners(struct director *d)
{
	struct owner_table *table = &d->jobs.fair_queue.owners;
	struct state_key cursor = {0};
	struct bytes name, value;

	for (uint32_t i = table->count; i-- > 0 && fair_share_is_on(&table->share);) {
		struct owner_entry *owner = table->entries[i];
		const double use_s = fair_share_use_s(&table->share, &owner->share);

		if (use_s < USE_MIN_S && LIST_EMPTY(&owner->submitters)) {
			owner->share = (struct share_account){0};
			owner_table_remove_if_unused(table, owner);
		} else if (owner->share.is_dirty && kv_size(d->map) < d->config.state_max) {
			save_use(d, owner, use_s);
		}
	}
	while (records_next(d->map, STATE_SHARE, &cursor, &name, &value)) {
		char key[OWNER_KEY_MAX + 1];

		snprintf(key, sizeof(key), "%.*s", BYTES_ARG(name));
		const struct owner_entry *owner = owner_table_find(table, key);
		if (!owner || owner->share.use <= 0)
			stage_delete(d, pending_batches_current(&d->batches), cursor);
	}
}

static void configure(struct director *d, bool is_serving)
{
	struct owner_table *table = &d->jobs.fair_queue.owners;
	struct fair_share *share = &table->share;
	const bool was_on = fair_share_is_on(share);
	const bool is_on =
		is_serving && owner_limits_value(NULL, table->defaults, LIMIT_FAIR_SHARE) == 1;
	const uint64_t set_ms = owner_limits_value(NULL, table->defaults, LIMIT_HALF_LIFE);
	const uint64_t half_life_ms = limit_is_number(set_ms) ? set_ms : HALF_LIFE_DEFAULT_MS;

	share->half_life_s = is_on ? (double)half_life_ms / 1000 : 0;
	if (is_on == was_on)
		return;
	share->now_us = d->now_us;
	share->scale = 1;
	share->clock = 0;
	for (uint32_t i = 0; i < table->count; i++)
		table->entries[i]->share = (struct share_account){0};
	if (is_on) {
		add_up_capacity(d);
		load_use(d);
	}
	d->share_records->next_save_us = 0;
	charge_owners(&d->jobs.fair_queue);
}

void share_records_configure(struct director *d)
{
	configure(d, d->serving);
}

static void share_records_stop(struct director *d)
{
	configure(d, false);
}

static void share_records_turn(struct director *d)
{
	struct share_records_state *state = d->share_records;
	struct fair_queue *queue = &d->jobs.fair_queue;
	const struct fair_share *share = &queue->owners.share;

	if (fair_share_is_on(share) &&
	    (d->now_us >= state->next_charge_us || state->workers_version != d->workers.version)) {
		state->next_charge_us = d->now_us + CHARGE_INTERVAL_US;
		if (share->scale > SCALE_MAX)
			reset_scale(queue);
		add_up_capacity(d);
		for (uint32_t i = 0; i < queue->owners.count; i++)
			if (queue->owners.entries[i]->running.slots > 0)
				fair_queue_charge(queue, queue->owners.entries[i]);
	}
	if (d->now_us < state->next_save_us || failover_check_writable(d))
		return;
	state->next_save_us = fair_share_is_on(share) ? d->now_us + SAVE_INTERVAL_US : UINT64_MAX;
	save_owners(d);
}

const struct director_module share_records_module = {
	.state = MODULE_STATE(share_records),
	.stop = share_records_stop,
	.turn = share_records_turn,
};
