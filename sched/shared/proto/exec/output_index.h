/* The output index: a file in which the keeper records when an attempt's stdout and stderr grew.
 * Readers use it to interleave the streams and to seek by time.
 *
 *     header  version | stdout gap from, to | stderr gap from, to
 *     entry   wall time in us | stdout size | stderr size          (repeated)
 *
 * Every field is a 64-bit little-endian integer. The bytes between two entries were written at
 * about the time of the second. Only the last entry can still change. A gap is the range removed
 * from the middle of a stream at its limit; it is recorded before the data is removed.
 *
 * The resolution bounds the file's size. It is OUTPUT_INDEX_INTERVAL_US while both streams grow and
 * OUTPUT_INDEX_SINGLE_STREAM_US while only one does. Both intervals double every
 * OUTPUT_INDEX_COARSEN_ENTRIES entries. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"

#define OUTPUT_INDEX_HEADER_SIZE      40u
#define OUTPUT_INDEX_ENTRY_SIZE       24u
#define OUTPUT_INDEX_INTERVAL_US      UINT64_C(4000) /* the documented resolution is 5 ms */
#define OUTPUT_INDEX_SINGLE_STREAM_US UINT64_C(50000)
#define OUTPUT_INDEX_COARSEN_ENTRIES  32768u

enum { STREAM_OUT, STREAM_ERR, STREAM_COUNT };

struct output_gap {
	uint64_t from;
	uint64_t to; /* exclusive; 0: no gap */
};

struct output_index_header {
	struct output_gap gaps[STREAM_COUNT];
};

struct output_index_entry {
	uint64_t wall_us;
	uint64_t size[STREAM_COUNT];
};

struct output_index_writer {
	uint64_t count;
	struct output_index_entry last;
	uint64_t previous_size[STREAM_COUNT]; /* sizes in the entry before the last */
};

/* Record new sizes, of which at least one has grown and none has shrunk. Returns the file offset at
 * which the caller must write `writer->last`. */
uint64_t output_index_record(struct output_index_writer *writer, uint64_t wall_us,
			     const uint64_t size[STREAM_COUNT]);

void output_index_header_encode(const struct output_index_header *header,
				uint8_t out[OUTPUT_INDEX_HEADER_SIZE]);
MUST_USE enum err output_index_header_decode(struct bytes file, struct output_index_header *out);
void output_index_entry_encode(const struct output_index_entry *entry,
			       uint8_t out[OUTPUT_INDEX_ENTRY_SIZE]);
struct output_index_entry output_index_entry_decode(const uint8_t data[OUTPUT_INDEX_ENTRY_SIZE]);
