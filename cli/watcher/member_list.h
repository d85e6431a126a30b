/* A watcher's copy of the members, which outlives the listing that it came from. */
#pragma once

#include "core/base/id.h"
#include "core/machine/notification.h"
#include "sched/shared/api/member_filter.h"

/* In a list, the strings are owned. */
struct watched_member {
	struct id id;
	const char *name, *address, *zone;
	const char *roles, *labels; /* comma-separated */
	enum member_state state;
	uint64_t state_age_s;
	int64_t due_ms;   /* until then its departure is not reported, or 0 */
	bool may_restart; /* it left because its agent got a signal */
	bool matches;     /* the filter selects it */
	bool matches_if_left;
	uint8_t pending_event; /* for serf_events.c */
};

struct member_list {
	struct watched_member *items;
	uint32_t count, capacity;
};

/* The members that a handler is told about. */
struct member_snapshot {
	struct member_list members; /* by id, including those that do not match */
	struct id self, director;
};

struct member_ip {
	char s[sizeof(struct addr_text)];
};

bool watched_member_is_live(const struct watched_member *member);
/* The address without its port and brackets. */
struct member_ip watched_member_ip(const struct watched_member *member);

void member_list_fini(struct member_list *list);
/* Append a copy of `member`. The result is valid until the list changes. */
struct watched_member *member_list_add(struct member_list *list,
				       const struct watched_member *member);
/* Fill an empty list from a listing of RPC_MEMBERS, and sort it by id. A suspect counts as alive,
 * unless `shows_suspects`. `matches` ignores the state. */
void member_list_read(struct member_list *list, const struct table *listing,
		      const struct member_filter *filter, bool shows_suspects);
/* These need lists that are sorted by id. */
const struct watched_member *member_list_find(const struct member_list *list, struct id id);
/* Add the members of `previous` that `list` lacks, if their `due_ms` is at least `min_due_ms`.
 * Those whose grace period has ended are added as left. */
void member_list_keep_missing(struct member_list *list, const struct member_list *previous,
			      int64_t min_due_ms);
