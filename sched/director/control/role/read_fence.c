/* Leadership checks for responses that write nothing. */
#include "sched/director/control/role/read_fence.h"

#include <stdlib.h>

#include "core/base/grow.h"
#include "core/base/must.h"
#include "sched/director/control/context.h"
#include "sched/director/control/reply.h"
#include "sched/director/control/reply_lists.h"

struct deferred_refusal {
	struct reply_target reply;
	uint8_t code;
	enum rpc_error_kind kind;
	char *reason;
	uint64_t fence_token;
};

struct read_fence_state {
	bool requested;
	uint64_t last_token;
	struct deferred_refusal *refusals;
	uint32_t refusal_count, refusal_capacity;
};

void read_fence_request(struct director *d)
{
	d->read_fence->requested = true;
}

uint64_t read_fence_start(struct director *d)
{
	if (!d->read_fence->requested)
		return 0;

	struct notification notification = {.kind = NOTIFY_FENCE,
					    .batch = {.epoch = d->fence.epoch}};

	notification.batch.token = ++d->read_fence->last_token;
	d->read_fence->requested = false;
	outbox_notify(d->outbox, &notification);
	return notification.batch.token;
}

void read_fence_refuse(struct director *d, const struct reply_target *reply, uint8_t code,
		       enum rpc_error_kind kind, const char *reason)
{
	struct read_fence_state *fence = d->read_fence;
	const struct deferred_refusal refusal = {.reply = *reply,
						 .code = code,
						 .kind = kind,
						 .reason = must_strdup(reason),
						 .fence_token = fence->last_token + 1};

	GROW(fence->refusals, fence->refusal_capacity, fence->refusal_count + 1, 16);
	fence->refusals[fence->refusal_count++] = refusal;
	read_fence_request(d);
}

/* Sends and frees a refusal. Unless leadership is confirmed, the client is told to retry. */
static void finish_refusal(struct director *d, const struct deferred_refusal *refusal,
			   bool is_confirmed)
{
	const struct rpc_response response = {
		.code = is_confirmed ? refusal->code : EXIT_NO_DIRECTOR,
		.kind = is_confirmed ? refusal->kind : RPC_ERROR_OTHER,
		.error = bytes_str(is_confirmed ? refusal->reason : ERROR_NO_DIRECTOR)};

	reply_lists_respond(&refusal->reply, response, d->outbox);
	free(refusal->reason);
}

void read_fence_done(struct director *d, uint64_t token, enum err err)
{
	struct read_fence_state *fence = d->read_fence;
	uint32_t kept = 0;

	for (uint32_t i = 0; i < fence->refusal_count; i++)
		if (fence->refusals[i].fence_token == token)
			finish_refusal(d, &fence->refusals[i], err == OK);
		else
			fence->refusals[kept++] = fence->refusals[i];
	fence->refusal_count = kept;
}

/* Tell the clients of all deferred refusals to retry with the next director. */
static void read_fence_stop(struct director *d)
{
	struct read_fence_state *fence = d->read_fence;

	for (uint32_t i = 0; i < fence->refusal_count; i++)
		finish_refusal(d, &fence->refusals[i], false);
	fence->refusal_count = 0;
	fence->requested = false;
}

static void read_fence_fini(struct director *d)
{
	for (uint32_t i = 0; i < d->read_fence->refusal_count; i++)
		free(d->read_fence->refusals[i].reason);
	free(d->read_fence->refusals);
}

bool read_fence_is_full(const struct director *d)
{
	return d->read_fence->refusal_count == DEFERRED_REQUESTS_MAX;
}

const struct director_module read_fence_module = {
	.state = MODULE_STATE(read_fence),
	.close = read_fence_fini,
	.stop = read_fence_stop,
};
