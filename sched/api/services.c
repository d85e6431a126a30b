/* Codecs for the service RPCs. */
#include "sched/api/services.h"

#include "core/base/must.h"
#include "core/base/pack.h"
#include "sched/job/spec.h"

enum { REQUEST_FIELDS = 2, SUBMIT_FIELDS = 4 };

enum err service_request_encode(const struct service_request *request, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, REQUEST_FIELDS);
	pack_str(&p, request->name);
	pack_text(&p, request->text);
	return pack_end(&p);
}

enum err service_request_decode(struct bytes body, struct service_request *out)
{
	struct service_request request;
	struct unpack u;
	uint32_t n;

	unpack_init(&u, body);
	n = unpack_array(&u, REQUEST_FIELDS);
	unpack_str(&u, request.name, sizeof(request.name));
	request.text = unpack_text(&u, JOB_TEXT_MAX);
	if (unpack_err(&u) == OK && !service_name_is_valid(request.name))
		unpack_fail(&u, ERR_MALFORMED);
	if (unpack_end(&u, n - REQUEST_FIELDS) != OK)
		return unpack_err(&u);
	*out = request;
	return OK;
}

enum err service_submit_request_encode(const struct service_submit_request *request,
				       struct buffer *out)
{
	struct pack p;

	must(request->settings.len > 0);
	pack_init(&p, out);
	pack_array(&p, SUBMIT_FIELDS);
	pack_str(&p, request->key);
	pack_str(&p, request->name);
	pack_raw(&p, request->settings);
	pack_u64(&p, request->not_before_us);
	return pack_end(&p);
}

enum err service_submit_request_decode(struct bytes body, struct service_submit_request *out)
{
	struct service_submit_request request;
	struct unpack u;
	uint32_t n;

	unpack_init(&u, body);
	n = unpack_array(&u, SUBMIT_FIELDS);
	unpack_str(&u, request.key, sizeof(request.key));
	unpack_str(&u, request.name, sizeof(request.name));
	request.settings = string_array_decode(&u, 0);
	request.not_before_us = unpack_u64(&u);
	if (unpack_err(&u) == OK && !service_name_is_valid(request.name))
		unpack_fail(&u, ERR_MALFORMED);
	if (unpack_end(&u, n - SUBMIT_FIELDS) != OK)
		return unpack_err(&u);
	*out = request;
	return OK;
}
