/* Request handler that reads the log of job events. */
#include <stdio.h>

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/event_log.h"
#include "sched/director/control/reply.h"
#include "sched/director/rpc/handlers.h"
#include "sched/shared/auth/owner.h"
#include "sched/shared/job/records/state_key.h"

static void add_gap(const struct director *d, struct job_event_cursor cursor, const char *reason,
		    struct buffer *events)
{
	struct job_event gap = {.cursor = cursor, .type = JOB_EVENT_GAP, .time_us = d->wall_us};

	snprintf(gap.reason, sizeof(gap.reason), "%s", reason);
	must_ok(job_event_encode(&gap, events));
}

/* 0 if the position has no event. */
static uint64_t event_time_us(const struct director *d, uint64_t position)
{
	struct job_event event;
	struct bytes record;

	if (!state_find(d->map, state_key_at(STATE_EVENT, position), &record) ||
	    job_event_decode(record, &event) != OK)
		return 0;
	return event.time_us;
}

/* Whether the log has lost the event that the reader saw last, other than by its age. */
static bool was_rolled_back(const struct director *d, const struct event_log_head *head,
			    struct job_event_cursor cursor)
{
	return cursor.log == head->id && cursor.time_us != 0 && cursor.position > head->dropped &&
	       event_time_us(d, cursor.position) != cursor.time_us;
}

/* The last position with an event that is no later than the reader's. */
static uint64_t last_common_position(const struct director *d, const struct event_log_head *head,
				     struct job_event_cursor cursor)
{
	uint64_t position = min_u64(cursor.position, head->last);

	for (; position > head->dropped; position--) {
		const uint64_t time_us = event_time_us(d, position);

		if (time_us != 0 && time_us <= cursor.time_us)
			break;
	}
	return position;
}

static void seek(const struct director *d, const struct event_log_head *head,
		 struct job_event_cursor *cursor, struct buffer *events)
{
	const struct job_event_cursor asked = *cursor;
	char reason[JOB_REASON_MAX] = "the watcher was away for too long, or followed another "
				      "cluster or state: events in between are unknown";

	cursor->time_us = 0;
	if (was_rolled_back(d, head, asked)) {
		cursor->position = last_common_position(d, head, asked);
		/* Only the clock says that nothing before is new. */
		add_gap(d, *cursor,
			"the cluster has returned to an earlier state: events may be missing",
			events);
		return;
	}
	if (event_log_seek(head, cursor))
		return;
	if (asked.log == head->id && asked.position < cursor->position)
		snprintf(reason, sizeof(reason),
			 "up to %llu events were deleted before the watcher read them",
			 (unsigned long long)(cursor->position - asked.position));
	add_gap(d, *cursor, reason, events);
}

static void add_record(const struct director *d, const struct principal *caller,
		       struct job_event_cursor cursor, struct bytes record, struct buffer *events)
{
	struct job_event event;

	if (job_event_decode(record, &event) != OK) {
		add_gap(d, cursor, "the director cannot decode an event", events);
		return;
	}
	event.cursor = cursor;
	if (event.mail_user[0] && !owner_allows(OWNER_OF(d->map, &event), caller)) {
		event.mail_user[0] = '\0';
		event.is_redacted = true;
	}
	must_ok(job_event_encode(&event, events));
}

/* The page borrows from `events`. */
static struct job_events_page read_page(const struct director *d, const struct principal *caller,
					const struct event_log_head *head,
					struct job_event_cursor cursor, struct buffer *events)
{
	uint32_t left = JOB_EVENTS_PAGE_MAX - 1; /* one may be a gap */
	struct bytes record;

	seek(d, head, &cursor, events);
	for (; left > 0 && state_log_next(d->map, STATE_EVENT, &cursor.position, &record); left--)
		add_record(d, caller, cursor, record, events);
	cursor.time_us = event_time_us(d, cursor.position);
	return (struct job_events_page){
		.next = cursor, .has_more = left == 0, .events = buffer_bytes(events)};
}

void rpc_handle_job_events(struct director *d, const struct rpc_request *request,
			   const struct reply_target *reply)
{
	struct job_events_page page = {0};
	struct job_event_cursor cursor;
	struct event_log_head head;
	AUTO_BUFFER events = BUFFER_INIT((size_t)JOB_EVENTS_PAGE_MAX * JOB_EVENT_SIZE_MAX);

	if (!DECODE_OR_REFUSE(d, request, reply, job_event_cursor_decode, &cursor))
		return;
	if (event_log_request(d, &head))
		page = read_page(d, &reply->caller, &head, cursor, &events);
	reply_body(reply, ENCODE_BODY(d, job_events_page_encode, &page), d->outbox);
}
