/* Message framing on a byte stream.
 *
 *     length 4 | type 1 | request 8 | body
 *
 * Integers are little-endian. The length is that of the body, at most FRAME_MAX.
 *
 * The reader buffers at most one frame. Its memory grows with the bytes received, never with the
 * declared length, and a frame that is complete in the input is not copied. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/limits.h"

#define FRAME_HEADER_LEN 13u

struct frame {
	uint8_t type;
	uint64_t request_id;
	struct bytes body;
};

struct frame_reader {
	struct buffer buffered; /* a partial frame, or the frame last returned */
	bool delivered;         /* `buffered` was returned; discard it on the next call */
	size_t largest_len;     /* of the frames that were buffered */
	enum err err;           /* sticky */
};

/* Append `frame` to `out`. Returns ERR_TOO_BIG if the body exceeds FRAME_MAX, or ERR_FULL if `out`
 * is full. On failure `out` is unchanged. */
MUST_USE enum err frame_encode(const struct frame *frame, struct buffer *out);
/* The same, limited only by `out`. */
MUST_USE enum err frame_encode_large(const struct frame *frame, struct buffer *out);
void frame_encode_header(const struct frame *frame, uint8_t header[FRAME_HEADER_LEN]);

void frame_reader_init(struct frame_reader *reader);
/* For the local stream to witan-fetch, whose frames may exceed FRAME_MAX. */
void frame_reader_init_limit(struct frame_reader *reader, size_t body_max);
void frame_reader_fini(struct frame_reader *reader);
/* Consume bytes from the front of `in`.
 *   OK             `out` holds a frame, valid until the next call; call again
 *   ERR_TRUNCATED  all input was consumed and more is needed
 *   ERR_TOO_BIG    the declared length exceeds FRAME_MAX; every later call fails too */
MUST_USE enum err frame_reader_next(struct frame_reader *reader, struct bytes *in,
				    struct frame *out);
/* After ERR_TRUNCATED: how many bytes the partial frame lacks, or 0 if its length is not known yet.
 * To save a copy, the caller may append up to that many to `buffered` itself. */
size_t frame_reader_missing(const struct frame_reader *reader);
