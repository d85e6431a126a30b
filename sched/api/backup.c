/* The codecs for RPC_BACKUP. */
#include "sched/api/backup.h"

#include "core/base/limits.h"
#include "core/base/pack.h"

enum { REQUEST_FIELDS = 2, RESPONSE_FIELDS = 3 };

enum err backup_request_encode(const struct backup_request *request, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, REQUEST_FIELDS);
	pack_u64(&p, request->session);
	pack_u64(&p, request->offset);
	return pack_end(&p);
}

enum err backup_request_decode(struct bytes body, struct backup_request *out)
{
	struct backup_request request;
	struct unpack u;

	unpack_init(&u, body);
	uint32_t n = unpack_array(&u, REQUEST_FIELDS);
	request.session = unpack_u64(&u);
	request.offset = unpack_u64(&u);
	enum err err = unpack_end(&u, n - REQUEST_FIELDS);
	if (err == OK)
		*out = request;
	return err;
}

enum err backup_response_encode(const struct backup_response *response, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, RESPONSE_FIELDS);
	pack_u64(&p, response->session);
	pack_bool(&p, response->is_last);
	pack_bin(&p, response->data);
	return pack_end(&p);
}

enum err backup_response_decode(struct bytes body, struct backup_response *out)
{
	struct backup_response response;
	struct unpack u;

	unpack_init(&u, body);
	uint32_t n = unpack_array(&u, RESPONSE_FIELDS);
	response.session = unpack_u64(&u);
	response.is_last = unpack_bool(&u);
	response.data = unpack_bin(&u, FRAME_MAX);
	enum err err = unpack_end(&u, n - RESPONSE_FIELDS);
	if (err == OK)
		*out = response;
	return err;
}
