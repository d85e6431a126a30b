/* The parent of a job's command, with the job's user and limits. See README.md. */
#pragma once

#include "sched/supervisor/command.h"
#include "sched/supervisor/writers.h"

/* The steps of a job with files: only witan-files has them. They work in the
 * current directory, and report their failures. */
struct file_steps {
	/* Unpack the upload and the inputs, and restore the checkpoint. */
	bool (*prepare)(const struct job_plan *plan);
	stdin_reader *read_stdin;
	/* Set what later saves do, once, before they give up for lack of space. */
	void (*on_full_disk)(void (*make_room)(void *context), void *context);
	result_lister *list_results;
	void (*save_checkpoint)(void);
	/* Replaces what an earlier call saved. Returns whether nothing is missing. */
	bool (*save_results)(bool is_final);
};

/* Ends like the command, or with 125 if only one of its own steps failed. `files` is NULL for a plan
 * without files. */
_Noreturn void supervise(const struct job_plan *plan, const struct file_steps *files);
