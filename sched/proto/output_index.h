/* When an attempt wrote what: a file beside its output, kept by the keeper, so that two streams can be read in the order in
 * which they were written, and from a time on.
 *
 *     head    version 8 | cut of out: from 8, to 8 | cut of err: from 8, to 8
 *     entry   wall time in us 8 | size of out 8 | size of err 8                    little-endian, one after the other
 *
 * An entry says: what each stream has grown by since the entry before was written about that time. The last entry may still
 * grow; those before it stand. What is cut out of a stream's middle (max_output) is said in the head before it is gone.
 *
 * Its size is bounded by what is told apart: two streams in turn at OUTPUT_INDEX_INTERVAL_US, one alone more coarsely, and both half
 * as finely after each OUTPUT_INDEX_COARSEN_ENTRIES entries. */
#ifndef SCHED_PROTO_OUTPUT_INDEX_H
#define SCHED_PROTO_OUTPUT_INDEX_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"

#define OUTPUT_INDEX_HEADER_SIZE      40u
#define OUTPUT_INDEX_ENTRY_SIZE       24u
#define OUTPUT_INDEX_INTERVAL_US      UINT64_C(4000) /* promised are 5 ms */
#define OUTPUT_INDEX_SINGLE_STREAM_US UINT64_C(50000)
#define OUTPUT_INDEX_COARSEN_ENTRIES  32768u

enum { STREAM_OUT, STREAM_ERR, STREAM_COUNT };

struct output_gap {
	uint64_t from;
	uint64_t to; /* 0: nothing is cut out */
};

struct output_index_header {
	struct output_gap gaps[STREAM_COUNT];
};

struct output_index_entry {
	uint64_t wall_us;
	uint64_t size[STREAM_COUNT];
};

/* What a writer remembers. */
struct output_index_writer {
	uint64_t count;
	struct output_index_entry last;
	uint64_t previous_size[STREAM_COUNT]; /* sizes in the entry before the last */
};

/* Notes new sizes, of which one at least has grown, and says where in the file the last entry now belongs. */
uint64_t output_index_record(struct output_index_writer *writer, uint64_t wall_us,
			     const uint64_t size[STREAM_COUNT]);

void output_index_header_encode(const struct output_index_header *header,
				uint8_t out[OUTPUT_INDEX_HEADER_SIZE]);
MUST_USE enum err output_index_header_decode(struct bytes file, struct output_index_header *out);
void output_index_entry_encode(const struct output_index_entry *entry,
			       uint8_t out[OUTPUT_INDEX_ENTRY_SIZE]);
struct output_index_entry output_index_entry_decode(const uint8_t data[OUTPUT_INDEX_ENTRY_SIZE]);

#endif
