/* Passes the queries and parts of witan-files on to the director. */
#include "cli/job/files/upload_parts.h"

#include <sodium.h>
#include <sys/socket.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "core/os/fd.h"
#include "sched/shared/api/files.h"
#include "sched/shared/proto/files/blob_parts.h"
#include "sched/shared/proto/files/pack_head.h"

struct server {
	const struct parts_exchange *x;
	struct buffer body;
	/* The part that the director has been asked about; empty if there is none. Holding it until the
	 * next one is ready gives the answer time to arrive. */
	struct buffer held;
	struct blob_id held_id;
};

static bool receive(const struct server *s, uint8_t *to, size_t len)
{
	for (size_t done = 0; done < len;) {
		const ssize_t n =
			*s->x->stream->c->interrupted ? 0 : read(s->x->fd, to + done, len - done);

		if (n <= 0)
			return false;
		done += (size_t)n;
	}
	return true;
}

/* Returns 0 if there is none. */
static enum prepare_message receive_message(struct server *s)
{
	uint8_t header[PREPARE_HEADER_SIZE];

	buffer_clear(&s->body);
	if (!receive(s, header, sizeof(header)))
		return 0;
	const uint32_t len = get_u32(header + 1);
	uint8_t *body = len > 0 ? buffer_reserve(&s->body, len) : header;

	if (!body || !receive(s, body, len))
		return 0;
	s->body.len = len;
	return header[0];
}

static struct blob_id plain_id(struct bytes content)
{
	struct blob_id id = {.size = content.len};

	crypto_generichash(id.hash, sizeof(id.hash), content.data, content.len, NULL, 0);
	return id;
}

static int send_part(const struct server *s, struct bytes content, const struct blob_id *id)
{
	const struct upload_write write = {.data = content, .continues = true, .is_pack = true};

	return upload_stream_put(s->x->stream, write, id, s->x->meter);
}

/* Send the held part unless it is stored. First ask about the `next` one, if there is any. */
static int release_held(struct server *s, struct blob_id *next)
{
	struct upload_stream *stream = s->x->stream;
	AUTO_BUFFER list = BUFFER_INIT(BLOB_ROOT_SIZE_MAX);
	int code = upload_stream_await_answer(stream);
	const bool is_wanted = s->held.len > 0 && !stream->has_part;

	if (code == EXIT_OK && next) {
		must_ok(blob_parts_encode(next, 1, true, &list));
		code = upload_stream_ask(stream, buffer_bytes(&list));
	}
	if (code == EXIT_OK && is_wanted)
		code = send_part(s, buffer_bytes(&s->held), &s->held_id);
	buffer_clear(&s->held);
	return code;
}

static int store_part(struct server *s)
{
	const struct bytes content = buffer_bytes(&s->body);
	const uint32_t head_size = pack_head_size(content);

	if (head_size == 0 || head_size >= content.len)
		return client_fail(s->x->stream->c, EXIT_ERROR,
				   "witan-files is of another version");
	struct blob_id id = pack_head_id(content);

	if (!s->x->asks_first)
		return send_part(s, content, &id);
	const int code = release_held(s, &id);
	const struct buffer unused = s->held;

	s->held = s->body;
	s->held_id = id;
	s->body = unused;
	return code;
}

static int store_root(struct server *s)
{
	const struct bytes content = buffer_bytes(&s->body);
	const struct blob_id id = plain_id(content);
	struct blob_parts parts;

	if (blob_parts_decode(content, &parts) != OK)
		return client_fail(s->x->stream->c, fail_bad_response(), "");
	const struct upload_write write = {.data = content, .parts_size = parts.size};

	*s->x->root = id;
	s->x->root->parts_size = parts.size;
	return upload_stream_put(s->x->stream, write, &id, s->x->meter);
}

static int handle_message(struct server *s, enum prepare_message kind)
{
	struct bytes stored;

	if (kind == PREPARE_PART)
		return store_part(s);
	if (kind == PREPARE_SELECTIONS && s->x->selections) {
		buffer_clear(s->x->selections);
		buffer_must_append(s->x->selections, buffer_bytes(&s->body));
		return EXIT_OK;
	}
	if (kind == 0) /* witan-files has failed, or the user has interrupted */
		return EXIT_OK;
	int code = release_held(s, NULL);

	if (code != EXIT_OK)
		return code;
	if (kind == PREPARE_ROOT)
		return store_root(s);
	if (kind != PREPARE_QUERY)
		return upload_stream_drain(s->x->stream);
	code = upload_stream_query(s->x->stream, buffer_bytes(&s->body), &stored);
	if (code == EXIT_OK) /* if witan-files has ended, the next read tells */
		(void)!fd_send_all(s->x->fd, stored);
	return code;
}

int upload_parts_serve(const struct parts_exchange *exchange, enum prepare_message *last)
{
	struct server s = {.x = exchange};
	int code;

	buffer_init(&s.body, PREPARE_MESSAGE_MAX);
	buffer_init(&s.held, PREPARE_MESSAGE_MAX);
	do {
		*last = receive_message(&s);
		code = handle_message(&s, *last);
	} while (code == EXIT_OK &&
		 (*last == PREPARE_QUERY || *last == PREPARE_PART || *last == PREPARE_SELECTIONS));
	buffer_fini(&s.body);
	buffer_fini(&s.held);
	return code;
}
