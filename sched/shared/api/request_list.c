/* The codecs of a list of requests and of its response. */
#include "sched/shared/api/request_list.h"

#include "core/base/must.h"
#include "core/base/pack.h"

static bool takes_lists(enum rpc_method method)
{
	static const enum rpc_method methods[] = {
		RPC_JOB,         RPC_JOB_FIND, RPC_JOB_WAIT,       RPC_JOB_CANCEL, RPC_JOB_ACTION,
		RPC_JOB_REQUEUE, RPC_JOB_SET,  RPC_RESULTS_DELETE, RPC_GROUP};

	for (size_t i = 0; i < sizeof(methods) / sizeof(*methods); i++)
		if (methods[i] == method)
			return true;
	return false;
}

bool request_is_list(enum rpc_method method, struct bytes arguments)
{
	struct unpack u;

	(void)unpack_begin(&u, arguments, 1);
	return takes_lists(method) && unpack_bool(&u);
}

enum err request_list_encode(uint32_t count, request_item_encoder *encode, const void *context,
			     struct buffer *out)
{
	AUTO_BUFFER item = BUFFER_INIT(FRAME_MAX);
	struct pack p = pack_message(out, 2);

	pack_bool(&p, true);
	pack_array(&p, count);
	for (uint32_t i = 0; i < count && p.err == OK; i++) {
		buffer_clear(&item);
		p.err = encode(context, i, &item);
		pack_bin(&p, buffer_bytes(&item));
	}
	return pack_end(&p);
}

enum err request_list_decode(struct bytes arguments, struct request_list *out)
{
	struct unpack u;
	const uint32_t field_count = unpack_begin(&u, arguments, 2);

	if (!unpack_bool(&u))
		unpack_fail(&u, ERR_MALFORMED);
	out->count = unpack_array_in(&u, 1, REQUEST_LIST_MAX);
	for (uint32_t i = 0; i < out->count; i++)
		out->items[i] = unpack_bin(&u, FRAME_MAX);
	return unpack_end(&u, field_count - 2);
}

enum err request_list_add_answer(struct buffer *answers, uint32_t position,
				 const struct rpc_response *response)
{
	AUTO_BUFFER encoded = BUFFER_INIT(FRAME_MAX);
	const enum err err = rpc_response_encode(response, &encoded);

	if (err != OK)
		return err;
	struct pack p = pack_message(answers, 2);

	pack_u64(&p, position);
	pack_bin(&p, buffer_bytes(&encoded));
	return pack_end(&p);
}

enum err request_list_response_encode(struct bytes answers, uint32_t answer_count,
				      struct buffer *out)
{
	struct pack p = pack_message(out, 1);

	pack_array(&p, answer_count);
	pack_raw(&p, answers);
	return pack_end(&p);
}

static void decode_answer(struct unpack *u, struct request_list *out)
{
	const uint32_t field_count = unpack_array(u, 2);
	const uint32_t position = unpack_u32(u);
	const struct bytes encoded = unpack_bin(u, FRAME_MAX);
	struct rpc_response response;

	if (position >= out->count || out->items[position].len > 0 ||
	    rpc_response_decode(encoded, &response) != OK) {
		unpack_fail(u, ERR_MALFORMED);
		return;
	}
	out->items[position] = encoded;
	unpack_skip(u, field_count - 2);
}

enum err request_list_response_decode(struct bytes body, uint32_t count, struct request_list *out)
{
	struct unpack u;
	const uint32_t field_count = unpack_begin(&u, body, 1);
	const uint32_t answer_count = unpack_array_in(&u, 1, count);

	must(count <= REQUEST_LIST_MAX);
	*out = (struct request_list){.count = count};
	for (uint32_t i = 0; i < answer_count; i++)
		decode_answer(&u, out);
	return unpack_end(&u, field_count - 1);
}
