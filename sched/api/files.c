/* Codecs of the RPCs that move files. */
#include "sched/api/files.h"

static struct pack begin(struct buffer *out, uint32_t fields)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, fields);
	return p;
}

/* Returns the number of unknown trailing fields. */
static uint32_t begin_decode(struct unpack *u, struct bytes body, uint32_t fields)
{
	unpack_init(u, body);
	return unpack_array(u, fields) - fields;
}

enum err upload_session_encode(const struct upload_session *session, struct buffer *out)
{
	struct pack p = begin(out, 4);

	pack_id(&p, session->node);
	pack_u64(&p, session->serial);
	pack_bool(&p, session->forwarded);
	pack_u64(&p, session->size_max);
	return pack_end(&p);
}

enum err upload_session_decode(struct bytes body, struct upload_session *out)
{
	struct unpack u;
	const uint32_t unknown = begin_decode(&u, body, 3);

	out->node = unpack_id(&u);
	out->serial = unpack_u64(&u);
	out->forwarded = unpack_bool(&u);
	out->size_max = unknown > 0 ? unpack_u64(&u) : 0;
	return unpack_end(&u, unknown - (unknown > 0));
}

enum err upload_write_encode(const struct upload_write *write, struct buffer *out)
{
	struct pack p = begin(out, 4);

	pack_u64(&p, write->serial);
	pack_u64(&p, write->offset);
	pack_bool(&p, write->last);
	pack_bin(&p, write->data);
	return pack_end(&p);
}

enum err upload_write_decode(struct bytes body, struct upload_write *out)
{
	struct unpack u;
	const uint32_t unknown = begin_decode(&u, body, 4);

	out->serial = unpack_u64(&u);
	out->offset = unpack_u64(&u);
	out->last = unpack_bool(&u);
	out->data = unpack_bin(&u, FILE_CHUNK_MAX);
	if (out->offset > BLOB_SIZE_MAX - FILE_CHUNK_MAX)
		unpack_fail(&u, ERR_TOO_BIG);
	return unpack_end(&u, unknown);
}

enum err blob_request_encode(const struct blob_request *request, struct buffer *out)
{
	struct pack p = begin(out, 3);

	blob_id_encode(&p, &request->id);
	pack_id(&p, request->job);
	pack_u64(&p, request->offset);
	return pack_end(&p);
}

enum err blob_request_decode(struct bytes body, struct blob_request *out)
{
	struct unpack u;
	const uint32_t unknown = begin_decode(&u, body, 3);

	out->id = blob_id_decode(&u);
	out->job = unpack_id(&u);
	out->offset = unpack_u64(&u);
	if (out->offset >= out->id.size)
		unpack_fail(&u, ERR_MALFORMED);
	return unpack_end(&u, unknown);
}

static const struct {
	uint8_t code;
	const char *text;
} states[BLOB_STATE_COUNT] = {
	[BLOB_READY] = {EXIT_OK, "the upload is stored"},
	[BLOB_PENDING] = {EXIT_NO_DIRECTOR, "the upload is being copied between schedulers"},
	[BLOB_MISSING] = {EXIT_USAGE, "no running scheduler has the upload; send it again"},
	[BLOB_UNREACHABLE] = {EXIT_NO_DIRECTOR, "cannot reach a scheduler to copy the upload"},
	[BLOB_QUOTA_FULL] = {EXIT_NO_DIRECTOR,
			     "files_max is used up by uploads that are recent or still needed"},
	[BLOB_TOO_LARGE] = {EXIT_USAGE, "the upload is larger than the node's files_max setting"},
	[BLOB_DISK_FAILED] = {EXIT_ERROR,
			      "cannot store the upload: the node's disk is full or failing"},
	[BLOB_DAMAGED] = {EXIT_ERROR, "a scheduler's copy of the upload is damaged"},
	[BLOB_UNSUPPORTED] = {EXIT_ERROR, "some schedulers cannot store uploads; upgrade them"},
};

const char *blob_state_text(enum blob_state state)
{
	return states[state].text;
}

struct rpc_response blob_state_error(enum blob_state state)
{
	return (struct rpc_response){.code = states[state].code,
				     .error = bytes_str(states[state].text)};
}

enum err blob_status_encode(const struct blob_status *status, struct buffer *out)
{
	struct pack p = begin(out, 3);

	pack_u64(&p, status->state);
	blob_id_encode(&p, &status->id);
	pack_bool(&p, status->degraded);
	return pack_end(&p);
}

enum err blob_status_decode(struct bytes body, struct blob_status *out)
{
	struct unpack u;
	const uint32_t unknown = begin_decode(&u, body, 3), state = unpack_u32(&u);

	out->state = state < BLOB_STATE_COUNT ? (enum blob_state)state : BLOB_UNSUPPORTED;
	out->id = blob_id_decode(&u);
	out->degraded = unpack_bool(&u);
	return unpack_end(&u, unknown);
}

enum err results_request_encode(const struct results_request *request, struct buffer *out)
{
	struct pack p = begin(out, 2);

	pack_str(&p, request->prefix);
	pack_u64(&p, request->cursor);
	return pack_end(&p);
}

enum err results_request_decode(struct bytes body, struct results_request *out)
{
	struct unpack u;
	const uint32_t unknown = begin_decode(&u, body, 2);

	unpack_str(&u, out->prefix, sizeof(out->prefix));
	out->cursor = unpack_u32(&u);
	return unpack_end(&u, unknown);
}

enum err results_page_encode(const struct results_page *page, struct buffer *out)
{
	struct pack p = begin(out, 6);

	pack_id(&p, page->job);
	pack_text(&p, page->download);
	pack_u64(&p, page->cursor);
	pack_u64(&p, page->forgotten);
	pack_array(&p, page->count);
	for (uint32_t i = 0; i < page->count; i++) {
		const struct result_source *source = &page->sources[i];

		pack_array(&p, 6);
		pack_id(&p, source->attempt.job);
		pack_u64(&p, source->attempt.step);
		pack_u64(&p, source->attempt.number);
		pack_id(&p, source->worker);
		pack_bool(&p, source->succeeded);
		pack_u64(&p, source->index);
	}
	pack_u64(&p, page->age_us);
	return pack_end(&p);
}

enum err results_page_decode(struct bytes body, struct results_page *out)
{
	struct unpack u;
	const uint32_t unknown = begin_decode(&u, body, 5);

	out->job = unpack_id(&u);
	out->download = unpack_text(&u, DOWNLOAD_TEXT_MAX);
	out->cursor = unpack_u32(&u);
	out->forgotten = unpack_u32(&u);
	out->count = unpack_array(&u, 0);
	if (out->count > RESULT_SOURCES_MAX)
		return ERR_TOO_BIG;
	for (uint32_t i = 0; i < out->count; i++) {
		struct result_source *source = &out->sources[i];
		const uint32_t fields = unpack_array(&u, 5);

		source->attempt.job = unpack_id(&u);
		source->attempt.step = unpack_u32(&u);
		source->attempt.number = unpack_u32(&u);
		source->worker = unpack_id(&u);
		source->succeeded = unpack_bool(&u);
		source->index = fields > 5 ? unpack_u32(&u) : 0;
		if (unpack_err(&u) == OK && fields > 6)
			unpack_skip(&u, fields - 6);
	}
	out->age_us = unknown > 0 ? unpack_u64(&u) : 0;
	return unpack_end(&u, unknown - (unknown > 0));
}
