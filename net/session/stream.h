/* One end of a session's stream: numbered segments in both directions, which are delivered once and
 * in order although requests may be lost, repeated or reordered.
 *
 *     acked <= sent <= sealed <= acked + STREAM_SEGMENTS
 *
 * Segments below `sealed` no longer change, so a repetition is identical. Segment `sealed` is being
 * filled. */
#pragma once

#include "sched/shared/proto/messages/session_protocol.h"

#define STREAM_SEGMENTS 16u

struct session_stream {
	struct buffer out[STREAM_SEGMENTS]; /* by sequence number, modulo the size */
	uint64_t acked, sent, sealed;
	struct buffer early[STREAM_SEGMENTS]; /* those that arrived before a predecessor */
	uint64_t received;
	uint64_t announced; /* `received`, as last sent to the peer */
};

/* Returns false if the segment's content is invalid. */
typedef bool stream_deliver_fn(void *context, struct bytes data);

void session_stream_init(struct session_stream *s);
void session_stream_fini(struct session_stream *s);

/* Whether session_stream_space() would succeed with any size. */
bool session_stream_is_writable(const struct session_stream *s);
/* The segment to append to, with room for `len` more bytes. NULL while too much is unsent or
 * unacknowledged. */
struct buffer *session_stream_space(struct session_stream *s, size_t len);

/* Whether there is data to send, or an acknowledgement that the peer may be waiting for. */
bool session_stream_is_due(const struct session_stream *s);
/* The acknowledgement, and the next unsent segment if any. It borrows until the next receive. */
struct session_segment session_stream_next(struct session_stream *s);
/* Send everything unacknowledged again. */
void session_stream_rewind(struct session_stream *s);

/* Process what the peer sent. Returns false if it breaks the protocol. */
MUST_USE bool session_stream_receive(struct session_stream *s,
				     const struct session_segment *segment,
				     stream_deliver_fn *deliver, void *context);
