/* Explanations of why a job is not making progress.
 *
 * Each function writes its text into the caller's buffer, which most of them return. */
#pragma once

#include <stdint.h>

#include "sched/director/control/module.h"
#include "sched/director/control/reply.h"
#include "sched/director/model/job_index.h"
#include "sched/director/placement/forecast.h"
#include "sched/director/placement/placement.h"
#include "sched/shared/job/job.h"
#include "sched/shared/proto/wait_cause.h"

struct director;

extern const struct director_module wait_reason_module;

/* Call when the job index is rebuilt, which renumbers the flows. */
void wait_reason_invalidate(struct director *d);

/* Why a queued job has not been assigned. */
enum wait_cause wait_reason_find(const struct director *d, const struct job_entry *entry,
				 char out[REASON_TEXT_MAX]);
/* The same, if only the text is needed. */
const char *wait_reason_queued(const struct director *d, const struct job_entry *entry,
			       char out[REASON_TEXT_MAX]);

/* Which prerequisite a pending job waits for. Empty if it has none. */
const char *wait_reason_pending(const struct director *d, const struct job *job,
				char out[REASON_TEXT_MAX]);

/* Why a job's state is unknown: its worker is unreachable, or the job is stale. Returns NULL if
 * neither applies. */
const char *wait_reason_unreachable(const struct director *d, const struct job_entry *entry,
				    char reason[REASON_TEXT_MAX]);

/* Sets when a queued job should start by the wall clock, rounded up to a second, or 0 if the result
 * has no time. */
enum forecast_result wait_reason_forecast(const struct director *d, const struct job_entry *entry,
					  uint64_t *start_us);
