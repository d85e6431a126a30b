/* The clients that take an array's output as its elements end. Only array_readers.h changes them. */
#pragma once

#include "core/base/id.h"

struct director;

struct reader_mark {
	uint32_t end_count;
	uint64_t total_cost; /* of that many ends */
	uint64_t ended_us;   /* of the last of them */
};

struct array_reader {
	struct id array;
	uint64_t heard_us;
	uint32_t counted_ends;
	uint64_t total_cost, taken_cost;
	uint64_t announced_cost;   /* the workers know that so much has been taken */
	struct reader_mark *marks; /* of the ends that have not been taken */
	uint32_t mark_count, mark_capacity;
};

struct array_readers_state {
	struct array_reader *readers;
	uint32_t count, capacity;
};

/* NULL if the array has no reader. */
struct array_reader *reader_table_find(const struct director *d, struct id array);
