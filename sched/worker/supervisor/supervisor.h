/* The parent of a job's command, with the job's user and limits. See README.md. */
#pragma once

#include "sched/shared/proto/results/output_gaps.h"
#include "sched/worker/supervisor/command.h"
#include "sched/worker/supervisor/writers.h"

enum save_outcome { SAVED_ALL, SAVED_SOME, SAVED_NOTHING };

/* The steps of a job with files: only witan-files has them. They work in the
 * current directory, and report their failures. */
struct file_steps {
	/* Unpack the upload and the inputs, and restore the checkpoint. */
	bool (*prepare)(const struct job_plan *plan);
	stdin_reader *read_stdin;
	/* The command has ended, so later saves may make room by deleting its other files, and the
	 * root of its container unless `image` is NULL. */
	void (*allow_deletion)(struct attempt_image *image);
	result_lister *list_results;
	void (*save_checkpoint)(void);
	/* Replaces what an earlier call saved. `gaps` begins with what the caller knows. */
	enum save_outcome (*save_results)(bool is_final, struct output_gaps *gaps);
	/* For a fresh packer, in place of `prepare`. Returns false if the results cannot fit. */
	bool (*resume)(const struct job_plan *plan);
};

/* Ends like the command, or with 125 if only one of its own steps failed. `files` is NULL for a plan
 * without files. */
[[noreturn]] void supervise(const struct job_plan *plan, const struct file_steps *files);
