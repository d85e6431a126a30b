/* Typed access to a worker's row in the director's listings (RPC_WORKERS, RPC_PLAN). */
#ifndef CLI_FORMAT_WORKER_ROW_H
#define CLI_FORMAT_WORKER_ROW_H

#include "cli/format/listing_reader.h"
#include "core/base/id.h"

/* id_none if the row has no id. */
struct id worker_row_id(const struct table *table, uint32_t row);
/* Connected, and neither draining, disabled, unhealthy nor incompatible. */
bool worker_row_accepts_jobs(const struct table *table, uint32_t row);
bool worker_row_is_disconnected(const struct table *table, uint32_t row);

#endif
