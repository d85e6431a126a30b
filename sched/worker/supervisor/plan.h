/* Everything that the supervisor does for one attempt. The strings borrow from the process's
 * arguments and environment. */
#pragma once

#include "sched/shared/proto/files/job_files.h"
#include "sched/worker/image/attempt_image.h"

struct files_plan {
	enum unpack_mode unpack;
	bool has_stdin;
	struct bytes download; /* patterns */
	struct bytes required; /* those that are not optional */
	struct blob_id upload_id, stdin_id;
	const char *inputs;     /* the value of INPUTS_VARIABLE, or NULL */
	const char *checkpoint; /* the value of CHECKPOINT_VARIABLE, or NULL */
	uint64_t kill_after_ms;
	const char *skipped_steps; /* the value of SKIPPED_STEPS_VARIABLE, or NULL */
	bool rereads;              /* see REREAD_VARIABLE */
	bool creates_parents;      /* see PARENTS_VARIABLE */
	bool only_packs;           /* see PACK_VARIABLE */
	bool is_private;           /* see PRIVATE_VARIABLE */
	bool may_keep_directory;   /* see KEEP_VARIABLE */
	const char *source;        /* the value of SOURCE_VARIABLE, or NULL */
};

struct job_plan {
	char **command; /* empty: the image's own */
	struct files_plan files;
	struct image_plan image;
	const char *stdout_path, *stderr_path; /* NULL: inherited */
	const char *input_session; /* the id of the session with its standard input, or NULL */
	const char *check;         /* a shell command, or NULL */
	int warn_signal;           /* 0: no warning */
	uint64_t started_ms, warn_after_ms; /* the former on CLOCK_BOOTTIME */
};

/* Whether the files or the image need the supervisor once the command runs. */
bool plan_has_later_steps(const struct job_plan *plan);

/* These report their failures. */

/* Read what follows the mode in exec_command_decode()'s arguments, into a plan that starts as zero. */
bool plan_read_arguments(struct job_plan *plan, char **words);
/* Take FILES_VARIABLE and those that go with it out of the environment. */
bool plan_take_variables(struct files_plan *files);
