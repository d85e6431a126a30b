/* An admin's `witan exec` also runs on a worker that is drained, disabled or unhealthy, so that the
 * machine can be inspected and repaired. */
#pragma once

#include "sched/director/model/worker_table.h"

/* The slots that the worker has for such jobs, apart from a brief pause. 0 if it is disconnected,
 * incompatible or stopping, or has failed its self-test and so cannot run jobs as promised. */
uint32_t admin_exec_slots(const struct worker_table *table, const struct worker_entry *worker);
/* Whether one can start there now, given the resources. */
bool admin_exec_can_start(const struct worker_table *table, const struct worker_entry *worker);
