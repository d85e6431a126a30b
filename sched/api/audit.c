/* The codec for RPC_AUDIT. */
#include "sched/api/audit.h"

#include "core/base/pack.h"

enum { REQUEST_FIELDS = 1 };

enum err audit_request_encode(const struct audit_request *request, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, REQUEST_FIELDS);
	pack_u64(&p, request->limit);
	return pack_end(&p);
}

enum err audit_request_decode(struct bytes body, struct audit_request *out)
{
	struct audit_request request = {0};
	struct unpack u;
	uint32_t n;

	unpack_init(&u, body);
	n = unpack_array(&u, REQUEST_FIELDS);
	request.limit = unpack_u32(&u);
	unpack_skip(&u, n - REQUEST_FIELDS);
	if (unpack_err(&u) != OK)
		return unpack_err(&u);
	*out = request;
	return OK;
}
