/* Listing cells that several request handlers share. */
#ifndef SCHED_DIRECTOR_RPC_CELLS_H
#define SCHED_DIRECTOR_RPC_CELLS_H

#include <stdint.h>

#include "core/proto/listing.h"
#include "sched/director/model/worker_table.h"

struct director;

/* The time between two instants: `12s`, `3m 5s`, `2h 10m` or `3d 4h`. Never negative. */
void rpc_cell_duration(struct listing_builder *listing, uint64_t from_us, uint64_t to_us);

void rpc_cell_worker_state(const struct director *d, struct listing_builder *listing,
			   const struct worker_entry *worker);

/* Used and offered slots. Pre-assigned jobs do not count as used. */
void rpc_cell_slots(struct listing_builder *listing, const struct worker_entry *worker);

#endif
