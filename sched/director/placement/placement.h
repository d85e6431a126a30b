/* Which worker runs a job, and why none does. The same code decides and explains.
 *
 * First `place_bar` says of each worker what keeps it from the job; then the group's policy chooses among those whom nothing
 * keeps: the highest priority first, and inside one priority by policy, in turn where that finds no difference.
 *
 * Credit flow: nobody is given more than the slots it offered. */
#ifndef SCHED_DIRECTOR_PLACEMENT_PLACEMENT_H
#define SCHED_DIRECTOR_PLACEMENT_PLACEMENT_H

#include "core/base/bytes.h"
#include "sched/director/model/fair_queue.h"
#include "sched/director/model/worker_group.h"
#include "sched/director/model/worker_table.h"

#define PLACE_WHY_MAX 160u

/* What a worker has for one job more. */
enum room {
	ROOM_NONE,
	ROOM_BEHIND, /* behind another that is soon over (sched/director/control/preassign.c) */
	ROOM_SLOT,
};

/* What a job, or one step of it, asks of its worker. */
struct want {
	struct group *group; /* never NULL: r->group[0] is that of all */
	struct bytes on;     /* packed array of text, sched/director/model/constraint.h */
	uint32_t
		needs; /* a set of what it must be able to hold a job to, sched/proto/exec_options.h */
	struct bytes key; /* jobs of one key go to the same worker; empty: none */
	bool behind;      /* it may stand behind another */
};

enum bar {
	BAR_NONE,
	BAR_GROUP, /* it is not in the group */
	BAR_ON,    /* it has not what is asked for */
	BAR_TERMS, /* it can not hold a job to its limits */
	BAR_HAND,  /* it takes nothing new now, whatever it is: hand_bar says why */
};

/* What the jobs of a class ask for, but for their key. */
struct want class_want(const struct class *c);

enum room place_room(const struct crew *r, const struct hand *h);
/* May this worker take this job now, and if not, what keeps it? */
enum bar place_bar(const struct crew *r, const struct hand *h, const struct want *w);
/* That in words. Into `out`, returned; "" when nothing keeps it. */
const char *place_bar_text(const struct crew *r, const struct hand *h, const struct want *w,
			   char out[PLACE_WHY_MAX]);
/* Who takes it now; NULL: nobody can. */
struct hand *place_pick(const struct crew *r, const struct want *w);
/* It was chosen: the next one's turn. */
void place_took(struct group *g, const struct hand *h);
/* Why it waits, in words. Into `out`, returned. */
const char *place_why(const struct crew *r, const struct want *w, char out[PLACE_WHY_MAX]);

/* Before jobs are given out: wakes what can go on, since a worker or a group has room again. Answers how many
 * workers are free. */
uint32_t place_look(const struct crew *r, struct turns *t);

#endif
