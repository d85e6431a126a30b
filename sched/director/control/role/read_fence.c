/* Leadership checks for responses that write nothing. */
#include "sched/director/control/role/read_fence.h"

#include "sched/director/control/context.h"

void read_fence_request(struct director *d)
{
	d->read_fence.requested = true;
}

uint64_t read_fence_start(struct director *d, struct outbox *outbox)
{
	if (!d->read_fence.requested)
		return 0;

	struct notification notification = {.kind = NOTIFY_FENCE,
					    .batch = {.epoch = d->fence.epoch}};

	notification.batch.token = ++d->read_fence.last_token;
	d->read_fence.requested = false;
	outbox_notify(outbox, &notification);
	return notification.batch.token;
}

void read_fence_cancel(struct director *d)
{
	d->read_fence.requested = false;
}
