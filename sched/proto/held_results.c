/* Codecs of RPC_NODE_RESULTS and RPC_WORKER_RESULTS. */
#include "sched/proto/held_results.h"

#include <string.h>

#include "core/base/codec.h"

struct id held_results_job(const struct held_results *results, size_t index)
{
	struct id job;

	memcpy(&job, results->jobs.data + index * sizeof(job), sizeof(job));
	return job;
}

static bool is_moving(const void *message)
{
	return ((const struct held_results *)message)->is_moving;
}

CODEC(held_results,
      FIELD_ID(worker),
      FIELD_STR(name),
      FIELD_BIN(jobs, FRAME_MAX),
      FIELD_U64(bytes),
      FIELD_U32(running),
      FIELDS_IF(is_moving, FIELD_BOOL(is_moving), FIELD_BIN(move_states, UNFETCHED_MAX)));

struct request {
	bool release;
};

CODEC_TABLE(request, request, FIELD_BOOL(release));

enum err held_results_request_encode(bool release, struct buffer *out)
{
	return codec_encode(request_table(), &(struct request){release}, out);
}

enum err held_results_request_decode(struct bytes body, bool *release)
{
	struct request request = {0};
	const enum err err = codec_decode(request_table(), body, &request);

	*release = request.release;
	return err;
}
