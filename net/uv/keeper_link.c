/* Framed message exchange with the keeper over its Unix socket. */
#include "net/uv/keeper_link.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/base/limits.h"
#include "core/base/must.h"
#include "core/os/process.h"
#include "net/uv/credential_exposure.h"
#include "sched/shared/proto/messages/keeper_protocol.h"
#include "sched/shared/proto/messages/keeper_rlimits.h"
#include "sched/worker/keeper/os/client.h"

struct keeper_link {
	uv_loop_t *loop;
	struct keeper_start_options options;
	const struct config *config;
	struct id_text node;
	struct job_rlimits rlimits;
	struct event_sink sink;
	struct connection *conn;   /* NULL in state DOWN */
	struct buffer unreachable; /* backs the deferred KEEPER_UNREACHABLE */
};

/* After disconnect(), the struct remains until libuv has closed the handle. */
struct connection {
	uv_pipe_t handle;
	struct keeper_link *link; /* NULL once disconnected */
	struct buffer in;
	struct buffer out; /* messages queued during this turn */
};

struct write_request {
	uv_write_t request;
	struct buffer framed;
};

struct keeper_link *keeper_link_open(uv_loop_t *loop, const char *root, struct id node,
				     const struct config *config, struct event_sink sink)
{
	struct keeper_link *link = must_calloc(1, sizeof *link);

	must(root[0] == '/');
	link->loop = loop;
	link->node = id_text(node);
	link->options = (struct keeper_start_options){
		.data_dir = root,
		.node = link->node.s,
		.user = config->job_user,
		.cgroup = config->job_cgroup,
		.service = config->keeper_socket,
		.private_paths = {getenv("HOME"), config->path, config->key_path, config->socket,
				  config->invite_file, config->public_key_file,
				  config->etcd_key_file, config->kubernetes_token_file,
				  getenv("AWS_SHARED_CREDENTIALS_FILE"), getenv("AWS_CONFIG_FILE"),
				  getenv("AWS_WEB_IDENTITY_TOKEN_FILE"),
				  getenv("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE")}};
	link->config = config;
	link->rlimits = job_rlimits_of(config);
	link->sink = sink;
	buffer_init(&link->unreachable, KEEPER_FRAME_MAX);
	(void)buffer_reserve(&link->unreachable, 2 * SELF_TEST_DETAIL_MAX); /* so it never moves */
	return link;
}

static void on_connection_closed(uv_handle_t *handle)
{
	struct connection *conn = handle->data;

	buffer_fini(&conn->in);
	buffer_fini(&conn->out);
	free(conn);
}

static void disconnect(struct connection *conn)
{
	conn->link->conn = NULL;
	conn->link = NULL;
	uv_close((uv_handle_t *)&conn->handle, on_connection_closed);
}

/* Emit every complete message in the input buffer. Returns false on a framing error. */
static bool deliver_messages(struct connection *conn)
{
	size_t consumed = 0;
	enum err err;

	do {
		struct event event = {.kind = EVENT_KEEPER};
		size_t frame_len = 0;

		err = keeper_frame_decode(
			bytes_of(conn->in.data + consumed, conn->in.len - consumed),
			&event.keeper.body, &frame_len);
		if (err == OK) {
			consumed += frame_len;
			event.keeper.up = true;
			if (event.keeper.body.len > 0)
				sink_emit(&conn->link->sink, &event);
		}
	} while (err == OK && conn->link != NULL);
	buffer_consume(&conn->in, consumed);
	return err == OK || err == ERR_TRUNCATED;
}

static void on_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *out)
{
	struct connection *conn = handle->data;
	uint32_t chunk_len = 4096;

	(void)suggested;
	*out = uv_buf_init((char *)buffer_reserve(&conn->in, chunk_len), chunk_len);
	if (out->base == NULL)
		out->len = 0; /* buffer limit: on_read() gets UV_ENOBUFS and disconnects */
}

static void on_read(uv_stream_t *stream, ssize_t n, const uv_buf_t *buf)
{
	struct connection *conn = stream->data;

	(void)buf;
	if (conn->link == NULL || n == 0)
		return;
	if (n > 0) {
		conn->link->options.unanswered = 0;
		conn->in.len += (size_t)n;
		if (deliver_messages(conn))
			return;
	}
	struct keeper_link *link = conn->link;
	if (link == NULL)
		return;
	disconnect(conn);
	sink_emit(&link->sink, &(struct event){.kind = EVENT_KEEPER, .keeper.up = false});
}

static void queue_credential_guard(struct connection *conn)
{
	struct credential_guard guard;
	AUTO_BUFFER body = BUFFER_INIT(KEEPER_FRAME_MAX);

	if (!credential_exposure_find(conn->link->config, process_getenv, &guard))
		return;
	must_ok(credential_guard_encode(&guard, &body));
	must_ok(keeper_frame_encode(buffer_bytes(&body), &conn->out));
}

static void queue_rlimits(struct connection *conn)
{
	const struct keeper_rlimits message = {KEEPER_RLIMITS, conn->link->rlimits};
	AUTO_BUFFER body = BUFFER_INIT(KEEPER_FRAME_MAX);

	if (memcmp(&message.limits, &(struct job_rlimits){0}, sizeof(message.limits)) == 0)
		return;
	must_ok(keeper_rlimits_encode(&message, &body));
	must_ok(keeper_frame_encode(buffer_bytes(&body), &conn->out));
}

static void read_may_replace(struct keeper_start_options *options, struct bytes first_message)
{
	struct keeper_message message;
	const bool may_replace = keeper_message_decode(first_message, &message) == OK &&
				 message.type == KEEPER_LIST && message.may_replace;

	if (may_replace && !options->may_replace)
		options->unanswered = 0; /* the unit's keeper gives way once its jobs have ended */
	options->may_replace = may_replace;
}

/* The event that tells the worker of a failed send. */
static struct event failure_event(struct keeper_link *link)
{
	const struct keeper_message message = {.type = KEEPER_UNREACHABLE,
					       .problem = link->options.problem};

	buffer_clear(&link->unreachable);
	if (message.problem[0] != '\0')
		must_ok(keeper_message_encode(&message, &link->unreachable));
	return (struct event){.kind = EVENT_KEEPER,
			      .keeper.body = buffer_bytes(&link->unreachable)};
}

static int connect_keeper(struct keeper_link *link, struct bytes first_message)
{
	struct event event = {.kind = EVENT_KEEPER};

	read_may_replace(&link->options, first_message);
	int fd = keeper_connect(&link->options);

	if (fd < 0)
		return -fd;
	struct connection *conn = must_calloc(1, sizeof *conn);
	buffer_init(&conn->in, 2 * FRAME_MAX);
	buffer_init(&conn->out, KEEPER_QUEUE_MAX);
	uv_pipe_init(link->loop, &conn->handle, 0);
	conn->handle.data = conn;
	conn->link = link;
	link->conn = conn;
	int rc = uv_pipe_open(&conn->handle, fd);
	if (rc == 0)
		rc = uv_read_start((uv_stream_t *)&conn->handle, on_alloc, on_read);
	if (rc != 0) {
		disconnect(conn);
		return -rc;
	}
	queue_credential_guard(conn);
	queue_rlimits(conn);
	event.keeper.up = true;
	sink_defer(&link->sink, &event);
	return 0;
}

static void on_written(uv_write_t *request, int status)
{
	struct write_request *pending = request->data;

	(void)status; /* on_read() detects a broken connection */
	buffer_fini(&pending->framed);
	free(pending);
}

int keeper_link_send(struct keeper_link *link, struct bytes body)
{
	int rc = 0;

	if (body.len == 0) {
		keeper_link_flush(link);
		if (link->conn != NULL)
			disconnect(link->conn);
		return 0;
	}
	if (link->conn == NULL)
		rc = connect_keeper(link, body);
	if (rc == 0 && keeper_frame_encode(body, &link->conn->out) != OK) {
		disconnect(link->conn);
		rc = ENOBUFS;
	}
	if (rc == 0)
		return 0;
	const struct event event = failure_event(link);

	sink_defer(&link->sink, &event);
	return event.keeper.body.len > 0 ? 0 : rc; /* the worker logs a problem that has a name */
}

/* Hand libuv the output that the socket did not accept at once. Returns 0 or a libuv error. */
static int queue_unwritten(struct connection *conn)
{
	uv_stream_t *stream = (uv_stream_t *)&conn->handle;
	struct write_request *pending = must_calloc(1, sizeof *pending);

	pending->framed = conn->out;
	pending->request.data = pending;
	buffer_init(&conn->out, KEEPER_QUEUE_MAX);
	uv_buf_t out = uv_buf_init((char *)pending->framed.data, (unsigned int)pending->framed.len);
	int rc = uv_stream_get_write_queue_size(stream) > KEEPER_QUEUE_MAX
			 ? UV_ENOBUFS
			 : uv_write(&pending->request, stream, &out, 1, on_written);
	if (rc != 0)
		on_written(&pending->request, rc);
	return rc;
}

void keeper_link_flush(struct keeper_link *link)
{
	struct connection *conn = link->conn;

	if (conn == NULL || conn->out.len == 0)
		return;
	uv_buf_t out = uv_buf_init((char *)conn->out.data, (unsigned int)conn->out.len);
	int written = uv_try_write((uv_stream_t *)&conn->handle, &out, 1);
	if (written > 0)
		buffer_consume(&conn->out, (size_t)written);
	if (conn->out.len > 0 && queue_unwritten(conn) != 0) {
		disconnect(conn);
		sink_defer(&link->sink, &(struct event){.kind = EVENT_KEEPER, .keeper.up = false});
	}
}

void keeper_link_close(struct keeper_link *link)
{
	if (link->conn != NULL)
		disconnect(link->conn);
	buffer_fini(&link->unreachable);
	free(link);
}
