#include "sched/job/service.h"

#include <string.h>

#include "core/base/must.h"
#include "core/base/pack.h"

enum { RECORD_FIELDS = 3, REQUEST_FIELDS = 2, SUBMIT_FIELDS = 4 };

static enum err close_array(struct unpack *u, uint32_t more)
{
	unpack_skip(u, more);
	if (unpack_err(u) == OK && !unpack_done(u))
		unpack_fail(u, ERR_MALFORMED);
	return unpack_err(u);
}

bool service_name_is_valid(const char *name)
{
	size_t len = strlen(name);

	return len > 0 && len <= NAME_MAX_LEN && !strchr("._-", name[0]) &&
	       strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-") ==
		       len;
}

enum err service_record_encode(const struct service_record *service, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, RECORD_FIELDS);
	pack_u64(&p, service->uid);
	pack_u64(&p, service->updated_us);
	pack_text(&p, service->text);
	return pack_end(&p);
}

enum err service_record_decode(struct bytes record, struct service_record *out)
{
	struct service_record service;
	struct unpack u;
	uint32_t n;

	unpack_init(&u, record);
	n = unpack_array(&u, RECORD_FIELDS);
	service.uid = unpack_u32(&u);
	service.updated_us = unpack_u64(&u);
	service.text = unpack_text(&u, JOB_TEXT_MAX);
	if (close_array(&u, n - RECORD_FIELDS) != OK)
		return unpack_err(&u);
	*out = service;
	return OK;
}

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
	if (close_array(&u, n - REQUEST_FIELDS) != OK)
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
	if (close_array(&u, n - SUBMIT_FIELDS) != OK)
		return unpack_err(&u);
	*out = request;
	return OK;
}
