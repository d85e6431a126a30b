/* Follows the members of the local node, across restarts of its agent.
 *
 * Every change is read as a whole listing, so no event can be missed. An agent that has just
 * started knows only part of the cluster. Until it has run for `settle_ms`, the feed keeps the
 * members and the director that it has not heard of yet. If the feed has none to keep, it waits
 * until the agent has joined.
 *
 * Two changes are reported late: the leave of a member that may be restarting, after `grace_ms`,
 * and failures that closely follow another, in one batch. */
#pragma once

#include "cli/client/local.h"
#include "cli/watcher/member_list.h"
#include "core/proto/membership_status.h"

/* The caller sets the first group of fields and leaves the rest zero. */
struct member_feed {
	struct client *client;
	const struct config *config;
	const struct member_filter *filter;
	int64_t settle_ms, grace_ms;
	bool excludes_suspects; /* otherwise they count as alive, unless the filter names them */

	struct member_snapshot snapshot; /* the caller frees its members */
	bool has_snapshot;
	struct membership_status status; /* from just before the last listing */
	int64_t next_listing_ms;         /* the earliest time for another */
	int64_t refresh_ms;              /* when to list again even without a change */
	int64_t next_failures_ms;        /* when the next batch of failures is due */
	bool was_connected, outage_reported;
};

/* Wait for a change or until the deadline, and update the snapshot. Waits out the absence of the
 * agent. Returns EXIT_OK, EXIT_INTERRUPTED if the watcher is to stop, or prints an error and
 * returns its exit code. */
int member_feed_next(struct member_feed *feed, int64_t deadline_ms);
