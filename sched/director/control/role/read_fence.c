/* Leadership checks for responses that write nothing. */
#include "sched/director/control/role/read_fence.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "core/base/grow.h"
#include "core/base/must.h"
#include "sched/director/control/context.h"

void read_fence_request(struct director *d)
{
	d->read_fence.requested = true;
}

uint64_t read_fence_start(struct director *d)
{
	if (!d->read_fence.requested)
		return 0;

	struct notification notification = {.kind = NOTIFY_FENCE,
					    .batch = {.epoch = d->fence.epoch}};

	notification.batch.token = ++d->read_fence.last_token;
	d->read_fence.requested = false;
	outbox_notify(d->outbox, &notification);
	return notification.batch.token;
}

void read_fence_refuse(struct director *d, const struct reply_target *reply, uint8_t code,
		       enum rpc_error_kind kind, const char *reason)
{
	struct read_fence_state *fence = &d->read_fence;

	if (fence->refusal_count == DEFERRED_REQUESTS_MAX) {
		reply_error(reply, EXIT_NO_DIRECTOR, "too many lookups are pending; try again",
			    d->outbox);
		return;
	}
	const struct deferred_refusal refusal = {.reply = *reply,
						 .code = code,
						 .kind = kind,
						 .reason = must_strdup(reason),
						 .fence_token = fence->last_token + 1};

	GROW(fence->refusals, fence->refusal_capacity, fence->refusal_count + 1, 16);
	fence->refusals[fence->refusal_count++] = refusal;
	read_fence_request(d);
}

void read_fence_not_found(struct director *d, const struct reply_target *reply, const char *format,
			  ...)
{
	char reason[REASON_TEXT_MAX];
	va_list args;

	va_start(args, format);
	vsnprintf(reason, sizeof(reason), format, args);
	va_end(args);
	reply_refuse_as(d, reply, EXIT_ERROR, RPC_ERROR_NOT_FOUND, reason);
}

void read_fence_done(struct director *d, uint64_t token, enum err err)
{
	struct read_fence_state *fence = &d->read_fence;
	uint32_t kept = 0;

	for (uint32_t i = 0; i < fence->refusal_count; i++) {
		const struct deferred_refusal refusal = fence->refusals[i];

		if (refusal.fence_token != token) {
			fence->refusals[kept++] = refusal;
			continue;
		}
		if (err == OK)
			reply_send(&refusal.reply, refusal.code, refusal.kind, (struct bytes){0},
				   refusal.reason, d->outbox);
		else
			reply_error(&refusal.reply, EXIT_NO_DIRECTOR, ERROR_NO_DIRECTOR, d->outbox);
		free(refusal.reason);
	}
	fence->refusal_count = kept;
}

void read_fence_stop(struct director *d)
{
	struct read_fence_state *fence = &d->read_fence;

	for (uint32_t i = 0; i < fence->refusal_count; i++) {
		reply_error(&fence->refusals[i].reply, EXIT_NO_DIRECTOR, ERROR_NO_DIRECTOR,
			    d->outbox);
		free(fence->refusals[i].reason);
	}
	fence->refusal_count = 0;
	fence->requested = false;
}

void read_fence_fini(struct director *d)
{
	for (uint32_t i = 0; i < d->read_fence.refusal_count; i++)
		free(d->read_fence.refusals[i].reason);
	free(d->read_fence.refusals);
}
