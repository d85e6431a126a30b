/* Membership planning: pure functions that compute the next Raft configuration. membership.c
 * decides when to apply it.
 *
 * The voters should include two schedulers. After that the planner prefers distinct machines, then
 * schedulers over witnesses, then distinct zones. A node that left or was cloned loses its vote at
 * once. One that is dead or lost its WAL keeps the vote until there is a replacement. A witness
 * replaces a scheduler only once that has expired. */
#pragma once

#include <stdint.h>

#include "sched/store/raft/voters.h"

/* What the leader knows about a member or potential member. */
struct membership_candidate {
	struct id node;
	struct id voter; /* as the node reports it; none if unknown */
	uint8_t machine[16];
	const char *zone; /* borrowed; "" if unknown */
	bool scheduler;
	bool self;
	bool alive;
	bool responsive;  /* answers AppendEntries, and its disk is not stalled */
	bool caught_up;   /* close enough to the leader's log to be promoted */
	bool absent;      /* a member that has been unresponsive for longer than a restart takes */
	bool expired;     /* dead for longer than replace_after_ms */
	bool left;        /* left permanently: remove it at once */
	bool barred;      /* `left` is set because it may not be a witness */
	bool must_demote; /* stops while needed for quorum: make it a learner at once */
	bool yields_vote; /* the same, but only if a learner takes its vote */
	bool stopping;    /* keeps its vote, but is not promoted */
	bool cloned;      /* its WAL was cloned or restored: remove it at once */
	bool declines; /* as a scheduler it yields its vote, and as a worker it loses it at once */
};

struct membership_policy {
	uint32_t target_voters;
	bool spread;         /* never put two voters on one machine, even if machines are scarce */
	bool wait_for_third; /* do not grow from one voter to two while a third is expected */
	bool learners_only;  /* leave the voters unchanged */
};

struct membership_plan {
	struct voters next;
	bool changes_voters; /* otherwise only learners change */
	/* Exempt from the rate limit: the set only grows, or drops a vote that is of no use. */
	bool urgent;
	const char *reason;
};

bool membership_same_machine(const struct membership_candidate *a,
			     const struct membership_candidate *b);
/* False if either zone is unknown. */
bool membership_same_zone(const struct membership_candidate *a,
			  const struct membership_candidate *b);

/* Plan the next change. Returns false if none is needed or possible now. `current` must not be
 * joint. */
bool membership_plan_next(const struct voters *current,
			  const struct membership_candidate *candidates, uint32_t count,
			  struct membership_policy policy, struct membership_plan *out);
/* The worker that should become a witness, as an index into `candidates`, or VOTERS_NONE. */
uint32_t membership_plan_pick_witness(const struct voters *current,
				      const struct membership_candidate *candidates, uint32_t count,
				      struct membership_policy policy);
