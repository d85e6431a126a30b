/* Enforces memory, CPU and process limits on a job's process tree with cgroup controllers.
 *
 * On cgroup v2 the limits are set on the slot's cgroup. On v1 each controller has its own
 * hierarchy, so the job gets an extra cgroup in each: OWN/NAME/slot-N, where OWN is the keeper's
 * cgroup there and NAME is the last component of the slots' parent directory. If that is in
 * the controller's hierarchy, the slot's own cgroup serves.
 *
 * Cgroups are recreated before and after a job with limits. Jobs without limits reuse the slot's
 * cgroup and pay nothing. */
#pragma once

#include <stdint.h>

#include "core/base/limits.h"
#include "core/machine/effect.h"
#include "sched/shared/proto/os_error.h"

enum cgroup_controller {
	CONTROLLER_MEMORY,
	CONTROLLER_CPU,
	CONTROLLER_PROCESSES,
	CONTROLLER_COUNT
};

struct cgroup_controllers {
	/* EXEC_CAP_* bits of the controllers enabled for slot cgroups */
	uint32_t v2_capabilities;
	/* Parent of the slot cgroups in each v1 hierarchy; "" if not used. */
	char v1_paths[CONTROLLER_COUNT][KEEPER_TEXT_MAX];
};

/* cgroup v2: enable the controllers for this cgroup's children, unless it has processes of its own.
 * Returns the enabled ones as EXEC_CAP_* bits. */
uint32_t controllers_enable(const char *cgroup);
/* Set up the controllers for slots under `slots_dir` ("": none). `mounts` is /sys/fs/cgroup, and
 * `proc_cgroup` is the content of /proc/self/cgroup. */
void controllers_init(struct cgroup_controllers *c, const char *slots_dir, const char *mounts,
		      const char *proc_cgroup);
/* Remove the v1 cgroups. */
void controllers_fini(const struct cgroup_controllers *c);
/* The limits that the kernel can enforce, as EXEC_CAP_* bits. */
uint32_t controllers_capabilities(const struct cgroup_controllers *c);

bool resource_limits_requested(const struct spawn_request *spawn);
/* Mark the slot's cgroups stale. Call before and after a job with limits. */
void resource_limits_reset(const struct cgroup_controllers *c, const char *cgroup);
/* Set the limits on the slot's cgroup, which is open as `cgroup_fd`, and on its v1 cgroups. The
 * child joins the latter by writing "0" to each of `join_fds`, which the caller initializes to -1
 * and closes. On failure, returns false and sets `error` and errno. A session only joins
 * the cgroups, since the slot may be another job's by now. */
bool resource_limits_apply(const struct cgroup_controllers *c, const struct spawn_request *spawn,
			   int cgroup_fd, int join_fds[CONTROLLER_COUNT], struct os_error *error);
/* Find the cgroup in which the controller limits the slot. False if there is none. Under cgroup v1,
 * a job is in it only if it has that limit. */
bool resource_limits_find_cgroup(const struct cgroup_controllers *c,
				 enum cgroup_controller controller, const char *cgroup,
				 char out[KEEPER_TEXT_MAX]);
/* Why a session's helper would take its job over a limit, as a static string; or NULL.
 * `memory` is what the job holds. */
const char *resource_limits_refuse_session(const struct cgroup_controllers *c,
					   const struct spawn_request *spawn, uint64_t memory);
/* Have the OOM killer take one process, and not the whole cgroup, as it does under cgroup v1. */
void resource_limits_kill_singly(const struct cgroup_controllers *c, const char *cgroup);
/* Whether the OOM killer has killed a process in the slot's cgroup. */
bool resource_limits_oom_killed(const struct cgroup_controllers *c, const char *cgroup);
/* Whether that was for the slot's own limit, and not for that of the machine or an outer cgroup. */
bool resource_limits_reached_memory(const struct cgroup_controllers *c, const char *cgroup);
