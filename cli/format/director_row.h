/* Reads the cluster's health from the listing of RPC_DIRECTOR_STATUS. */
#pragma once

#include "core/base/bytes.h"
#include "sched/shared/api/health.h"

/* If the scheduler's version reports no known condition, it is assessed from the other columns and
 * the number of live `members`. */
enum health_condition director_row_condition(struct bytes listing, uint64_t members);
