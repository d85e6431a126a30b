/* The codec of keys_request. */
#include "sched/api/keys.h"

#include "core/base/pack.h"

enum err keys_request_encode(const struct keys_request *request, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, 3);
	pack_u64(&p, request->action);
	pack_bool(&p, request->force);
	pack_id(&p, request->node);
	return pack_end(&p);
}

enum err keys_request_decode(struct bytes arguments, struct keys_request *out)
{
	struct unpack u;

	unpack_init(&u, arguments);
	uint32_t count = unpack_array(&u, 3);
	out->action = unpack_u8(&u);
	out->force = unpack_bool(&u);
	out->node = unpack_id(&u);
	if (out->action >= KEYS_ACTION_COUNT ||
	    (out->action == KEYS_REVOKE) == id_is_none(out->node))
		unpack_fail(&u, ERR_MALFORMED);
	return unpack_end(&u, count - 3);
}
