/* Codecs for the user, token and login RPCs. */
#include "sched/api/access.h"

enum { REQUEST_FIELDS = 5, WHOAMI_FIELDS = 5, AUTHORIZE_FIELDS = 3 };

const char *const user_list_columns[] = {"NAME", "ROLE", "SESSIONS", "CREATED", NULL};
const char *const token_list_columns[] = {"NAME", "ROLE", "CREATED", "EXPIRES", "CREATOR", NULL};

enum err access_request_encode(const struct access_request *request, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, REQUEST_FIELDS);
	pack_str(&p, request->name);
	pack_u64(&p, request->role);
	pack_str(&p, request->password_hash);
	pack_bin(&p, bytes_of(request->token.b, sizeof(request->token.b)));
	pack_u64(&p, request->ttl_s);
	return pack_end(&p);
}

enum err access_request_decode(struct bytes body, struct access_request *out)
{
	struct access_request request = {0};
	struct unpack u;

	unpack_init(&u, body);
	uint32_t n = unpack_array(&u, REQUEST_FIELDS);
	unpack_str(&u, request.name, sizeof(request.name));
	request.role = access_role_unpack(&u);
	unpack_str(&u, request.password_hash, sizeof(request.password_hash));
	request.token = token_hash_unpack(&u);
	request.ttl_s = unpack_u64(&u);
	if (unpack_end(&u, n - REQUEST_FIELDS) != OK)
		return unpack_err(&u);
	*out = request;
	return OK;
}

enum err whoami_response_encode(const struct whoami_response *response, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, WHOAMI_FIELDS);
	pack_u64(&p, response->principal.uid);
	pack_str(&p, response->principal.name);
	pack_u64(&p, response->principal.role);
	pack_bool(&p, response->is_session);
	pack_u64(&p, response->expires_us);
	return pack_end(&p);
}

enum err whoami_response_decode(struct bytes body, struct whoami_response *out)
{
	struct whoami_response response = {0};
	struct unpack u;

	unpack_init(&u, body);
	uint32_t n = unpack_array(&u, WHOAMI_FIELDS);
	response.principal.uid = unpack_u32(&u);
	unpack_str(&u, response.principal.name, sizeof(response.principal.name));
	response.principal.role = access_role_unpack(&u);
	response.is_session = unpack_bool(&u);
	response.expires_us = unpack_u64(&u);
	if (unpack_end(&u, n - WHOAMI_FIELDS) != OK)
		return unpack_err(&u);
	*out = response;
	return OK;
}

enum token_status whoami_from_token(const struct kv *map, struct bytes token, uint64_t wall_us,
				    struct whoami_response *out)
{
	struct token_record record;
	enum token_status status = token_verify(map, token, wall_us, &out->principal, &record);

	if (status == TOKEN_VALID) {
		out->is_session = token_record_is_session(&record);
		out->expires_us = record.expires_us;
	}
	return status;
}

enum err authorize_request_encode(const struct authorize_request *request, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, AUTHORIZE_FIELDS);
	pack_u64(&p, request->method);
	pack_id(&p, request->job);
	pack_str(&p, request->event_name);
	return pack_end(&p);
}

enum err authorize_request_decode(struct bytes body, struct authorize_request *out)
{
	struct authorize_request request = {0};
	struct unpack u;

	unpack_init(&u, body);
	uint32_t n = unpack_array(&u, AUTHORIZE_FIELDS);
	request.method = unpack_u8(&u);
	request.job = unpack_id(&u);
	unpack_str(&u, request.event_name, sizeof(request.event_name));
	if (unpack_end(&u, n - AUTHORIZE_FIELDS) != OK)
		return unpack_err(&u);
	*out = request;
	return OK;
}
