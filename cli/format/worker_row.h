/* Typed access to a worker's row in the director's listings (RPC_WORKERS, RPC_PLAN). */
#pragma once

#include "cli/format/listing_reader.h"
#include "sched/shared/api/worker_columns.h"
#include "sched/shared/api/workers.h"

bool worker_row_has_status(const struct table *table, uint32_t row, enum worker_status status);
/* Connected, and neither draining, disabled, unhealthy nor incompatible. */
bool worker_row_accepts_jobs(const struct table *table, uint32_t row);
/* Whether any worker in the listing runs jobs as their submitters. */
bool worker_rows_run_as_submitter(const struct table *table);
