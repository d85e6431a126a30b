/* Director API for calendar entries. Build a record's `settings` with string_array_encode. */
#pragma once

#include "sched/shared/calendar/calendar.h"

/* --- RPC_CALENDAR_PUT: [name, record]; the director sets uid, updated_us and paused --- */

struct calendar_put_request {
	char name[NAME_MAX_LEN + 1];
	struct calendar_record record;
};

MUST_USE enum err calendar_put_request_encode(const struct calendar_put_request *request,
					      struct buffer *out);
/* `out` borrows from `body`. */
MUST_USE enum err calendar_put_request_decode(struct bytes body, struct calendar_put_request *out);

/* --- RPC_CALENDAR, RPC_CALENDAR_REMOVE, RPC_CALENDAR_PAUSE: [name, paused] --- */

struct calendar_request {
	char name[NAME_MAX_LEN + 1];
	bool paused;
};

MUST_USE enum err calendar_request_encode(const struct calendar_request *request,
					  struct buffer *out);
MUST_USE enum err calendar_request_decode(struct bytes body, struct calendar_request *out);
