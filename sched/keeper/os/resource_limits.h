/* Holds a child, with all that it starts, to its memory, its cpu and its number of processes: through the kernel's
 * controllers.
 *
 * Version 2 of cgroups: the group that the child's slot has anyway. Version 1: each controller has a tree of its own, so a
 * group more for each, beneath our own group there, under the name of the directory that the slots' groups are in.
 *
 * Only who has bounds pays for them: groups are made anew before such a child and not used again after it, and whoever
 * has none goes into its slot's group as it is. */
#ifndef SCHED_KEEPER_OS_RESOURCE_LIMITS_H
#define SCHED_KEEPER_OS_RESOURCE_LIMITS_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/limits.h"
#include "core/machine/effect.h"
#include "sched/keeper/os_error.h"

enum cgroup_controller {
	CONTROLLER_MEMORY,
	CONTROLLER_CPU,
	CONTROLLER_PROCESSES,
	CONTROLLER_COUNT
};

struct cgroup_controllers {
	uint32_t
		v2_capabilities; /* those that a slot's own group has: HOLDS_… of sched/proto/exec_options.h */
	char v1_paths[CONTROLLER_COUNT]
		     [KEEPER_TEXT_MAX]; /* version 1: where its groups are made; "" : not */
};

/* Version 2: enable the controllers for the children of this group, unless it has processes of its own. Returns those that
 * are enabled. */
uint32_t controllers_enable(const char *cgroup);
/* What there is for slots in directory `slots` ("": none). `mounts` is /sys/fs/cgroup, and `self` what
 * /proc/self/cgroup says. */
void controllers_init(struct cgroup_controllers *c, const char *slots_dir, const char *mounts,
		      const char *proc_cgroup);
/* Removes what was made for them. */
void controllers_fini(const struct cgroup_controllers *c);
/* What they can hold a child to: a set. */
uint32_t controllers_capabilities(const struct cgroup_controllers *c);

bool resource_limits_requested(const struct spawn_request *spawn);
/* Before resource_limits_apply, and after the end: the slot's group is not used again as it is. */
void resource_limits_reset(const struct cgroup_controllers *c, const char *cgroup);
/* The bounds are set on the slot's group, which is open as `group`, and on those made for it elsewhere: a child that
 * writes 0 to each of `join` (-1: none) is in them. False, with errno: they can not all be held. */
bool resource_limits_apply(const struct cgroup_controllers *c, const struct spawn_request *spawn,
			   int cgroup_fd, int join_fds[CONTROLLER_COUNT], struct os_error *error);
/* Whether the kernel killed something in there because the memory was used up. */
bool resource_limits_oom_killed(const struct cgroup_controllers *c, const char *cgroup);

#endif
