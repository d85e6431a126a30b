/* Passes the queries and parts of witan-files on to the director. */
#include "cli/job/upload_parts.h"

#include <sodium.h>
#include <sys/socket.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/client/arguments.h"
#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "sched/api/files.h"
#include "sched/proto/blob_parts.h"

#define QUERY_TIMEOUT_MS 15000
/* After this many new parts in a row, only one in this many is worth a round trip to ask. */
#define NEW_PARTS_RUN 4u

struct server {
	const struct parts_exchange *x;
	struct buffer body, hashes;
	uint32_t new_parts; /* since the last that was stored already */
	bool is_refused;    /* the cluster takes no parts */
};

static bool receive(const struct server *s, uint8_t *to, size_t len)
{
	for (size_t done = 0; done < len;) {
		const ssize_t n = *s->x->c->interrupted ? 0 : read(s->x->fd, to + done, len - done);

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

/* If witan-files has ended, the next read tells. */
static void answer(const struct server *s, struct bytes data)
{
	for (ssize_t n = 0; data.len > 0 && n >= 0;) {
		n = send(s->x->fd, data.data, data.len, MSG_NOSIGNAL);
		if (n > 0)
			data = bytes_of(data.data + n, data.len - (size_t)n);
	}
}

static int bad_response(const struct server *s)
{
	s->x->c->error[0] = '\0';
	return fail_bad_response();
}

/* A node that predates the request refuses it like a director that has older workers. */
static int query(struct server *s, struct bytes list, struct bytes *stored)
{
	struct blob_parts parts;
	const int code = client_try(s->x->c, RPC_UPLOAD_QUERY, id_none,
				    ARGUMENTS(upload_query_encode, &(struct upload_query){list}),
				    QUERY_TIMEOUT_MS, stored);

	s->is_refused = code == EXIT_USAGE || code == EXIT_DENIED;
	if (code != EXIT_OK)
		return code;
	return blob_parts_decode(list, &parts) == OK && stored->len == parts.count
		       ? EXIT_OK
		       : bad_response(s);
}

static int ask_for_part(struct server *s, struct blob_id *id, bool *is_stored)
{
	struct bytes stored;
	AUTO_BUFFER list = BUFFER_INIT(BLOB_ROOT_SIZE_MAX);

	id->size = s->body.len;
	crypto_generichash(id->hash, sizeof(id->hash), s->body.data, s->body.len, NULL, 0);
	must_ok(blob_parts_encode(id, 1, &list));
	const int code = query(s, buffer_bytes(&list), &stored);

	*is_stored = code == EXIT_OK && stored.data[0];
	return code;
}

static int store_part(struct server *s)
{
	struct blob_id id = {0};
	bool is_stored = false;
	const bool asks = s->x->asks_first &&
			  (s->new_parts < NEW_PARTS_RUN || s->new_parts % NEW_PARTS_RUN == 0);
	int code = asks ? ask_for_part(s, &id, &is_stored) : EXIT_OK;

	s->new_parts = is_stored ? 0 : s->new_parts + 1;
	if (code == EXIT_OK && !is_stored)
		code = s->x->send(s->x->context, buffer_bytes(&s->body), 0, &id);
	buffer_must_append(&s->hashes, bytes_of(id.hash, sizeof(id.hash)));
	return code;
}

static int handle_message(struct server *s, enum prepare_message kind)
{
	struct blob_parts parts;
	struct blob_id root = {0};
	struct bytes stored;
	int code = EXIT_OK;

	if (kind == PREPARE_QUERY) {
		code = query(s, buffer_bytes(&s->body), &stored);
		if (code == EXIT_OK)
			answer(s, stored);
	} else if (kind == PREPARE_PART) {
		code = store_part(s);
	} else if (kind == PREPARE_IDS) {
		answer(s, buffer_bytes(&s->hashes));
		buffer_clear(&s->hashes);
		s->new_parts = 0;
	} else if (kind == PREPARE_ROOT) {
		code = blob_parts_decode(buffer_bytes(&s->body), &parts) == OK
			       ? s->x->send(s->x->context, buffer_bytes(&s->body), parts.size,
					    &root)
			       : bad_response(s);
	}
	return code;
}

int upload_parts_serve(const struct parts_exchange *exchange, enum prepare_message *last)
{
	struct server s = {.x = exchange};
	int code;

	buffer_init(&s.body, PREPARE_MESSAGE_MAX);
	buffer_init(&s.hashes, PREPARE_MESSAGE_MAX);
	do {
		*last = receive_message(&s);
		code = handle_message(&s, *last);
	} while (code == EXIT_OK &&
		 (*last == PREPARE_QUERY || *last == PREPARE_PART || *last == PREPARE_IDS));
	buffer_fini(&s.body);
	buffer_fini(&s.hashes);
	if (s.is_refused)
		*last = PREPARE_ARCHIVE;
	return s.is_refused ? EXIT_OK : code;
}
