/* The arithmetic of fair share. An owner's use is the integral over time of the owner's dominant
 * share: the largest fraction held of any of the cluster's resources (Ghodsi et al., Dominant
 * Resource Fairness). It is measured in seconds of the whole cluster, and decays exponentially.
 *
 * The decay is forward (Cormode et al.): instead of old use shrinking, new use counts for more, by
 * `scale`. Idle owners thus need no update. The rank includes a short advance on the running jobs. Otherwise it would not change within a
 * turn, and one owner would take all the room that is free at once. */
#pragma once

#include "sched/director/model/resource_total.h"

/* All zero while fair share is off. */
struct fair_share {
	double half_life_s;
	uint64_t now_us;
	double scale; /* doubles with each half-life */
	double clock; /* the integral of `scale` over seconds */
	struct resource_total capacity;
};

/* `use` is multiplied by the scale. */
struct share_account {
	double use;
	double rate; /* the dominant share since `clock` */
	double clock;
	double planned_use_s; /* see plan_request.repeats_plan */
	bool is_dirty;        /* `use` has grown since it was stored */
};

static inline bool fair_share_is_on(const struct fair_share *share)
{
	return share->half_life_s > 0;
}

/* The factor by which use is older after `elapsed_us`, at least 1. */
double fair_share_decay(const struct fair_share *share, uint64_t elapsed_us);
void fair_share_advance(struct fair_share *share, uint64_t now_us);
/* Account for the time since the last call, and continue with `running`. */
void fair_share_charge(const struct fair_share *share, struct share_account *account,
		       const struct resource_total *running);
/* The use, with the advance on `running`, divided by the weight. The lowest goes first. */
double fair_share_rank(const struct fair_share *share, double use_s,
		       const struct resource_total *running, uint64_t weight);
/* The decayed use at present. */
double fair_share_use_s(const struct fair_share *share, const struct share_account *account);
