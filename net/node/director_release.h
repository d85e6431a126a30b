/* Keeps a running node from working for a director that is older than RELEASE_OLDEST_PEER, or from
 * keeping a replica of a state that stays below RELEASE_OLDEST_LEVEL.
 *
 * The check before a start (cli/setup/upgrade_check.h) misses a cluster that was down or unknown then.
 * This one exits with EXIT_CONFIG as soon as such a cluster has a director. */
#pragma once

#include "core/machine/event.h"

struct node;

struct director_release {
	bool has_had_director;      /* a supported one, since this start */
	bool has_supported_level;   /* the level never falls again */
	struct epoch applied_epoch; /* of the last batch */
	uint64_t low_since_us;      /* since when the replica is current but too old, or 0 */
};

/* Call when the leader of this node's store changes, or gossip describes it. */
void director_release_check_leader(struct node *n);
/* Whether the worker may have this FRAME_ANNOUNCE or FRAME_ATTACH_RESPONSE. A node that has had a
 * supported director only drops the frame, so that one stray scheduler cannot stop every worker. */
bool director_release_allows_frame(struct node *n, const struct event *event);
/* Call for every NOTIFY_APPLIED. */
void director_release_note_batch(struct node *n, const struct notification *notification);
/* A replica of such a state would count towards the failure tolerance, but could never direct. It
 * needs no deadline, because gossip causes a turn in every probe interval. */
void director_release_turn(struct node *n);
