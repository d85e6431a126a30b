/* A frame: `length 4 | type 1 | request 8 | body`, little-endian; the length is the body's, at most FRAME_MAX.
 *
 * The reader takes bytes as they come and gives whole frames. It holds at most one frame, memory grows with what has
 * come and never with what a length promises, and a frame that lies whole in the input is not copied. */
#ifndef NET_TRANSPORT_FRAME_H
#define NET_TRANSPORT_FRAME_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/limits.h"

#define FRAME_HEADER_LEN 13u

struct frame {
	uint8_t type;
	uint64_t request;
	struct bytes body;
};

struct frame_reader {
	struct buffer buffered; /* a frame that is not whole yet, or was the last given */
	bool delivered;         /* what is held was given: drop it at the next call */
	enum err err;           /* sticks */
};

/* ERR_TOO_BIG: the body is more than FRAME_MAX. ERR_FULL: no room in `out`, which is then unchanged. */
MUST_USE enum err frame_encode(const struct frame *frame, struct buffer *out);
/* The head alone. */
void frame_encode_header(const struct frame *frame, uint8_t header[FRAME_HEADER_LEN]);

void frame_reader_init(struct frame_reader *reader);
void frame_reader_fini(struct frame_reader *reader);
/* Takes bytes off the front of `in`. OK: a whole frame, which borrows until the next call; call again. ERR_TRUNCATED: all
 * was taken and more is needed. ERR_TOO_BIG: the peer announced more than FRAME_MAX; nothing more can be read. */
MUST_USE enum err frame_reader_next(struct frame_reader *reader, struct bytes *in,
				    struct frame *out);

#endif
