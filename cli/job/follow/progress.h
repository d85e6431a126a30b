/* Progress messages of `witan run`: why the job is waiting, where it started and how long it took.
 * A job that ends within a second produces none. */
#pragma once

#include "sched/shared/api/jobs.h"

#define PROGRESS_DELAY_MS       1000  /* shorter waits and jobs are not reported */
#define PROGRESS_BRIEF_DELAY_MS 10000 /* the same in brief mode */
#define PROGRESS_TEXT_MAX       (JOB_REASON_MAX + 64u)

/* What has been reported so far. Start with everything but `brief` zeroed. */
struct job_progress {
	bool brief; /* report only wait reasons; for non-interactive use */
	int64_t started_ms;
	uint32_t attempt; /* the last one that started */
	/* 1-based first step of the last block reported. A parallel block is reported only once. */
	uint32_t parallel_block;
	char reported_reason[JOB_REASON_MAX];
	char current_reason[JOB_REASON_MAX];
	int64_t reason_since_ms; /* when current_reason last changed */
};

/* Write the next message to `out`. Returns false if there is nothing new. */
bool progress_next_message(struct job_progress *progress, const struct job_status *status,
			   int64_t now_ms, char out[PROGRESS_TEXT_MAX]);
