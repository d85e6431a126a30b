/* Removes the gaps of one attempt's output from its files.
 *
 * A hole reads as zeros, so the index that records it must survive any power failure that the hole
 * survives. The index is therefore synced first, on a thread, because the keeper's loop enforces leases.
 * The thread exists only while there is work. */
#pragma once

#include "sched/shared/proto/exec/output_index.h"

struct hole_puncher;

/* Copies the paths. */
struct hole_puncher *hole_puncher_open(const char *index_path, const char *out_path,
				       const char *err_path);
/* Does not wait: the remaining holes are still made. Accepts NULL. */
void hole_puncher_close(struct hole_puncher *p);

/* Call once the stream's whole `gap` is written to the index. */
void hole_puncher_add(struct hole_puncher *p, uint32_t stream, struct output_gap gap);
/* How much of the stream's gap is still on the disk. Accepts NULL. */
uint64_t hole_puncher_pending_bytes(struct hole_puncher *p, uint32_t stream);
