/* Writes a job's output to the response, as raw bytes or as server-sent events. */
#pragma once

#include "net/http/api/call.h"
#include "sched/shared/api/output_attempts.h"
#include "sched/shared/api/output_merge.h"

struct output_writer {
	struct api_call *call;
	const struct output_merge *merge; /* its `printed` offsets advance after each write */
	/* The start of a UTF-8 character whose other bytes have not been read yet. */
	uint8_t partial[STREAM_COUNT][3];
	size_t partial_len[STREAM_COUNT];
};

extern const struct api_event output_events[];

/* Read an event's id. */
bool output_position_parse(const char *id, struct output_position *out);

/* The stream must have begun. Raw output contains only the data. */
void output_writer_data(struct output_writer *writer, uint32_t stream, uint64_t wall_us,
			struct bytes data);
/* Announce the merge's attempt. */
void output_writer_attempt(struct output_writer *writer, const char *step_name);
/* `bytes` are missing from a stream, or with STREAM_COUNT, an unknown amount from both. */
void output_writer_gap(struct output_writer *writer, uint32_t stream, uint64_t bytes,
		       struct bytes reason);
/* The same for the oldest part of a log, which does not make the output incomplete. */
void output_writer_trim(struct output_writer *writer, uint32_t stream, uint64_t bytes);
/* Write what was held back. Call at the end of an attempt. */
void output_writer_flush(struct output_writer *writer);
