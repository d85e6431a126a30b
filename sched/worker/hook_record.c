/* The format and paths of a hook's record. */
#include "sched/worker/hook_record.h"

#include <stdio.h>

#include "core/base/codec.h"

#define RECORD_VERSION 1u

static enum err check_record(const struct hook_record *record)
{
	struct hook_job job;

	return hook_job_decode(record->job, &job);
}

CODEC_CHECKED(hook_record, check_record,
	      FIELD_VERSION(RECORD_VERSION),
	      FIELD_BIN(job, HOOK_JOB_MAX),
	      FIELD_BIN(ticket, LAUNCH_TICKET_MAX),
	      FIELD_BOOL(as_root));

/* With dots, the directory would be taken for one of the spool's, and be kept for reuse. */
struct hook_path hook_path(struct attempt attempt, const char *name)
{
	struct hook_path out;

	snprintf(out.s, sizeof(out.s), HOOKS_DIRECTORY "/%s-%u-%u%s%s", id_text(attempt.job).s,
		 attempt.step, attempt.number, name[0] == '\0' ? "" : "/", name);
	return out;
}
