/* Serves the requests of a session's client. */
#include "net/session/agent_server.h"

#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/os/clock.h"
#include "core/proto/frame_types.h"
#include "core/proto/rpc.h"
#include "sched/worker/os/session_socket.h"

#define FIRST_REQUEST_TIMEOUT_MS 60000u
#define SEND_TIMEOUT_S           10 /* an agent that reads nothing for this long must reconnect */

void agent_server_init(struct agent_server *s, struct channels *channels, int listen_fd,
		       const struct session_spec *spec)
{
	*s = (struct agent_server){.channels = channels,
				   .spec = *spec,
				   .listen_fd = listen_fd,
				   .fd = -1,
				   .last_request_us = clock_now_us(),
				   .timeout_ms = FIRST_REQUEST_TIMEOUT_MS};
	input_key_init(&s->key);
	s->id = session_id_of(s->key.public_key);
	frame_reader_init(&s->frames);
	buffer_init(&s->response, FRAME_MAX);
}

static void disconnect(struct agent_server *s)
{
	if (s->fd >= 0)
		close(s->fd);
	s->fd = -1;
	s->waiting_count = 0;
}

void agent_server_fini(struct agent_server *s)
{
	close(s->listen_fd); /* first, so that the agent cannot connect again */
	disconnect(s);
	frame_reader_fini(&s->frames);
	buffer_fini(&s->response);
}

void agent_server_accept(struct agent_server *s)
{
	const int fd = session_socket_accept(s->listen_fd);
	const struct timeval timeout = {.tv_sec = SEND_TIMEOUT_S};
	const int buffer_size = 2 * SESSION_SEGMENT_MAX;

	if (fd < 0)
		return;
	disconnect(s);
	frame_reader_fini(&s->frames);
	frame_reader_init(&s->frames);
	s->fd = fd;
	(void)setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout));
	(void)setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &buffer_size, sizeof(buffer_size));
}

static void send_response(struct agent_server *s, uint64_t request_id)
{
	uint8_t header[FRAME_HEADER_LEN];
	struct iovec parts[] = {{header, sizeof(header)}, {s->response.data, s->response.len}};

	frame_encode_header(&(struct frame){FRAME_RESPONSE, request_id, buffer_bytes(&s->response)},
			    header);
	if (sendmsg(s->fd, &(struct msghdr){.msg_iov = parts, .msg_iovlen = 2}, MSG_NOSIGNAL) !=
	    (ssize_t)(sizeof(header) + s->response.len))
		disconnect(s);
	buffer_clear(&s->response);
}

static void respond(struct agent_server *s, uint64_t request_id, struct session_segment segment)
{
	must_ok(rpc_response_begin(&s->response));
	must_ok(session_segment_encode(&segment, &s->response));
	must_ok(rpc_response_end(&s->response));
	send_response(s, request_id);
}

static void refuse_as(struct agent_server *s, uint64_t request_id, uint8_t code,
		      enum rpc_error_kind kind, const char *error)
{
	const struct rpc_response response = {
		.code = code, .kind = kind, .error = bytes_str(error)};

	must_ok(rpc_response_encode(&response, &s->response));
	send_response(s, request_id);
}

static void refuse(struct agent_server *s, uint64_t request_id, uint8_t code, const char *error)
{
	refuse_as(s, request_id, code, RPC_ERROR_OTHER, error);
}

static void answer_oldest(struct agent_server *s, struct session_segment segment)
{
	const uint64_t request_id = s->waiting[0];

	memmove(s->waiting, s->waiting + 1, --s->waiting_count * sizeof(*s->waiting));
	respond(s, request_id, segment);
}

static void serve(struct agent_server *s, uint64_t request_id,
		  const struct session_request *request)
{
	struct session_stream *stream = &s->channels->stream;
	/* Any process on the worker can connect to a port, so its data is not worth the cost. */
	const bool needs_tags = s->spec.kind != SESSION_FORWARD;
	const struct session_segment own_key = {
		.auth = bytes_of(s->key.public_key, needs_tags ? SESSION_KEY_SIZE : 0)};

	s->last_request_us = clock_now_us();
	s->timeout_ms = request->timeout_ms;
	if (request->generation > s->generation) {
		while (s->waiting_count > 0)
			answer_oldest(s, (struct session_segment){0});
		session_stream_rewind(stream);
		s->generation = request->generation;
	}
	if ((needs_tags && !input_key_verify(&s->key, s->spec.id, request)) ||
	    !channels_receive(s->channels, &request->segment)) {
		s->client = CLIENT_INVALID;
		refuse(s, request_id, EXIT_ERROR, "the session received invalid data");
	} else if (request->close || request->generation == 0 ||
		   request->generation < s->generation) {
		s->client = request->close ? CLIENT_CLOSED : s->client;
		respond(s, request_id, own_key);
	} else {
		if (s->waiting_count == SESSION_WAITING_MAX)
			answer_oldest(s, session_stream_next(stream));
		if (s->waiting_count == 0)
			s->waiting_since_us = s->last_request_us;
		if (s->fd >= 0)
			s->waiting[s->waiting_count++] = request_id;
	}
}

static void handle_frame(struct agent_server *s, const struct frame *frame)
{
	struct session_request request;

	if (session_request_decode(frame->body, &request) != OK)
		refuse(s, frame->request_id, EXIT_USAGE, "the request could not be read");
	else if (!id_is_none(request.helper) && !id_equal(request.helper, s->id))
		refuse_as(s, frame->request_id, EXIT_ERROR, RPC_ERROR_NOT_FOUND,
			  "the session has ended");
	else if (request.close && s->channels->close_is_tagged &&
		 !input_key_verify_close(&s->key, request.segment.auth))
		refuse(s, frame->request_id, EXIT_DENIED, "only its client can close a session");
	else
		serve(s, frame->request_id, &request);
}

void agent_server_read(struct agent_server *s)
{
	static uint8_t input[2 * SESSION_SEGMENT_MAX];
	const ssize_t n = recv(s->fd, input, sizeof(input), MSG_DONTWAIT);
	struct bytes unread = bytes_of(input, n > 0 ? (size_t)n : 0);
	struct frame frame;
	enum err err = ERR_TRUNCATED;

	while (s->fd >= 0 && s->client == CLIENT_PRESENT &&
	       (err = frame_reader_next(&s->frames, &unread, &frame)) == OK)
		handle_frame(s, &frame);
	if (n == 0 || (n < 0 && errno != EAGAIN && errno != EINTR) || err != ERR_TRUNCATED)
		disconnect(s);
}

int agent_server_turn(struct agent_server *s)
{
	struct session_stream *stream = &s->channels->stream;
	const uint64_t now_us = clock_now_us();
	/* Each end sees that the other is alive, because the client replaces answered requests. */
	const uint64_t poll_end_us =
		s->waiting_since_us + min_u64(SESSION_POLL_MS, s->timeout_ms / 4) * 1000;
	const uint64_t timeout_us = s->last_request_us + s->timeout_ms * UINT64_C(1000);

	channels_fill(s->channels);
	while (s->waiting_count > 0 && (session_stream_is_due(stream) || now_us >= poll_end_us))
		answer_oldest(s, session_stream_next(stream));
	if (now_us < timeout_us)
		return (int)(((s->waiting_count > 0 ? poll_end_us : timeout_us) - now_us) / 1000 +
			     1);
	if (s->client == CLIENT_PRESENT)
		s->client = CLIENT_VANISHED;
	return 0;
}
