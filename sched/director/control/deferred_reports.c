/* Results that came while their job was changing. Of one step at a time there is none: nothing else decides about a job whose
 * attempt runs. Steps beside each other end at one moment, and a worker would say it again only after two seconds. */
#include <string.h>

#include "core/base/must.h"
#include "sched/director/control/internal.h"

void later_put(struct director *d, const struct event *e)
{
	struct later *one = &d->later[d->laters];
	enum err err;

	if (d->laters == LATER_MAX)
		return;
	d->laters++;
	one->peer = e->frame.peer;
	buffer_init(&one->report, FRAME_MAX);
	err = buffer_add(&one->report, e->frame.body);
	must(err == OK); /* it came in a frame */
}

/* Each of the jobs that are settled now: what changes one of them puts the rest off again. */
void later_hear(struct director *d, struct outbox *o)
{
	uint32_t count = d->laters;

	for (uint32_t i = 0; i < count; i++) {
		struct later one = d->later[0];
		struct event e = {.kind = EVENT_FRAME,
				  .now_us = d->now_us,
				  .wall_us = d->wall_us,
				  .frame = {.peer = one.peer,
					    .purpose = PURPOSE_RPC,
					    .type = FRAME_REPORT,
					    .body = buffer_bytes(&one.report)}};

		d->laters--;
		memmove(d->later, d->later + 1, d->laters * sizeof(*d->later));
		work_report(d, &e, o);
		buffer_fini(&one.report);
	}
}

void later_forget(struct director *d)
{
	while (d->laters > 0)
		buffer_fini(&d->later[--d->laters].report);
}
