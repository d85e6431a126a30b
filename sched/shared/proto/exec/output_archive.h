/* An ended attempt's output as one file, for a copy on the schedulers. A worker assembles it from the attempt's files
 * while it is read (ATTEMPT_OUTPUT), and from which a scheduler answers RPC_OUTPUT.
 *
 *     head | entries of the index | stdout without its gap | stderr without its gap | 16 zero bytes
 *
 *     head: size of the rest, twice | end time | recorded size of each stream |
 *           length of the index's, stdout's and stderr's file | gap of each stream, from and to
 *
 * Every field is a 64-bit little-endian integer. The first two fields and the zeros make it a
 * RESULTS_FILE without a footer, so it is copied like one. Stored format. */
#pragma once

#include "sched/shared/proto/exec/output_reply.h"

#define OUTPUT_ARCHIVE_HEAD_SIZE 96u

struct output_layout {
	struct output_index_entry final_entry;
	uint64_t length[OUTPUT_PART_COUNT]; /* of each file, with its header or gap */
	struct output_index_header header;
};

/* A range of the archive that comes from one file. */
struct output_extent {
	enum output_part part;
	uint64_t file_offset, archive_offset, size;
};

/* Of the whole archive. */
uint64_t output_layout_size(const struct output_layout *layout);
void output_layout_encode(const struct output_layout *layout,
			  uint8_t out[OUTPUT_ARCHIVE_HEAD_SIZE]);
/* `start` is the start of an archive that has `size` bytes. */
MUST_USE enum err output_layout_decode(struct bytes start, uint64_t size,
				       struct output_layout *out);
/* From this offset of the archive to the end of its extent. The size is 0 in the head and the zeros. */
struct output_extent output_layout_find(const struct output_layout *layout,
					uint64_t archive_offset);

/* Answers one request from the chunks of an archive. */
struct output_archive_read {
	struct output_reply reply;
	uint64_t archive_size;
	bool has_layout;
	uint64_t archive_offset[OUTPUT_PART_COUNT]; /* of what each part lacks */
	uint64_t wanted[OUTPUT_PART_COUNT];         /* its length */
};

/* The first chunk to add is that at offset 0. Release the result with output_reply_fini(). */
struct output_archive_read output_archive_read_begin(const struct output_request *request,
						     uint64_t archive_size);
/* Fails if the archive's head is damaged. */
MUST_USE enum err output_archive_read_add(struct output_archive_read *read, uint64_t offset,
					  struct bytes chunk);
/* Find the offset of the next chunk to add. Returns false once `reply` can be finished. */
bool output_archive_read_next(const struct output_archive_read *read, uint64_t *offset);
