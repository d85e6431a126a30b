/* Finds and prepares the cgroup under which the keeper creates one cgroup per slot.
 *
 * On cgroup v2 a group can limit its children only while it has no process of its own. So the
 * keeper's unit looks like this:
 *
 *     witan-keeper@worker.service    delegated, controllers enabled, no process
 *       keeper                       the keeper
 *       slot-0, slot-1, ...          jobs
 *
 * The agent's unit cannot have that shape: systemd before 254 starts a restarted agent in the
 * unit's own group, which the kernel refuses while jobs with limits still run below it. */
#pragma once

#include <sys/types.h>

#include "core/base/limits.h"
#include "sched/shared/proto/os_error.h"

struct delegation {
	char path[KEEPER_TEXT_MAX]; /* "": jobs get no cgroups */
	struct os_error error;      /* set if one was expected */
	bool is_temporary;          /* `path` was created for this node alone */
};

/* For a keeper that the agent started. `setting` is job_cgroup: none, auto or a directory. The slots
 * go into its child witan-NODE, unless `node` is "". */
struct delegation delegation_find(const char *setting, const char *node);
/* Remove that child, if no process is left in it. */
void delegation_release(const struct delegation *d);
/* For a keeper that is alone in a delegated unit: move into a leaf, and give the unit's group to
 * that user. */
struct delegation delegation_claim(uid_t uid, gid_t gid);
/* For the agent. The jobs of an outdated keeper can keep the agent's own group alive, with the cpu and
 * pids controllers enabled. That makes it a threaded domain, whose children can hold no process, not
 * even systemd's ExecReload. Undo it. */
void delegation_repair(void);
