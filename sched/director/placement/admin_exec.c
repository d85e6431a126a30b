/* Which workers take an admin's `witan exec`. */
#include "sched/director/placement/admin_exec.h"

uint32_t admin_exec_slots(const struct worker_table *table, const struct worker_entry *worker)
{
	const enum worker_status status = worker_entry_status(table, worker);

	if (status == WORKER_STATUS_DISCONNECTED || status == WORKER_STATUS_INCOMPATIBLE)
		return 0;
	return worker->unhealthy ? worker->finishing_slots : worker->slots;
}

/* A worker has no slots for pinned jobs either while it pauses. */
bool admin_exec_can_start(const struct worker_table *table, const struct worker_entry *worker)
{
	return worker->used_slots < admin_exec_slots(table, worker) &&
	       worker_entry_pinned_slots(table, worker) > 0;
}
