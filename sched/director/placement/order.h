/* The order in which a pass visits the waiting jobs of one priority: a heap of owners, each with a
 * heap of its flows. A start changes its owner's place, so this cannot be sorted in advance. */
#pragma once

#include "sched/director/placement/snapshot.h"

/* A flow during a pass. */
struct waiting {
	const struct plan_flow *flow;
	struct job_cursor next;
	int64_t planned_ms; /* the start of its last reserved job, or 0 */
	bool cannot_start;  /* as far as is known */
};

/* A submitter during a pass. */
struct contender {
	double rank; /* 0 without fair share */
	uint64_t last_start_us;
	bool has_started; /* so that the kept places of its later jobs have lapsed */
	struct waiting **flows;
	uint32_t flow_count;
	uint64_t waits_since_us; /* of its first flow; set by the order */
};

/* Of each owner's flows. The owners go by fair-share rank, then by sched/director/model/turn.h. */
enum order_kind {
	ORDER_BY_PLACE, /* the oldest first */
	ORDER_BY_SIZE,  /* by duration times tasks */
};

/* The caller sets the fields, and the contenders' flows. */
struct order {
	enum order_kind kind;
	struct contender **contenders;
	uint32_t count;
};

/* Since when the flow's next job has waited for its turn. */
uint64_t contender_waits_since_us(const struct contender *contender, const struct waiting *waiting);

void order_begin(struct order *order);
/* NULL if none is left. */
struct waiting *order_first(const struct order *order);
/* Call after a change to the first flow or its contender. A flow without jobs leaves the order. */
void order_update_first(struct order *order);
void order_drop_first(struct order *order);
/* With all its flows. */
void order_drop_first_contender(struct order *order);
