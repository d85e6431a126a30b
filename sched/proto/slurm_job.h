/* What the director, the keeper, the launcher and sessions know of a job whose command is the
 * supervisor of cli/slurm. That program changes the job's directory and variables, and opens its
 * output files. */
#pragma once

#include "core/base/pack.h"

#define SLURM_JOB_PROGRAM "witan-slurm"
#define SLURM_SUPERVISE   "supervise" /* its first argument */
#define SLURM_SECRET      "SLURM"     /* every such job has a secret of this name */

/* The director sets this option's value if it chooses the layout; see sched/job/layouts.h. */
#define SLURM_NODES_OPTION "--nodes="

/* From the director: the timeout in seconds, which may come from the owner's limits. */
#define SLURM_TIMEOUT_VARIABLE "SLURM_WITAN_TIMEOUT"

/* In the job's own directory: the script's directory and then its variables, each ended by a NUL. */
#define SLURM_SESSION_FILE     "slurm_session"
#define SLURM_SESSION_FILE_MAX (2u << 20)

/* Tells the supervisor that the job is about to be killed for its memory. */
#define SLURM_OUT_OF_MEMORY_SIGNAL SIGPWR

#define SLURM_GRACE_MS             30000u /* from SIGTERM to SIGKILL, as by default in Slurm */

static inline bool is_slurm_command(struct bytes argv)
{
	struct unpack u;

	(void)unpack_init_array(&u, argv);
	return bytes_equal(unpack_text(&u, SIZE_MAX), BYTES(SLURM_JOB_PROGRAM));
}

/* Whether the job is a Slurm job with this option, such as `--requeue`. */
static inline bool slurm_command_has_option(struct bytes argv, struct bytes option)
{
	struct unpack u;

	if (!is_slurm_command(argv))
		return false;
	for (uint32_t left = unpack_init_array(&u, argv); left > 0; left--) {
		const struct bytes word = unpack_text(&u, SIZE_MAX);

		if (bytes_equal(word, option))
			return true;
		if (bytes_equal(word, BYTES("--"))) /* the script's arguments follow */
			break;
	}
	return false;
}
