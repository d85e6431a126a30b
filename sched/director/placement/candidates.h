/* The first waiting flows, in the order in which they get reservations: by priority, then by fair
 * share, then by how long they have waited since their submitter's last turn.
 *
 * Unlike the fair queue's rotation, this order does not change when a job is backfilled. */
#pragma once

#include "sched/director/model/fair_queue.h"

#define PLAN_DEPTH 128u

struct candidate {
	struct job_flow *flow;
	const struct queue_node *job;
	double rank; /* the owner's, raised for each earlier candidate of the submitter */
	double sort_rank;
	uint64_t since_us;
};

/* Returns their number. Of a submitter's flows that are at a limit, only a few large ones count. */
uint32_t candidates_list(const struct fair_queue *queue, uint32_t per_submitter, uint32_t per_flow,
			 struct candidate out[PLAN_DEPTH]);
