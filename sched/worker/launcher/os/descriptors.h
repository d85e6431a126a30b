/* Checks the descriptors that the keeper sends, and puts them into a launch plan.
 *
 * The keeper is not trusted. Root changes or writes to nothing through them except the keeper's own
 * pipes and cgroups, and no program is taken from them. */
#pragma once

#include "sched/shared/proto/messages/launcher_protocol.h"
#include "sched/worker/spawn/launch_plan.h"

/* The plan gets its own copies. It needs its user. On failure, sets plan->error. */
bool descriptors_adopt(struct launch_plan *plan, const int fds[LAUNCHER_FD_COUNT], uid_t keeper_uid,
		       const struct exec_options *options, bool only_packs);
/* Whether `fd` is a Unix socket that is connected to the keeper's user. */
bool descriptor_leads_to_keeper(int fd, uid_t keeper_uid);
