/* Whether a job has room for its results, or an array for its unread output: in its worker's
 * quota (sched/director/control/results/result_usage.h), and for its record in the state.
 *
 * Fetching is how an owner makes room. So a packing job passes a full quota, unless its owner has yet to
 * fetch what an earlier one has packed there. */
#pragma once

#include "sched/director/model/fair_queue.h"

/* NULL unless the flow's owner has filled the quota for records. */
const struct owner_records *result_room_find_full_records(const struct worker_table *table,
							  const struct job_flow *flow);
/* NULL unless the flow's owner has filled a quota on that worker. */
const struct full_quota *result_room_find_full_quota(const struct full_quotas *quotas,
						     struct id worker, const struct job_flow *flow);
/* Whether the flow saves results, or adds to unread output. */
bool result_room_is_needed(const struct job_flow *flow);
enum result_shortage result_room_check_quotas(const struct full_quotas *quotas, struct id worker,
					      const struct job_flow *flow);
/* A NULL flow stands for no job in particular, and has no shortage. */
enum result_shortage result_room_check(const struct worker_table *table,
				       const struct worker_entry *worker,
				       const struct job_flow *flow);
/* As a phrase about the worker. */
const char *result_shortage_text(enum result_shortage shortage);
