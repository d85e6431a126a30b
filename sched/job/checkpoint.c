/* The description of a job's checkpoint. */
#include "sched/job/checkpoint.h"

#include <stdio.h>

struct checkpoint_text checkpoint_reason(const struct job_checkpoint *checkpoint)
{
	static const char *const reasons[CHECKPOINT_OUTCOME_COUNT] = {
		[CHECKPOINT_NOT_SAVED] = "saved none",
		[CHECKPOINT_NO_QUOTA] =
			"saved one, but there was no room in files_max or the owner's limit",
		[CHECKPOINT_DISK_FAILED] = "saved one, but the director's disk was full",
		[CHECKPOINT_DAMAGED] = "saved one, but out.checkpoint is damaged on its worker",
	};
	struct checkpoint_text text = {""};

	if (checkpoint->outcome != CHECKPOINT_STORED)
		snprintf(text.s, sizeof(text.s), "attempt %u %s", checkpoint->checked_attempt,
			 reasons[checkpoint->outcome]);
	return text;
}
