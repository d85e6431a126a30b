/* Director API for calendar entries. Build a record's `settings` with string_array_encode. */
#ifndef SCHED_API_CALENDAR_H
#define SCHED_API_CALENDAR_H

#include "sched/calendar/calendar.h"
#include "sched/job/spec.h"

/* --- RPC_CALENDAR_PUT: [name, record]; the director sets uid, updated_us and paused --- */

MUST_USE enum err calendar_put_request_encode(const char *name,
					      const struct calendar_record *record,
					      struct buffer *out);
/* `out` borrows from `body`. */
MUST_USE enum err calendar_put_request_decode(struct bytes body, char name[NAME_MAX_LEN + 1],
					      struct calendar_record *out);

/* --- RPC_CALENDAR, RPC_CALENDAR_REMOVE, RPC_CALENDAR_PAUSE: [name, paused] --- */

MUST_USE enum err calendar_request_encode(const char *name, bool paused, struct buffer *out);
MUST_USE enum err calendar_request_decode(struct bytes body, char name[NAME_MAX_LEN + 1],
					  bool *paused);

#endif
