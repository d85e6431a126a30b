#include "cli/job/progress.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static const char *span(int64_t seconds, char out[32])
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

/* A reason that stands for a moment is none. */
static bool waits_for_long(struct stage *s, const char *why, int64_t now_ms)
{
	if (strcmp(why, s->next) != 0) {
		snprintf(s->next, sizeof(s->next), "%s", why);
		s->next_ms = now_ms;
	}
	return now_ms - s->next_ms >= (s->brief ? STAGE_BRIEF_MS : STAGE_QUIET_MS);
}

bool stage_next(struct stage *s, const struct job_news *n, int64_t now_ms, char out[STAGE_TEXT_MAX])
{
	char took[32];

	bool waits = n->state == JOB_PENDING || (n->state == JOB_QUEUED && !n->held);
	bool long_enough = waits_for_long(s, waits ? n->why : "", now_ms);

	if (!s->began_ms)
		s->began_ms = now_ms;
	if (now_ms - s->began_ms < STAGE_QUIET_MS || (s->brief && !waits))
		return false;
	if (job_is_ended(n->state)) {
		span((now_ms - s->began_ms) / 1000, took);
		if (n->state == JOB_EXECUTED || n->state == JOB_DONE)
			snprintf(out, STAGE_TEXT_MAX, "done in %s", took);
		else
			snprintf(out, STAGE_TEXT_MAX, "%s after %s", job_state_name(n->state),
				 took);
		return true;
	}
	if (waits && long_enough && strcmp(n->why, s->why) != 0) {
		memcpy(s->why, n->why, sizeof(s->why));
		snprintf(out, STAGE_TEXT_MAX, "%s%s",
			 n->state == JOB_PENDING ? "it "
			 : n->array              ? "its elements: "
						 : "it waits: ",
			 n->why);
		return true;
	}
	if (job_is_held(n->state) && n->number != s->number && n->where[0]) {
		bool told = n->strands.len > 0 && s->block == n->step + 1;

		s->number = n->number;
		s->block = n->step + 1;
		s->why[0] = '\0';
		if (told)
			return false;
		snprintf(out, STAGE_TEXT_MAX, "started on %s", n->where);
		return true;
	}
	return false;
}
