/* Who should sit: the next change of the set towards the wished one. It decides only; the leader makes the change, at
 * its own pace (seats.c).
 *
 * Machines of their own come first, then schedulers before witnesses, then zones of their own. A vote is taken from who
 * left or lost its log at once; from who is only dead not before somebody else can take it. */
#ifndef SCHED_STORE_EMBEDDED_MEMBERSHIP_PLAN_H
#define SCHED_STORE_EMBEDDED_MEMBERSHIP_PLAN_H

#include <stdbool.h>
#include <stdint.h>

#include "sched/store/raft/voters.h"

/* What the leader knows of one node that could sit, or sits. */
struct membership_candidate {
	struct id node;
	struct id voter; /* what it says itself; none: not asked yet */
	uint8_t machine[16];
	const char *zone; /* "": not known; borrowed */
	bool scheduler;
	bool self;
	bool alive;
	bool responsive;  /* it follows, and answers */
	bool caught_up;   /* follows closely */
	bool expired;     /* dead for longer than replace_after */
	bool left;        /* for good: its seat goes at once */
	bool must_demote; /* it stops: its vote goes at once, its seat stays */
	bool stopping;    /* soon: it is given no vote now, but keeps the one it has */
	bool cloned;      /* its log was copied or put back: its voter id counts no more */
};

struct membership_policy {
	uint32_t target_voters; /* how many there should be */
	bool spread;            /* never two on one machine; else only when enough machines exist */
	bool wait_for_third;    /* one does not become two while a third is on its way */
	bool learners_only;     /* who votes stays as it is: only who learns may change */
};

struct membership_plan {
	struct voters next;
	bool changes_voters; /* who votes changes; else only who learns */
	/* No pace is kept: the set only grows, or a vote goes that can not be kept. */
	bool urgent;
	const char *reason;
};

/* False: the set is as it should be, or nothing can be done now. `now` is not joint. */
bool membership_plan_next(const struct voters *current,
			  const struct membership_candidate *candidates, uint32_t count,
			  struct membership_policy policy, struct membership_plan *out);
/* A worker that is worth drafting as witness now, or is drafted: index into sitters, or VOTERS_NONE. */
uint32_t membership_plan_pick_witness(const struct voters *current,
				      const struct membership_candidate *candidates, uint32_t count,
				      struct membership_policy policy);

#endif
