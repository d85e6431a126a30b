/* Builds the response to RPC_OUTPUT from what has been read of an attempt's files, or of their copy. */
#pragma once

#include "sched/shared/proto/messages/output_protocol.h"

/* The files of an attempt's output. */
enum output_part { PART_INDEX, PART_OUT, PART_ERR, OUTPUT_PART_COUNT };

const char *output_part_file(enum output_part part);

struct output_reply {
	struct output_request request;
	uint64_t offset[STREAM_COUNT];          /* as requested, or moved past a gap */
	struct buffer parts[OUTPUT_PART_COUNT]; /* the limit of each is the length to read */
	bool file_missing;                      /* a non-empty stream's file could not be read */
	bool ended;                             /* the attempt had ended before the reads began */
	struct output_index_entry final_entry;  /* if so, its end time and sizes */
};

struct output_reply output_reply_begin(const struct output_request *request);
void output_reply_fini(struct output_reply *reply);
/* Empty the part's buffer, and set its limit. Returns the offset in the part's file to read from. */
uint64_t output_reply_prepare(struct output_reply *reply, enum output_part part);
/* Trim data that extends into a gap. If a read began inside one, this moves its offset past the gap
 * and returns true: the caller must read again. */
bool output_reply_skip_gaps(struct output_reply *reply, const struct output_index_header *header);
/* The result borrows from `reply`. */
struct output_chunk output_reply_finish(struct output_reply *reply);
