/* The state of one launch, which exec.c prepares and exec_child.c carries out. */
#pragma once

#include "sched/shared/proto/exec/exec_options.h"
#include "sched/shared/proto/exec/here.h"
#include "sched/shared/proto/exec/job_token.h"
#include "sched/worker/os/interpreter.h"
#include "sched/worker/os/job_user.h"
#include "sched/worker/spawn/exec.h"
#include "sched/worker/spawn/files_helper.h"
#include "sched/worker/spawn/gpu_numbers.h"
#include "sched/worker/spawn/job_mounts.h"
#include "sched/worker/spawn/rlimits.h"

#define ENV_MAX (ARGV_MAX + 64u)
/* Secrets and files are staged at or above this descriptor, clear of the child's dup2 targets. */
#define HIGH_FD 64

/* Where the child failed. */
enum stage { STAGE_SETUP, STAGE_CHDIR, STAGE_EXEC, STAGE_HERE };

/* Written by the child before exec. It is in a shared mapping because the clone3 fallback does not
 * share memory. */
struct child_status {
	_Atomic int32_t pid;
	_Atomic int32_t relay_pid; /* of the process that enters the sandbox for the child */
	int32_t inner_pid;         /* as the child sees it */
	int errnum;                /* 0: no failure */
	enum stage stage;
	const char *call, *path; /* these pointers are also valid in the parent */
	struct interpreter_fault interpreter;
	char pwd_variable[sizeof("PWD=") + HERE_PATH_SIZE];
};

/* Everything is computed in advance, so that the child only has to make system calls. */
struct launch_plan {
	const struct spawn_request *spawn;
	const struct cgroup_controllers *controllers;
	struct job_user user;
	char lookup_name[NAME_MAX_LEN + 1]; /* key of the one-entry user cache */
	struct job_user lookup_user;
	const char *lookup_error; /* NULL if the lookup succeeded */
	struct child_status *status;
	struct here_proof here; /* if the spawn has one */
	struct os_error error;
	int null_fd;
	int inotify_fd; /* borrowed */
	struct status_reader supervisor_status;
	struct output_pump pump;
	struct deadline_notice *notice;     /* NULL: none */
	struct part_sender *parts;          /* likewise */
	int write_fds[STREAM_COUNT];        /* the child's ends of the output pipes */
	int cgroup_fd;                      /* for CLONE_INTO_CGROUP; -1: none */
	int join_fds[CONTROLLER_COUNT + 1]; /* cgroup.procs files to join; -1: none */
	int secret_fds[SECRETS_MAX];
	uint32_t secret_count;
	int helper_fds[HELPER_FD_COUNT];            /* -1: none */
	int image_fd, image_range_fd;               /* -1: none */
	char image_cache[KEEPER_TEXT_MAX + 48];     /* an entry of the environment */
	char pack_variable[32 + DOWNLOAD_TEXT_MAX]; /* likewise */
	bool switches_user;                         /* the job's uid differs from the keeper's */
	bool isolated;           /* the child itself takes over its pipes, secrets and workdir */
	bool takes_workdir;      /* isolated, and the workdir may not be the job user's yet */
	bool adopts_workdir;     /* see workdir_adopt.h */
	int user_namespace_fd;   /* borrowed; -1: none */
	int mount_namespace_fd;  /* -1: none */
	struct sandbox *sandbox; /* acquired, or NULL; `isolated` is then false */
	struct job_mounts mounts;
	const char **indirect_argv;       /* owned; if not NULL, witan-image executes the command */
	uid_t cache_uid;                  /* names its image cache */
	char program_directory[PATH_MAX]; /* for a sandbox */
	char directory[KEEPER_TEXT_MAX + 8]; /* the job's working directory */
	/* If isolated: the guard of the temporary directory, and that itself; else "". */
	char tmpdir_guard[KEEPER_TEXT_MAX], tmpdir[KEEPER_TEXT_MAX + 8];
	/* The same for its owner's cache, but also if it is not isolated; "" if it has none. */
	char cache_guard[KEEPER_TEXT_MAX], cache[KEEPER_TEXT_MAX + 8];
	bool is_cache_new;
	bool allows_setuid; /* keep the bounding set, and do not set no_new_privs */
	/* For a job that witan-launcher starts. `join_fds` are then the cgroups' directories. */
	const struct launcher_client *launcher_client;
	int launcher_fd;
	pid_t keeper_pid;
	uint64_t deadline_us; /* the child is killed unless it has called exec by then */
	struct launch_rlimits rlimits;
	struct gpu_numbers *gpu_numbers; /* the child writes there, and to one entry of `env` */
	const char *env[ENV_MAX + 4];
	char image_tools[IMAGE_TOOLS_SIZE];
	char job_login[JOB_KEY_FILE_MAX + sizeof(struct job_token_text)];
	char user_env[2][KEEPER_TEXT_MAX + 16];
};
