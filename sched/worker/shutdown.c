/* How a worker's agent ends: it is started again, and its jobs do not notice; or its jobs end first. */
#include <stdio.h>

#include "core/base/must.h"
#include "sched/worker/internal.h"

void worker_restarts(struct worker *w, uint64_t now_us, struct outbox *o)
{
	w->now_us = now_us;
	w->restarts = true;
	w->restarts_us = now_us;
	w->granted = false;
	if (w->bond.obeys)
		w->bond.ask_us = now_us;
	worker_turn(w, o);
}

/* What was ordered before that answer and has not begun is known to us alone until it is written. */
bool worker_is_granted(const struct worker *w)
{
	for (uint32_t i = 0; i < w->spool.count; i++)
		if (w->spool.at[i]->unstarted && w->spool.at[i]->token != 0)
			return false;
	return w->granted;
}

void worker_leaves(struct worker *w)
{
	w->leaves = true;
}

void worker_end(struct worker *w, uint64_t now_us, struct outbox *o)
{
	w->now_us = now_us;
	w->ends = true;
	for (uint32_t i = 0; i < w->spool.count; i++) {
		struct spooled *one = w->spool.at[i];

		if (!run_holds_slot(one) || one->unstarted || one->end_asked)
			continue;
		one->end_asked = true;
		snprintf(one->end_why, sizeof(one->end_why), "%s", KEEPER_WHY_STOPPED);
	}
	run_turn(w, o);
}

bool worker_rests(const struct worker *w)
{
	for (uint32_t i = 0; i < w->spool.count; i++)
		if (run_is_held(w->spool.at[i]) || w->spool.at[i]->state == SPOOLED_REFUSED)
			return false;
	return w->bond.obeys;
}
