/* Recent cluster events as this node saw them, for `witan events`: membership changes, changes of
 * the director and its role state, and user events. Only the latest EVENT_HISTORY_MAX entries are
 * kept, in memory. The log is the complete record.
 *
 * Invariants:
 *  1. A member is recorded as `joined` only if it was not live, and as `updated`, `left` or
 *     `failed` only if it was.
 *  2. Entries are numbered from 1 without gaps. Numbers are not reused until the node restarts. */
#pragma once

#include <stdint.h>

#include "core/base/id_map.h"
#include "core/machine/event.h"
#include "core/proto/listing.h"

/* Enough for the name and payload of a user event. A longer list of labels ends in "...". */
#define EVENT_HISTORY_DETAIL_MAX (NAME_MAX_LEN + USER_EVENT_SIZE_MAX + 2u)

struct event_history_entry {
	uint64_t now_us, wall_us;
	const char *kind; /* a string literal */
	struct id id;     /* none if the entry is not about a node */
	struct addr addr;
	char name[NAME_MAX_LEN + 1];
	uint8_t roles;
	char *detail; /* owned; NULL if empty */
};

struct event_history {
	struct event_history_entry *entries; /* grows to EVENT_HISTORY_MAX, then wraps */
	uint32_t capacity;
	uint64_t last_number;       /* also the number of entries ever added */
	struct id_map live_members; /* to a hash of the zone and labels */
};

void event_history_init(struct event_history *history);
void event_history_fini(struct event_history *history);
/* Record a NOTIFY_MEMBER from the view `all`. */
void event_history_member_changed(struct event_history *history, const struct event *event);
/* Record a change of a node's zone or labels. */
void event_history_add_update(struct event_history *history, const struct event *event,
			      const struct node_info *info);
/* Add an entry with the timestamps of `event`. `kind` must be a literal; `info` may be NULL. */
void event_history_add(struct event_history *history, const struct event *event, const char *kind,
		       const struct node_info *info, const char *format, ...)
	__attribute__((format(printf, 5, 6)));
/* Add a row of history_view for each entry numbered above `after`, oldest first. HISTORY_ID is the
 * id and boot of `self`, to which the numbers belong. */
void event_history_list(const struct event_history *history, const struct node_info *self,
			uint64_t after, struct listing_builder *listing);
