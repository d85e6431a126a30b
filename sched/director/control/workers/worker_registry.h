/* Worker records: keeps the worker table in step with the `worker/` keys.
 *
 * A record holds a worker's registration and admin state, so both bind later directors. A worker
 * gets no new jobs while a write to its record is pending. A restriction therefore takes effect
 * when it is staged, and a permission only when it commits. */
#pragma once

#include "sched/director/control/module.h"
#include "sched/director/model/pending_batch.h"
#include "sched/director/model/worker_table.h"

struct director;

extern const struct director_module worker_registry_module;

/* Write the worker's record into `batch`. The caller must add an ON_COMMIT_WORKER_UPDATED,
 * ON_COMMIT_ACK_ATTACH or ON_COMMIT_GRANT_GRACE action for the worker, which completes the
 * write. */
void worker_registry_stage(struct director *d, struct worker_entry *worker,
			   struct pending_batch *batch);

/* Write the record into the current batch, with an action of this kind. */
void worker_registry_update(struct director *d, struct worker_entry *worker,
			    enum commit_action_kind kind);

/* Like worker_registry_stage(), but delete the record. */
void worker_registry_stage_removal(struct director *d, struct worker_entry *worker,
				   struct pending_batch *batch);

/* Apply a record. `name` is the 16-byte worker id. An empty value is a deletion, which may free
 * the table entry. */
void worker_registry_apply(struct director *d, struct bytes name, struct bytes value);

/* Complete one staged write. After a failure the entry reverts to the stored record. May free
 * `worker`. */
void worker_registry_batch_done(struct director *d, struct worker_entry *worker, bool committed);
/* Record whether an attached scheduler runs jobs, if that has changed. */
void worker_registry_update_role(struct director *d, struct worker_entry *worker);

/* These change what the next write of the record holds. */
void worker_registry_set_time(struct worker_entry *worker, uint64_t registered_us);
void worker_registry_set_machine_boot(struct worker_entry *worker, const uint8_t machine_boot[16]);
void worker_registry_set_restart_grace(struct worker_entry *worker, uint32_t grace_ms);
