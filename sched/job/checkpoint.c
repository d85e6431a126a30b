/* Validation and description of a job's checkpoint. */
#include "sched/job/checkpoint.h"

#include <stdio.h>

#include "sched/job/spec.h"

const char *checkpoint_validate(const struct job_spec *spec)
{
	struct buffer patterns;

	if (spec->exec_options.files.checkpoint.path.len > 0)
		return "only the director may choose the checkpoint to restore";
	if (!spec->checkpoint[0])
		return NULL;
	if (job_spec_is_gang(spec))
		return "checkpoint is not supported for multi-node jobs";
	if (job_spec_step_count(spec) > 1)
		return "checkpoint is not supported for a job with several steps";
	if (spec->terminal[0])
		return "checkpoint is not supported for a job on a terminal";
	if (spec->directory[0])
		return "checkpoint cannot be combined with a directory: it is unpacked into a new "
		       "one";
	buffer_init(&patterns, DOWNLOAD_TEXT_MAX);
	const bool is_valid = job_files_add_download(&patterns, spec->checkpoint) == NULL;

	buffer_fini(&patterns);
	return is_valid ? NULL
			: "checkpoint must be a path inside the job's directory, such as state/";
}

struct checkpoint_text checkpoint_reason(const struct job_checkpoint *checkpoint)
{
	static const char *const reasons[CHECKPOINT_OUTCOME_COUNT] = {
		[CHECKPOINT_NOT_SAVED] = "saved none",
		[CHECKPOINT_NO_QUOTA] =
			"saved one, but there was no room in files_max or the owner's limit",
		[CHECKPOINT_DISK_FAILED] = "saved one, but the director's disk was full",
	};
	struct checkpoint_text text = {""};

	if (checkpoint->outcome != CHECKPOINT_STORED)
		snprintf(text.s, sizeof(text.s), "attempt %u %s", checkpoint->checked_attempt,
			 reasons[checkpoint->outcome]);
	return text;
}
