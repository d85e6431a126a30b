/* Where a job stands, for a person who waits for it: why it waits, where it was started, how long it took. Of one that is over
 * within a second nothing is said. */
#ifndef CLI_JOB_PROGRESS_H
#define CLI_JOB_PROGRESS_H

#include <stdbool.h>

#include "sched/job/codec.h"

#define PROGRESS_DELAY_MS       1000  /* what is over sooner is no news */
#define PROGRESS_BRIEF_DELAY_MS 10000 /* the same where no person waits */
#define PROGRESS_TEXT_MAX       (JOB_REASON_MAX + 64u)

/* What was said; all zero at first. */
struct job_progress {
	bool brief; /* only why it waits */
	int64_t started_ms;
	uint32_t attempt; /* of the attempt */
	uint32_t
		parallel_block; /* steps that run beside each other are told of once: the first of them, from 1 */
	char reported_reason[JOB_REASON_MAX];
	char current_reason[JOB_REASON_MAX]; /* it waits for this now, */
	int64_t reason_since_ms;             /* since then */
};

/* The next sentence, into `out`; false: there is nothing new. */
bool progress_next_message(struct job_progress *progress, const struct job_status *status,
			   int64_t now_ms, char out[PROGRESS_TEXT_MAX]);

#endif
