/* What happened in this node's view of the cluster: who came, went, failed or was started again, who directs, what state the
 * directorship is in. The newest EVENT_HISTORY_MAX entries, in memory: an operator's first look; the log has it all, and for
 * longer.
 *
 *   1. A member is `joined` only while it was not here, and `left` or `failed` only while it was.
 *   2. Entries are numbered from 1 without a gap; a number never comes twice in one life of the node. */
#ifndef NET_NODE_EVENT_HISTORY_H
#define NET_NODE_EVENT_HISTORY_H

#include <stdint.h>

#include "core/base/id_map.h"
#include "core/machine/event.h"
#include "core/proto/listing.h"

#define EVENT_HISTORY_DETAIL_MAX 96u

struct event_history_entry {
	uint64_t now_us, wall_us;
	const char *kind; /* a literal */
	struct id id;     /* none: nobody in particular */
	struct addr addr;
	char name[NAME_MAX_LEN + 1];
	char detail[EVENT_HISTORY_DETAIL_MAX];
};

struct event_history {
	struct event_history_entry *entries; /* a ring once `room` is EVENT_HISTORY_MAX */
	uint32_t capacity;
	uint64_t last_number; /* ever written: the last one's number */
	struct id_map live_members;
};

void event_history_init(struct event_history *history);
void event_history_fini(struct event_history *history);
/* A NOTIFY_MEMBER of the view `all`. */
void event_history_member_changed(struct event_history *history, const struct event *event);
/* Anything else, at the time of `e`; `who` may be NULL. */
void event_history_add(struct event_history *history, const struct event *event, const char *kind,
		       const struct node_info *info, const char *format, ...)
	__attribute__((format(printf, 5, 6)));
/* Entries above the number `after`, oldest first. The sheet is initialised here and the caller's to end. */
void event_history_listing(const struct event_history *history, uint64_t after,
			   struct listing_builder *listing);

#endif
