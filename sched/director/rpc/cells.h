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

/* The same as two numbers, in two cells. */
void rpc_cell_slot_counts(struct listing_builder *listing, const struct worker_entry *worker);

/* These add nil for 0, id_none or an empty text. */
void rpc_cell_time(struct listing_builder *listing, uint64_t wall_us);
void rpc_cell_id(struct listing_builder *listing, struct id id);
void rpc_cell_optional_u64(struct listing_builder *listing, uint64_t value);
void rpc_cell_optional_text(struct listing_builder *listing, const char *text);

/* An encoded array of strings, which may be empty: as a list, or joined with spaces. */
void rpc_cell_strings(struct listing_builder *listing, struct bytes strings);
void rpc_cell_joined(struct listing_builder *listing, struct bytes strings);

/* Build the text of a cell, in a buffer with the limit FRAME_MAX. `separator` precedes every item
 * but the first. */
void rpc_text_append(struct buffer *text, const char *separator, struct bytes item);
void rpc_text_append_strings(struct buffer *text, const char *separator, struct bytes strings);

#endif
