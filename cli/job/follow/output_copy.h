/* A temporary copy of the beginning of one attempt's output, with the order of its streams and its gaps. */
#pragma once

#include "sched/shared/api/output_merge.h"

struct output_copy {
	int fd; /* -1 until it is needed */
	uint64_t file_size;
	uint64_t offset[STREAM_COUNT]; /* it has everything before */
	bool has_failed;               /* it takes no more */
};

#define OUTPUT_COPY_INIT ((struct output_copy){.fd = -1})

void output_copy_fini(struct output_copy *copy);
/* Whether it can take `size` more, and its disk then still has `free_bytes`. */
bool output_copy_has_room(struct output_copy *copy, uint64_t size, uint64_t free_bytes);
/* Appends what it is given. It borrows `copy`. */
struct merge_sink output_copy_sink(struct output_copy *copy);
/* Passes on all that it has, until `*stop` is set. What cannot be read back becomes a gap. */
void output_copy_replay(const struct output_copy *copy, const struct merge_sink *sink,
			const bool *stop);
