/* Launches one job process: resolves the user, prepares directories, pipes, secrets and cgroups,
 * then forks and execs. The keeper's descriptors, signal mask and privileges do not leak into the
 * job. */
#pragma once

#include <stdint.h>

#include "core/base/err.h"
#include "core/config/job_rlimits.h"
#include "core/machine/effect.h"
#include "sched/worker/os/job_namespace.h"
#include "sched/worker/os/supervisor_status.h"
#include "sched/worker/spawn/output_pump.h"
#include "sched/worker/spawn/resource_limits.h"
#include "sched/worker/spawn/sandbox.h"

struct deadline_notice;
struct launcher;
struct launcher_client;
struct part_sender;

/* `user` is the default job user ("": the keeper's own). `controllers` is borrowed. Returns NULL
 * and a static message in `error` if jobs cannot run as that user. */
struct launcher *launcher_open(const char *user, const struct cgroup_controllers *controllers,
			       const char **error);
/* Required before a spawn with an isolated owner. Borrows `ns`, and `sandboxes`, which is NULL unless `ns` needs them. */
void launcher_set_isolation(struct launcher *launcher, const struct job_namespace *ns,
			    struct sandbox_table *sandboxes, const char *data_dir);
/* Required before a spawn with a launch order. Borrows `client`. */
void launcher_set_client(struct launcher *launcher, struct launcher_client *client);
/* Have `inotify_fd` report the end of a supervisor's command. Borrows it. */
void launcher_set_inotify(struct launcher *launcher, int inotify_fd);
/* Applies to the launches that are prepared from now on. */
void launcher_set_rlimits(struct launcher *launcher, const struct job_rlimits *configured);
void launcher_close(struct launcher *launcher);

struct launch_result {
	int32_t pid;
	int32_t supervisor;      /* its parent in witan-launcher; 0: the keeper */
	struct sandbox *sandbox; /* or NULL; the caller releases it, also after a failure */
	int32_t inner_pid;       /* the pid there */
	uint32_t cache_uid;      /* names its image cache there */
	uint32_t uid;
	int launcher_fd; /* the connection to that process */
	/* ERR_NOT_FOUND, ERR_DENIED: cannot execute; ERR_IO: setup failed; ERR_AUTH: the launcher
	 * or the keeper refused, and the job can run elsewhere */
	enum err err;
	int32_t errnum;
	uint64_t err_size;      /* after a failure: of the message in the job's stderr */
	bool reports_oom;       /* the process takes SLURM_OUT_OF_MEMORY_SIGNAL */
	bool is_cache_new;      /* its owner's cache was created for it */
	bool workdir_missing;   /* the workdir of earlier steps is gone */
	bool is_not_here;       /* with ERR_AUTH; see END_REASON_NOT_HERE */
	char reason[128];       /* an explanation, or "" */
	struct os_error error;  /* the failing call, if there was one */
	uint64_t cgroup_cpu_us; /* cgroup_cpu_us() before the launch */
	/* On success the caller owns the pump. It borrows the spawn's output paths. */
	struct output_pump pump;
	struct deadline_notice *notice; /* likewise owned; NULL unless the job reads its deadline */
	struct part_sender *parts;      /* likewise; NULL unless it is an early start */
	struct status_reader supervisor_status; /* likewise */
};

/* The prepared inputs of one launch. A plan is reusable and caches its last user lookup. */
struct launch_plan;

struct launch_plan *launch_plan_open(void);
void launch_plan_close(struct launch_plan *plan);
/* Whether the plan has created that process, which the spawning thread may yet reap. Thread-safe. */
bool launch_plan_has_pid(const struct launch_plan *plan, int32_t pid);

/* For a launch that is overdue. Another job in its sandbox can stop the child before that has armed
 * its own timer. Thread-safe. */
void launch_plan_kill_sandboxed(const struct launch_plan *plan);

/* Whether launch_prepare() can be called for `user` without a lookup. */
bool launch_user_is_cached(const struct launcher *launcher, const struct launch_plan *plan,
			   const char *user);
/* Set the user that launch_lookup_user() resolves. "" clears the cache. */
void launch_set_lookup_user(struct launch_plan *plan, const char *user);
/* May block on a directory server. Call from any thread that has exclusive use of the plan. */
void launch_lookup_user(struct launch_plan *plan);
/* Create the job's directories, pipes, secrets and cgroups. The user must be cached, and `spawn`
 * must stay valid until launch_run() returns. On failure, returns false and fills `out`. */
bool launch_prepare(struct launcher *launcher, const struct spawn_request *spawn,
		    struct launch_plan *plan, struct launch_result *out);
/* Start the child and block until its exec succeeds or fails. The child is killed when the calling
 * thread exits (PR_SET_PDEATHSIG). */
struct launch_result launch_run(struct launch_plan *plan);

/* For witan-launcher, which fills a plan itself: reset it, set its spawn, user, directory and
 * descriptors, run it, and close the descriptors. */
void launch_plan_reset(struct launch_plan *plan);
struct launch_result launch_run_prepared(struct launch_plan *plan);
void launch_plan_close_fds(const struct launch_plan *plan);
/* After fork(), lets the child run its copy of a plan while the parent reuses the original. */
void launch_plan_detach(struct launch_plan *plan);
