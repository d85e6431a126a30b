/* Decides when a problem has appeared or cleared, from successive lists. It does no I/O.
 *
 *     (listed) -> NEW -listed for the settle time-> APPEARED -run-> REPORTED
 *                  |                                                   | absent for the settle time
 *             (forgotten) <-------------------run------------------ CLEARED
 *
 * So the events of one problem alternate, and none is dropped while the command fails. An absence
 * counts only while the list could have the entry: a failover or an outage clears nothing. */
#pragma once

#include "cli/watcher/handler.h"
#include "sched/shared/api/problem.h"

/* Beyond this, a new entry waits for room. */
#define TRACKED_PROBLEMS_MAX     10000u
#define TRACKED_PROBLEM_SIZE_MAX 1024u /* encoded */

/* Stored in the state file. */
enum tracked_state {
	TRACKED_NEW,
	TRACKED_APPEARED, /* this and TRACKED_CLEARED wait for a run */
	TRACKED_REPORTED,
	TRACKED_CLEARED,
	TRACKED_STATE_COUNT,
};

struct tracked_problem {
	struct problem problem; /* as it was last listed */
	enum tracked_state state;
	uint64_t event_us; /* wall clock, of the last event; a repeated run has the same */

	uint64_t absent_us; /* wall clock: when it was last found missing */
	/* These are not saved. */
	bool is_absent;
	int64_t since_ms; /* monotonic: when it was first listed, or when `is_absent` became true */
	struct handler_retry retry;
};

struct problem_tracker {
	int64_t settle_ms;
	struct tracked_problem *items; /* oldest first */
	uint32_t count, capacity;
};

void problem_tracker_fini(struct problem_tracker *tracker);
/* Take the present, finished list. Returns whether there is a new event. */
bool problem_tracker_update(struct problem_tracker *tracker, const struct problem_list *list,
			    int64_t now_ms, uint64_t wall_us);
/* The entry whose run is due first, or NULL. It is valid until the tracker changes. */
struct tracked_problem *problem_tracker_next_event(const struct problem_tracker *tracker);
/* Its run has succeeded, or has been given up. */
void problem_tracker_complete(struct problem_tracker *tracker, struct tracked_problem *item);

MUST_USE enum err problem_tracker_encode(const struct problem_tracker *tracker, struct buffer *out);
/* Load an empty tracker. On error it may hold some entries. */
MUST_USE enum err problem_tracker_decode(struct bytes encoded, struct problem_tracker *tracker);
