/* The codec for job submissions. */
#include "sched/shared/job/spec/submit_request.h"

#include "core/base/pack.h"

enum err submit_request_encode(const struct submit_request *request, struct buffer *out)
{
	struct pack p = pack_message(out, 1 + job_spec_field_count(&request->spec));

	pack_str(&p, request->key);
	job_spec_encode(&p, &request->spec);
	return pack_err(&p);
}

enum err submit_request_decode(struct bytes body, struct submit_request *out)
{
	struct unpack u;
	struct submit_request request = {0};

	if (body.len > JOB_SIZE_MAX)
		return ERR_TOO_BIG;
	uint32_t n = unpack_begin(&u, body, 2);
	unpack_str(&u, request.key, sizeof(request.key));
	job_spec_decode(&u, n ? n - 1 : 0, &request.spec);
	if (unpack_end(&u, 0) != OK)
		return unpack_err(&u);
	*out = request;
	return OK;
}
