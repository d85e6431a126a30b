/* Results that came while their job was changing. Of one step at a time there is none: nothing else decides about a job whose
 * attempt runs. Steps beside each other end at one moment, and a worker would say it again only after two seconds. */
#include <string.h>

#include "core/base/must.h"
#include "sched/director/control/internal.h"

void defer_report(struct director *d, const struct event *event)
{
	struct deferred_report *deferred = &d->later[d->laters];
	enum err err;

	if (d->laters == DEFERRED_REPORTS_MAX)
		return;
	d->laters++;
	deferred->peer = event->frame.peer;
	buffer_init(&deferred->body, FRAME_MAX);
	err = buffer_append(&deferred->body, event->frame.body);
	must(err == OK); /* it came in a frame */
}

/* Each of the jobs that are settled now: what changes one of them puts the rest off again. */
void reports_process_deferred(struct director *d, struct outbox *outbox)
{
	uint32_t count = d->laters;

	for (uint32_t i = 0; i < count; i++) {
		struct deferred_report deferred = d->later[0];
		struct event event = {.kind = EVENT_FRAME,
				      .now_us = d->now_us,
				      .wall_us = d->wall_us,
				      .frame = {.peer = deferred.peer,
						.purpose = PURPOSE_RPC,
						.type = FRAME_REPORT,
						.body = buffer_bytes(&deferred.body)}};

		d->laters--;
		memmove(d->later, d->later + 1, d->laters * sizeof(*d->later));
		reports_handle(d, &event, outbox);
		buffer_fini(&deferred.body);
	}
}

void reports_drop_deferred(struct director *d)
{
	while (d->laters > 0)
		buffer_fini(&d->later[--d->laters].body);
}
