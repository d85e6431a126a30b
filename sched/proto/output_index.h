/* When an attempt wrote what: a file beside its output, kept by the keeper, so that two streams can be read in the order in
 * which they were written, and from a time on.
 *
 *     head    version 8 | cut of out: from 8, to 8 | cut of err: from 8, to 8
 *     entry   wall time in us 8 | size of out 8 | size of err 8                    little-endian, one after the other
 *
 * An entry says: what each stream has grown by since the entry before was written about that time. The last entry may still
 * grow; those before it stand. What is cut out of a stream's middle (max_output) is said in the head before it is gone.
 *
 * Its size is bounded by what is told apart: two streams in turn at INDEX_APART_US, one alone more coarsely, and both half
 * as finely after each INDEX_FINE entries. */
#ifndef SCHED_PROTO_OUTPUT_INDEX_H
#define SCHED_PROTO_OUTPUT_INDEX_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"

#define INDEX_HEAD     40u
#define INDEX_ENTRY    24u
#define INDEX_APART_US UINT64_C(4000) /* promised are 5 ms */
#define INDEX_ALONE_US UINT64_C(50000)
#define INDEX_FINE     32768u

enum { STREAM_OUT, STREAM_ERR, STREAMS };

struct cut {
	uint64_t from;
	uint64_t to; /* 0: nothing is cut out */
};

struct index_head {
	struct cut cut[STREAMS];
};

struct index_entry {
	uint64_t wall_us;
	uint64_t size[STREAMS];
};

/* What a writer remembers. */
struct index_end {
	uint64_t count;
	struct index_entry last;
	uint64_t before[STREAMS]; /* sizes in the entry before the last */
};

/* Notes new sizes, of which one at least has grown, and says where in the file the last entry now belongs. */
uint64_t index_note(struct index_end *end, uint64_t wall_us, const uint64_t size[STREAMS]);

void index_head_put(const struct index_head *head, uint8_t out[INDEX_HEAD]);
MUST_USE enum err index_head_get(struct bytes file, struct index_head *out);
void index_entry_put(const struct index_entry *entry, uint8_t out[INDEX_ENTRY]);
struct index_entry index_entry_get(const uint8_t at[INDEX_ENTRY]);

#endif
