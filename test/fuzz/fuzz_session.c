/* The messages of sessions, and the records in a series of segments. */
#include <fcntl.h>
#include <stdint.h>

#include "core/base/must.h"
#include "net/session/channels.h"
#include "sched/shared/proto/exec/session_argv.h"
#include "test/fuzz/round_trip.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void handle_record(void *context, const struct record *record)
{
	(void)context;
	must(strchr(record_text(record).s, '\033') == NULL);
}

/* Each segment is an ack, a sequence number and a length, of one byte each, and then its data. */
static void receive_segments(struct bytes in)
{
	struct channels channels;

	channels_init(&channels, (struct channels_owner){.handle = handle_record});
	for (uint32_t id = 0; id < 2; id++)
		(void)channels_add_duplex(&channels, id, id ? CHANNEL_SOCKET : CHANNEL_FILES,
					  open("/dev/null", O_RDWR | O_CLOEXEC));
	while (in.len >= 3 && in.len - 3 >= in.data[2]) {
		const struct session_segment segment = {.ack = in.data[0],
							.sequence = in.data[1],
							.data = bytes_of(in.data + 3, in.data[2])};
		const struct session_stream *stream = &channels.stream;

		if (!channels_receive(&channels, &segment))
			break;
		channels_fill(&channels);
		(void)session_stream_next(&channels.stream);
		must(stream->acked <= stream->sent && stream->sent <= stream->sealed &&
		     stream->sealed <= stream->acked + STREAM_SEGMENTS);
		in = bytes_of(segment.data.data + segment.data.len, in.len - 3 - segment.data.len);
	}
	channels_fini(&channels);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct bytes in = bytes_of(data, size);
	struct session_open_request open_request;
	struct session_segment segment;
	struct buffer out;

	buffer_init(&out, 4 * (size_t)FRAME_MAX);
	if (session_open_request_decode(in, &open_request) == OK) {
		must(session_joins_attempt(&open_request.spec));
		must(session_open_request_encode(&open_request, &out) == OK);
	}
	ROUND_TRIP(session_request, in);
	if (session_segment_decode(in, &segment) == OK)
		must(session_segment_encode(&segment, &out) == OK);
	buffer_fini(&out);
	must(session_argv_leader(in) >= 0);
	receive_segments(in);
	return 0;
}
