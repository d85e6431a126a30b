/* Progress messages of `witan run`. */
#include "cli/job/follow/progress.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static const char *format_duration(int64_t seconds, char out[32])
{
	if (seconds >= 3600)
		snprintf(out, 32, "%" PRId64 " h %" PRId64 " min", seconds / 3600,
			 seconds / 60 % 60);
	else if (seconds >= 60)
		snprintf(out, 32, "%" PRId64 " min %" PRId64 " s", seconds / 60, seconds % 60);
	else
		snprintf(out, 32, "%" PRId64 " s", seconds);
	return out;
}

/* Debounce the wait reason, so that short-lived ones are not reported. */
static bool is_reason_stable(struct job_progress *progress, const char *reason, int64_t now_ms)
{
	if (strcmp(reason, progress->current_reason) != 0) {
		snprintf(progress->current_reason, sizeof(progress->current_reason), "%s", reason);
		progress->reason_since_ms = now_ms;
	}
	return now_ms - progress->reason_since_ms >=
	       (progress->brief ? PROGRESS_BRIEF_DELAY_MS : PROGRESS_DELAY_MS);
}

bool progress_next_message(struct job_progress *progress, const struct job_status *status,
			   int64_t now_ms, char out[PROGRESS_TEXT_MAX])
{
	char elapsed[32];

	bool waiting =
		status->state == JOB_PENDING || (status->state == JOB_QUEUED && !status->held);
	bool stable = is_reason_stable(progress, waiting ? status->reason : "", now_ms);

	if (!progress->started_ms)
		progress->started_ms = now_ms;
	if (now_ms - progress->started_ms < PROGRESS_DELAY_MS || (progress->brief && !waiting))
		return false;
	if (job_state_is_ended(status->state)) {
		format_duration((now_ms - progress->started_ms) / 1000, elapsed);
		if (status->state == JOB_EXECUTED || status->state == JOB_DONE)
			snprintf(out, PROGRESS_TEXT_MAX, "done in %s", elapsed);
		else
			snprintf(out, PROGRESS_TEXT_MAX, "%s after %s",
				 job_state_name(status->state), elapsed);
		return true;
	}
	if (waiting && stable && strcmp(status->reason, progress->reported_reason) != 0) {
		memcpy(progress->reported_reason, status->reason,
		       sizeof(progress->reported_reason));
		snprintf(out, PROGRESS_TEXT_MAX, "%s%s",
			 status->state == JOB_PENDING ? "pending: "
			 : status->is_array           ? "array: "
						      : "waiting: ",
			 status->reason);
		return true;
	}
	if (job_state_is_assigned(status->state) && status->attempt != progress->attempt &&
	    status->worker_name[0]) {
		bool reported = status->parallel_steps.len > 0 &&
				progress->parallel_block == status->step + 1;

		progress->attempt = status->attempt;
		progress->parallel_block = status->step + 1;
		progress->reported_reason[0] = '\0';
		if (reported)
			return false;
		snprintf(out, PROGRESS_TEXT_MAX, "started on %s", status->worker_name);
		return true;
	}
	return false;
}
