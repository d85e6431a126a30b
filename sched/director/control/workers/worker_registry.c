/* Worker records: keeps the worker table in step with the `worker/` keys. */
#include "sched/director/control/workers/worker_registry.h"

#include <string.h>

#include "core/base/must.h"
#include "sched/director/control/context.h"
#include "sched/director/control/workers/announce.h"
#include "sched/shared/job/records/state_key.h"
#include "sched/shared/job/records/worker_record.h"

void worker_registry_set_time(struct worker_entry *worker, uint64_t registered_us)
{
	worker->registered_us = registered_us;
}

void worker_registry_set_machine_boot(struct worker_entry *worker, const uint8_t machine_boot[16])
{
	memcpy(worker->machine_boot, machine_boot, sizeof(worker->machine_boot));
}

void worker_registry_set_restart_grace(struct worker_entry *worker, uint32_t grace_ms)
{
	worker->admin.restart_grace_ms = grace_ms;
}

void worker_registry_stage(struct director *d, struct worker_entry *worker,
			   struct pending_batch *batch)
{
	struct worker_record record = {.registered_us = worker->registered_us,
				       .admin = worker->admin,
				       .absence = worker->absence,
				       .reboot = worker->reboot,
				       .extension_ms = worker->extension_ms,
				       .extends_own_for_outage = worker->extends_own_for_outage,
				       .capacity = worker->capacity,
				       .is_working_scheduler = worker->is_working_scheduler};

	memcpy(record.name, worker->name, sizeof(record.name));
	memcpy(record.machine_boot, worker->machine_boot, sizeof(record.machine_boot));
	stage_put(d, batch, state_key_worker(worker->id),
		  ENCODE_RECORD(d, worker_record_encode, &record));
	worker->pending_writes++;
}

void worker_registry_update(struct director *d, struct worker_entry *worker,
			    enum commit_action_kind kind)
{
	struct pending_batch *batch = pending_batches_current(&d->batches);

	worker_registry_stage(d, worker, batch);
	pending_batch_on_commit(batch,
				&(struct commit_action){.kind = kind, .subject = worker->id});
}

void worker_registry_stage_removal(struct director *d, struct worker_entry *worker,
				   struct pending_batch *batch)
{
	stage_delete(d, batch, state_key_worker(worker->id));
	worker->pending_writes++;
}

void worker_registry_update_role(struct director *d, struct worker_entry *worker)
{
	const bool is_working = worker->is_scheduler && worker->runs_jobs;

	if (!worker_entry_is_accepted(worker) || !worker->registered ||
	    worker->is_working_scheduler == is_working)
		return;
	worker->is_working_scheduler = is_working;
	worker_registry_update(d, worker, ON_COMMIT_WORKER_UPDATED);
}

static void unregister(struct director *d, struct worker_entry *worker)
{
	worker->registered = false;
	worker->registered_us = 0;
	worker->is_working_scheduler = false;
	worker->admin = (struct worker_admin_state){0};
	worker->absence = (struct worker_absence){0};
	worker->reboot = (struct worker_reboot){0};
	worker->extension_ms = 0;
	worker->extends_own_for_outage = false;
	worker->extension = (struct worker_extension){0};
	/* A worker that attached while its removal was pending has to register again. */
	if (worker_entry_is_attached(worker))
		announce_require_reattach(d, worker);
	worker_table_remove_if_unused(&d->workers, worker);
}

void worker_registry_apply(struct director *d, struct bytes name, struct bytes value)
{
	struct worker_record record;
	struct id id;

	memcpy(id.b, name.data, sizeof(id.b));
	struct worker_entry *worker = worker_table_find(&d->workers, id);
	if (value.len == 0) {
		if (worker)
			unregister(d, worker);
		return;
	}
	if (id_is_none(id) || worker_record_decode(value, &record) != OK)
		return;
	worker = worker_table_add(&d->workers, id);
	if (!worker)
		return;
	/* Jobs that predate a registration are left from before the worker was removed. */
	for (struct job_entry *entry = worker->registered ? NULL : worker_jobs_first(worker); entry;
	     entry = worker_jobs_next(entry))
		entry->stale = true;
	worker->registered = true;
	if (!worker->has_node_info)
		worker_entry_set_name(worker, record.name);
	if (worker->pending_writes > 0)
		return; /* the table holds newer, staged values */
	worker->registered_us = record.registered_us;
	worker->admin = record.admin;
	worker->absence = record.absence;
	worker->reboot = record.reboot;
	worker->extension_ms = record.extension_ms;
	worker->extends_own_for_outage = record.extends_own_for_outage;
	worker->is_working_scheduler = record.is_working_scheduler;
	if (!d->serving || !worker_entry_is_attached(worker))
		job_index_resize_worker(&d->jobs, worker, &record.capacity);
	memcpy(worker->machine_boot, record.machine_boot, sizeof(worker->machine_boot));
}

/* Replace the registration and admin state of all workers with what the map holds. */
static void worker_registry_load(struct director *d)
{
	struct bytes key = state_key_prefix(STATE_WORKER), value, name;

	for (uint32_t i = 0; i < d->workers.count; i++) {
		d->workers.entries[i]->registered = false;
		d->workers.entries[i]->admin = (struct worker_admin_state){0};
		d->workers.entries[i]->absence = (struct worker_absence){0};
		d->workers.entries[i]->reboot = (struct worker_reboot){0};
		d->workers.entries[i]->extension_ms = 0;
		d->workers.entries[i]->extends_own_for_outage = false;
		worker_table_load_certified(&d->workers, d->workers.entries[i]);
	}
	while (kv_next(d->map, key, &key, &value) == OK &&
	       state_key_kind(key, &name) == STATE_WORKER)
		worker_registry_apply(d, name, value);
}

void worker_registry_batch_done(struct director *d, struct worker_entry *worker, bool committed)
{
	/* A removal that committed before this write has cleared the values that were staged. */
	const bool was_cleared = worker->registered_us == 0;
	struct id id = worker->id;
	struct bytes value;

	must(worker->pending_writes > 0);
	worker->pending_writes--;
	if (!committed)
		worker_entry_set_powered_off(worker, false);
	if (!worker->registered)
		worker_table_remove_if_unused(&d->workers, worker);
	else if ((!committed || was_cleared) && worker->pending_writes == 0 &&
		 state_find(d->map, state_key_worker(id), &value))
		worker_registry_apply(d, bytes_of(id.b, sizeof(id.b)), value);
}

const struct director_module worker_registry_module = {
	.load = worker_registry_load,
};
