/* Where a job stands, for a person who waits for it: why it waits, where it was started, how long it took. Of one that is over
 * within a second nothing is said. */
#ifndef CLI_JOB_PROGRESS_H
#define CLI_JOB_PROGRESS_H

#include <stdbool.h>

#include "sched/job/codec.h"

#define STAGE_QUIET_MS 1000  /* what is over sooner is no news */
#define STAGE_BRIEF_MS 10000 /* the same where no person waits */
#define STAGE_TEXT_MAX (JOB_WHY_MAX + 64u)

/* What was said; all zero at first. */
struct stage {
	bool brief; /* only why it waits */
	int64_t began_ms;
	uint32_t number; /* of the attempt */
	uint32_t
		block; /* steps that run beside each other are told of once: the first of them, from 1 */
	char why[JOB_WHY_MAX];
	char next[JOB_WHY_MAX]; /* it waits for this now, */
	int64_t next_ms;        /* since then */
};

/* The next sentence, into `out`; false: there is nothing new. */
bool stage_next(struct stage *s, const struct job_news *n, int64_t now_ms,
		char out[STAGE_TEXT_MAX]);

#endif
