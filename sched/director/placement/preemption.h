/* Chooses the preemptible jobs to stop.
 *
 * In the order of the plan, each job that could start without them claims its room: first where
 * nothing more has to stop, then where the least work is lost. The oldest preemptible jobs that fit
 * beside the claims continue. A worker with a claim starts no preemptible job.
 *
 * Stopping a job frees its owner's limit too, which can give the room to a job that cannot start yet.
 * The victim would start and be stopped again without end, so a claim that has stopped a job lasts
 * until another starts there, or for a minute. */
#pragma once

#include "sched/director/placement/timeline.h"

#define VICTIMS_MAX 256u /* per pass */

/* The entries have `is_victim` set, which the caller clears. */
struct victims {
	struct job_entry *jobs[VICTIMS_MAX];
	uint32_t count;
};

/* Call first. Jobs that are pinned to a worker make their claims. */
void preemption_begin(struct timeline *timeline, struct victims *victims);
/* Claim room for up to `count` jobs among the timeline's choices. Returns true if there was any. */
bool preemption_claim(struct timeline *timeline, const struct job_flow *flow, uint32_t count,
		      struct victims *victims);
/* Call in every pass. Returns when the first such claim ends, or TIME_UNKNOWN. */
uint64_t preemption_keep_claims(const struct timeline *timeline);
