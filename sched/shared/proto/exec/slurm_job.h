/* What the director, the keeper, the launcher and sessions know of a job whose command is the
 * supervisor of cli/slurm. That program changes the job's directory and variables, and opens its
 * output files. */
#pragma once

#include "core/base/pack.h"

#define SLURM_JOB_PROGRAM "witan-slurm"
#define SLURM_SUPERVISE   "supervise" /* its first argument */
#define SLURM_SECRET      "SLURM"     /* every such job has a secret of this name */

/* The director sets this option's value if it chooses the layout; see sched/shared/job/spec/layouts.h. */
#define SLURM_NODES_OPTION "--nodes="

/* From the director: the timeout in seconds, which may come from the owner's limits. */
#define SLURM_TIMEOUT_VARIABLE "SLURM_WITAN_TIMEOUT"

/* In the job's own directory: the script's directory and then its variables, each ended by a NUL. */
#define SLURM_SESSION_FILE     "slurm_session"
#define SLURM_SESSION_FILE_MAX (2u << 20)

/* Tells the supervisor that the job is about to be killed for its memory. */
#define SLURM_OUT_OF_MEMORY_SIGNAL SIGPWR

#define SLURM_GRACE_MS             30000u /* from SIGTERM to SIGKILL, as by default in Slurm */
/* Names a file with a step counter (put_u32) and the allocation. The key is not in the environment,
 * because scripts print that. */
#define SLURM_ALLOCATION_VARIABLE "SLURM_WITAN_ALLOCATION"
/* Names the file that holds JOB_LOGIN_VARIABLE. Programs clear SLURM's variables before sbatch. */
#define SLURM_LOGIN_FILE_VARIABLE "WITAN_SLURM_CREDENTIAL"

enum slurm_role {
	SLURM_ROLE_NONE,       /* another program: the job is not a Slurm job */
	SLURM_ROLE_SUPERVISOR, /* of a batch script or an allocation */
	SLURM_ROLE_OTHER,      /* any other use of SLURM_JOB_PROGRAM */
};

/* The value of --kill-on-invalid-dep. */
enum slurm_invalid_dependency {
	SLURM_INVALID_DEPENDENCY_DEFAULT,
	SLURM_INVALID_DEPENDENCY_KILL,
	SLURM_INVALID_DEPENDENCY_WAIT,
};

/* What a job's command says. Nothing else about Slurm is stored, so the words are wire format. */
struct slurm_invocation {
	enum slurm_role role; /* with SLURM_ROLE_NONE, the other members are zero */
	enum slurm_invalid_dependency on_invalid_dependency;
	bool has_signal;      /* --signal: the supervisor warns the job before its timeout */
	uint32_t nodes_index; /* the position of SLURM_NODES_OPTION in the command, or 0 */
};

/* `command` is an encoded argv, or empty. */
struct slurm_invocation slurm_invocation_parse(struct bytes command);
/* `argv` has a program, and ends with NULL. */
enum slurm_role slurm_role_of_argv(const char *const *argv);
