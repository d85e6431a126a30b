/* The codec of invite requests. */
#include "sched/api/invites.h"

#include <string.h>

#include "core/base/pack.h"

#define FIELDS 6u

const char *const invite_list_columns[] = {"ID",      "ROLE",    "USED",    "LEFT",
					   "CREATED", "EXPIRES", "CREATOR", NULL};

enum err invite_request_encode(const struct invite_request *request, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, FIELDS);
	pack_str(&p, request->id.s);
	pack_bin(&p, bytes_of(request->hash.b, sizeof(request->hash.b)));
	pack_u64(&p, request->roles);
	pack_u64(&p, request->uses);
	pack_u64(&p, request->ttl_s);
	pack_id(&p, request->node);
	return pack_end(&p);
}

enum err invite_request_decode(struct bytes body, struct invite_request *out)
{
	struct unpack u;

	*out = (struct invite_request){0};
	unpack_init(&u, body);
	const uint32_t fields = unpack_array(&u, FIELDS);

	unpack_str(&u, out->id.s, sizeof(out->id.s));
	const struct bytes hash = unpack_bin(&u, sizeof(out->hash.b));

	out->roles = unpack_u8(&u);
	out->uses = unpack_u32(&u);
	out->ttl_s = unpack_u32(&u);
	out->node = unpack_id(&u);
	if (hash.len != sizeof(out->hash.b) || out->uses > INVITE_USES_MAX ||
	    out->ttl_s > INVITE_TTL_MAX_S)
		unpack_fail(&u, ERR_MALFORMED);
	else
		memcpy(out->hash.b, hash.data, hash.len);
	return unpack_end(&u, fields - FIELDS);
}
