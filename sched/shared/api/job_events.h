/* RPC_JOB_EVENTS: the starts and ends of jobs, in the order of their commits.
 * sched/director/control/jobs/event_log.h describes the log that holds them. */
#pragma once

#include "sched/shared/job/end_cause.h"

#define JOB_EVENTS_PAGE_MAX   256u
#define JOB_EVENT_SIZE_MAX    2048u
#define JOB_EVENT_COMMAND_MAX 80u

/* The numbers are stored. */
enum job_event_type {
	JOB_EVENT_START,
	JOB_EVENT_SUCCEED,
	JOB_EVENT_FAIL, /* failed or aborted */
	JOB_EVENT_CANCEL,
	JOB_EVENT_REQUEUE,
	JOB_EVENT_GAP, /* not about a job, and never in the log: the reader has missed events */
	JOB_EVENT_TYPE_COUNT,
};

extern const char *const job_event_names[JOB_EVENT_TYPE_COUNT];

/* A place in the log: that of an event, or of a reader that has read up to it. */
struct job_event_cursor {
	uint64_t log; /* 0 for a new reader, which starts at the end */
	uint64_t position;
	/* Only a reader's: the time of the event at `position`, or 0. A scheduler that returns to a
	 * snapshot of its disk uses positions again, for events with other times. */
	uint64_t time_us;
};

/* It describes the job as it was then, so it outlives the job's record. */
struct job_event {
	struct job_event_cursor cursor; /* zero in the log itself */
	enum job_event_type type;
	uint64_t time_us;
	struct id job;
	uint32_t number;
	enum job_state state;
	enum end_cause end_cause;
	int32_t exit_code; /* -1 if there is none */
	uint32_t attempt;
	uint32_t uid;
	uint64_t submitted_us, started_us;
	uint64_t real_end_us; /* 0 unless the job ended well before `time_us` */
	uint32_t array_total, array_succeeded, array_failed;
	bool wants_mail;
	bool is_redacted; /* the reader may not see mail_user */
	char name[NAME_MAX_LEN + 1];
	char command[JOB_EVENT_COMMAND_MAX + 1]; /* its start, for a job without a name */
	char owner[NAME_MAX_LEN + 1];
	char account[NAME_MAX_LEN + 1];
	char worker[NAME_MAX_LEN + 1];
	char kind[JOB_KIND_MAX + 1];
	char calendar[NAME_MAX_LEN + 1];
	char reason[JOB_REASON_MAX];
	char mail_user[MAIL_USER_MAX + 1];
};

/* The response to a job_event_cursor. */
struct job_events_page {
	struct job_event_cursor next; /* `log` is 0 until the log has begun; ask again */
	bool has_more;
	struct bytes events; /* one after the other; in a response, at most JOB_EVENTS_PAGE_MAX */
};

MUST_USE enum err job_event_cursor_encode(const struct job_event_cursor *cursor,
					  struct buffer *out);
MUST_USE enum err job_event_cursor_decode(struct bytes body, struct job_event_cursor *out);
MUST_USE enum err job_event_encode(const struct job_event *event, struct buffer *out);
MUST_USE enum err job_event_decode(struct bytes body, struct job_event *out);
/* Decode the first of several events, and remove it from `events`. */
MUST_USE enum err job_event_take(struct bytes *events, struct job_event *out);
MUST_USE enum err job_events_page_encode(const struct job_events_page *page, struct buffer *out);
MUST_USE enum err job_events_page_decode(struct bytes body, struct job_events_page *out);
