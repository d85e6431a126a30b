/* Codecs for the RPC bodies that the node and the store serve. */
#include "core/proto/node_rpc.h"

#include "core/base/must.h"
#include "core/base/pack.h"
#include "core/proto/rpc.h"

static struct pack begin_encode(struct buffer *out, uint32_t field_count)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, field_count);
	return p;
}

/* Open a body with at least `known` fields. Returns how many more it has. */
static uint32_t begin_decode(struct unpack *u, struct bytes body, uint32_t known)
{
	unpack_init(u, body);
	uint32_t count = unpack_array(u, known);
	return unpack_err(u) == OK ? count - known : 0;
}

/* Skip the unknown fields. Unlike unpack_end(), this tolerates bytes after the array. */
static bool finish_decode(struct unpack *u, uint32_t unknown)
{
	unpack_skip(u, unknown);
	return unpack_err(u) == OK;
}

static enum view decode_view(struct unpack *u)
{
	uint64_t view = unpack_u64(u);

	if (view < VIEW_COUNT)
		return (enum view)view;
	unpack_fail(u, ERR_MALFORMED);
	return VIEW_ALL;
}

enum err members_request_encode(const struct members_request *request, struct buffer *out)
{
	struct pack p = begin_encode(out, 1);

	pack_u64(&p, request->view);
	return pack_end(&p);
}

enum err members_request_decode(struct bytes body, struct members_request *out)
{
	struct members_request request = {0};
	struct unpack u;
	uint32_t unknown = begin_decode(&u, body, 1);

	request.view = decode_view(&u);
	if (finish_decode(&u, unknown))
		*out = request;
	return unpack_err(&u);
}

enum err events_request_encode(const struct events_request *request, struct buffer *out)
{
	struct pack p = begin_encode(out, 1);

	pack_u64(&p, request->after);
	return pack_end(&p);
}

enum err events_request_decode(struct bytes body, struct events_request *out)
{
	struct events_request request = {0};
	struct unpack u;
	uint32_t unknown = begin_decode(&u, body, 1);

	request.after = unpack_u64(&u);
	if (finish_decode(&u, unknown))
		*out = request;
	return unpack_err(&u);
}

enum err stop_request_encode(const struct stop_request *request, struct buffer *out)
{
	struct pack p = begin_encode(out, 3);

	pack_bool(&p, request->hand_over);
	pack_bool(&p, request->has_deadline);
	pack_u64(&p, request->deadline_ms);
	return pack_end(&p);
}

enum err stop_request_decode(struct bytes body, struct stop_request *out)
{
	struct stop_request request = {0};
	struct unpack u;
	uint32_t remaining = begin_decode(&u, body.len > 0 ? body : RPC_NO_ARGUMENTS, 0);

	if (remaining >= 1) {
		request.hand_over = unpack_bool(&u);
		remaining -= 1;
	}
	if (remaining >= 2) {
		request.has_deadline = unpack_bool(&u);
		request.deadline_ms = unpack_u64(&u);
		remaining -= 2;
	}
	if (finish_decode(&u, remaining))
		*out = request;
	return unpack_err(&u);
}

enum err stop_response_encode(const struct stop_response *response, struct buffer *out)
{
	struct pack p = begin_encode(out, 1);

	pack_u64(&p, response->running_jobs);
	return pack_end(&p);
}

enum err stop_response_decode(struct bytes body, struct stop_response *out)
{
	struct stop_response response = {0};
	struct unpack u;
	uint32_t unknown = begin_decode(&u, body, 1);

	response.running_jobs = unpack_u64(&u);
	if (finish_decode(&u, unknown))
		*out = response;
	return unpack_err(&u);
}

enum err udp_check_request_encode(const struct udp_check_request *request, struct buffer *out)
{
	struct pack p = begin_encode(out, 3);

	pack_u64(&p, request->view);
	pack_id(&p, request->node);
	pack_addr(&p, request->addr);
	return pack_end(&p);
}

enum err udp_check_request_decode(struct bytes body, struct udp_check_request *out)
{
	struct udp_check_request request = {0};
	struct unpack u;
	uint32_t unknown = begin_decode(&u, body, 3);

	request.view = decode_view(&u);
	request.node = unpack_id(&u);
	request.addr = unpack_addr(&u);
	if (request.addr.port == 0)
		unpack_fail(&u, ERR_MALFORMED);
	if (finish_decode(&u, unknown))
		*out = request;
	return unpack_err(&u);
}

enum err udp_check_response_encode(const struct udp_check_response *response, struct buffer *out)
{
	struct pack p = begin_encode(out, 1);

	pack_bool(&p, response->received);
	return pack_end(&p);
}

enum err udp_check_response_decode(struct bytes body, struct udp_check_response *out)
{
	struct udp_check_response response = {0};
	struct unpack u;
	uint32_t unknown = begin_decode(&u, body, 1);

	response.received = unpack_bool(&u);
	if (finish_decode(&u, unknown))
		*out = response;
	return unpack_err(&u);
}

enum err user_event_request_encode(const struct user_event_request *request, struct buffer *out)
{
	struct pack p = begin_encode(out, 4);

	pack_text(&p, request->name);
	pack_text(&p, request->selector);
	pack_text(&p, request->payload);
	pack_u64(&p, request->wait_ms);
	return pack_end(&p);
}

enum err user_event_request_decode(struct bytes body, struct user_event_request *out)
{
	struct user_event_request request = {0};
	struct unpack u;
	uint32_t unknown = begin_decode(&u, body, 4);

	request.name = unpack_text(&u, FRAME_MAX);
	request.selector = unpack_text(&u, FRAME_MAX);
	request.payload = unpack_text(&u, FRAME_MAX);
	request.wait_ms = unpack_u32(&u);
	if (finish_decode(&u, unknown))
		*out = request;
	return unpack_err(&u);
}

enum err query_progress_encode(const struct query_progress *progress, struct buffer *out)
{
	struct pack p = begin_encode(out, 3);

	pack_u64(&p, progress->node_count);
	pack_bool(&p, progress->is_last);
	pack_bin(&p, progress->listing);
	return pack_end(&p);
}

enum err query_progress_decode(struct bytes body, struct query_progress *out)
{
	struct query_progress progress = {0};
	struct unpack u;
	uint32_t unknown = begin_decode(&u, body, 3);

	progress.node_count = unpack_u64(&u);
	progress.is_last = unpack_bool(&u);
	progress.listing = unpack_bin(&u, FRAME_MAX);
	if (finish_decode(&u, unknown))
		*out = progress;
	return unpack_err(&u);
}

enum err recovery_request_encode(const struct recovery_request *request, struct buffer *out)
{
	struct pack p = begin_encode(out, 3);

	pack_bool(&p, request->execute);
	pack_u64(&p, request->digest);
	must(request->name_count <= STORE_REPLICAS_MAX);
	pack_array(&p, request->name_count);
	for (uint32_t i = 0; i < request->name_count; i++)
		pack_str(&p, request->names[i]);
	return pack_end(&p);
}

enum err recovery_request_decode(struct bytes body, struct recovery_request *out)
{
	struct recovery_request request = {0};
	struct unpack u;
	uint32_t unknown = begin_decode(&u, body, 3);

	request.execute = unpack_bool(&u);
	request.digest = unpack_u64(&u);
	request.name_count = unpack_array(&u, 0);
	if (request.name_count > STORE_REPLICAS_MAX)
		return ERR_TOO_BIG;
	for (uint32_t i = 0; i < request.name_count; i++)
		unpack_str(&u, request.names[i], sizeof(request.names[i]));
	if (finish_decode(&u, unknown))
		*out = request;
	return unpack_err(&u);
}

enum err recovery_response_encode(const struct recovery_response *response, struct buffer *out)
{
	struct pack p = begin_encode(out, 2);

	pack_u64(&p, response->digest);
	pack_text(&p, response->text);
	return pack_end(&p);
}

enum err recovery_response_decode(struct bytes body, struct recovery_response *out)
{
	struct recovery_response response = {0};
	struct unpack u;
	uint32_t unknown = begin_decode(&u, body, 2);

	response.digest = unpack_u64(&u);
	response.text = unpack_text(&u, RECOVERY_TEXT_MAX_LEN);
	if (finish_decode(&u, unknown))
		*out = response;
	return unpack_err(&u);
}
