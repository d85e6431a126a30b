/* Retransmission and reordering of a session's segments. */
#include "net/session/stream.h"

#include <assert.h>

#include "core/base/minmax.h"
#include "core/base/must.h"

/* More would only make a keystroke wait behind bulk data. */
#define UNSENT_MAX   2u
#define ACK_INTERVAL 8u

static_assert(ACK_INTERVAL + UNSENT_MAX < STREAM_SEGMENTS, "a full sender must get an ack");

void session_stream_init(struct session_stream *s)
{
	*s = (struct session_stream){0};
	for (uint32_t i = 0; i < STREAM_SEGMENTS; i++) {
		buffer_init(&s->out[i], SESSION_SEGMENT_MAX);
		buffer_init(&s->early[i], SESSION_SEGMENT_MAX);
	}
}

void session_stream_fini(struct session_stream *s)
{
	for (uint32_t i = 0; i < STREAM_SEGMENTS; i++) {
		buffer_fini(&s->out[i]);
		buffer_fini(&s->early[i]);
	}
}

bool session_stream_is_writable(const struct session_stream *s)
{
	return s->sealed - s->sent < UNSENT_MAX && s->sealed + 1 - s->acked < STREAM_SEGMENTS;
}

struct buffer *session_stream_space(struct session_stream *s, size_t len)
{
	must(len <= SESSION_SEGMENT_MAX);
	if (!session_stream_is_writable(s))
		return NULL;
	if (s->out[s->sealed % STREAM_SEGMENTS].len + len > SESSION_SEGMENT_MAX)
		s->sealed++;
	return &s->out[s->sealed % STREAM_SEGMENTS];
}

static bool has_open_data(const struct session_stream *s)
{
	return s->sealed - s->acked < STREAM_SEGMENTS &&
	       s->out[s->sealed % STREAM_SEGMENTS].len > 0;
}

bool session_stream_is_due(const struct session_stream *s)
{
	return s->sent < s->sealed || has_open_data(s) ||
	       s->received - s->announced >= ACK_INTERVAL;
}

struct session_segment session_stream_next(struct session_stream *s)
{
	struct session_segment segment = {.ack = s->received, .sequence = s->sent};

	s->announced = s->received;
	if (s->sent == s->sealed && has_open_data(s))
		s->sealed++;
	if (s->sent < s->sealed)
		segment.data = buffer_bytes(&s->out[s->sent++ % STREAM_SEGMENTS]);
	return segment;
}

void session_stream_rewind(struct session_stream *s)
{
	s->sent = s->acked;
	s->announced = 0;
}

bool session_stream_receive(struct session_stream *s, const struct session_segment *segment,
			    stream_deliver_fn *deliver, void *context)
{
	if (segment->ack > s->sealed)
		return false;
	while (s->acked < segment->ack)
		buffer_clear(&s->out[s->acked++ % STREAM_SEGMENTS]);
	s->sent = max_u64(s->sent, s->acked);
	if (segment->data.len == 0 || segment->sequence < s->received)
		return true;
	if (segment->sequence - s->received >= STREAM_SEGMENTS)
		return false;

	struct buffer *early = &s->early[segment->sequence % STREAM_SEGMENTS];

	if (segment->sequence > s->received)
		return early->len > 0 || buffer_append(early, segment->data) == OK;
	for (struct bytes data = segment->data; data.len > 0; data = buffer_bytes(early)) {
		if (!deliver(context, data))
			return false;
		buffer_clear(early);
		early = &s->early[++s->received % STREAM_SEGMENTS];
	}
	return true;
}
