/* Serf's member events, derived from the difference between the members and what a handler has been
 * told. As in Serf, a member is identified by its name. */
#pragma once

#include <stdio.h>

#include "cli/watcher/member_list.h"
#include "core/proto/user_event.h"

/* In the order of delivery. */
enum serf_event {
	SERF_NONE,
	SERF_FAILED,
	SERF_LEAVE,
	SERF_REAP,
	SERF_JOIN,
	SERF_UPDATE,
	SERF_EVENT_COUNT,
};
extern const char *const serf_event_names[SERF_EVENT_COUNT];

/* `told` starts empty, and only serf_events_record() changes it. */

/* Returns whether the event applies to any member. Writes a line for each, unless `out` is NULL. */
bool serf_events_write(const struct member_list *told, const struct member_list *now,
		       enum serf_event event, FILE *out);
/* Record a run for the event. If it failed, it may still have had an effect. The event then stays
 * due for each of its members until another one replaces it. */
void serf_events_record(struct member_list *told, const struct member_list *now,
			enum serf_event event, bool succeeded);
/* Replace the SERF_ variables of this process. `self` may be NULL. */
void serf_events_set_environment(const struct watched_member *self, const char *event);
/* Set the variables for a user event or query, and write its input. */
void serf_events_prepare_user(const struct watched_member *self, const struct user_event *event,
			      FILE *out);
