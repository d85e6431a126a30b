/* Codecs of RPC_NODE_RESULTS and RPC_WORKER_RESULTS. */
#include "sched/proto/held_results.h"

#include <string.h>

enum { REQUEST_FIELDS = 1, RESPONSE_FIELDS = 5 };

struct id held_results_job(const struct held_results *results, size_t index)
{
	struct id job;

	memcpy(&job, results->jobs.data + index * sizeof(job), sizeof(job));
	return job;
}

enum err held_results_encode(const struct held_results *results, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, RESPONSE_FIELDS);
	pack_id(&p, results->worker);
	pack_str(&p, results->name);
	pack_bin(&p, results->jobs);
	pack_u64(&p, results->bytes);
	pack_u64(&p, results->running);
	return pack_end(&p);
}

enum err held_results_decode(struct bytes body, struct held_results *out)
{
	struct unpack u;

	unpack_init(&u, body);
	const uint32_t count = unpack_array(&u, RESPONSE_FIELDS);

	out->worker = unpack_id(&u);
	unpack_str(&u, out->name, sizeof(out->name));
	out->jobs = unpack_bin(&u, FRAME_MAX);
	out->bytes = unpack_u64(&u);
	out->running = unpack_u32(&u);
	return unpack_end(&u, count - RESPONSE_FIELDS);
}

enum err held_results_request_encode(bool release, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, REQUEST_FIELDS);
	pack_bool(&p, release);
	return pack_end(&p);
}

enum err held_results_request_decode(struct bytes body, bool *release)
{
	struct unpack u;

	unpack_init(&u, body);
	const uint32_t count = unpack_array(&u, REQUEST_FIELDS);

	*release = unpack_bool(&u);
	return unpack_end(&u, count - REQUEST_FIELDS);
}
