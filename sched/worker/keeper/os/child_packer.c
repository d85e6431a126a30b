/* Starts a fresh packer for a job whose supervisor has died before it saved the result files, and keeps
 * the files that could not be packed. The packer takes over the job's `struct child`, and so appends to
 * its output. */
#include <stdio.h>
#include <stdlib.h>
#include <sys/inotify.h>
#include <sys/stat.h>

#include "core/base/must.h"
#include "sched/shared/proto/exec/spool_path.h"
#include "sched/worker/keeper/os/children_internal.h"
#include "sched/worker/keeper/os/spawn_pool.h"
#include "sched/worker/os/cgroup.h"
#include "sched/worker/spawn/job_dirs.h"
#include "sched/worker/spawn/spawn_copy.h"

/* Killed processes need time to give back their memory, and a cgroup cannot be reused before. */
#define EXIT_POLL_US UINT64_C(20000)
#define EXIT_WAIT_US (30 * SECOND_US)

void child_prepare_packer(struct child *child, const struct spawn_request *spawn)
{
	struct spawn_request packer = *spawn;

	packer.only_packs = true;
	packer.start_deadline_us = UINT64_MAX;
	packer.memory = 0;
	packer.cpu_percent = packer.processes = 0;
	packer.is_early = packer.yields_memory = false;
	packer.secrets = (struct bytes){0};
	if (spawn->launch_order.len > 0) /* it has secrets, and the launcher keeps its own copy */
		packer.launch_order = BYTES("-");
	child->packer = spawn_request_copy(&packer);
	child->has_private_workdir = spawn->create_workdir && !child->shares_workdir;
}

const char *child_keep_unpacked_files(struct children *c, const struct child *child)
{
	char *path = c->unpacked_directory;

	if (child->packer->launch_order.len > 0) {
		snprintf(path, sizeof(c->unpacked_directory), "%s",
			 child->launcher_directory ? child->launcher_directory : "");
		if (path[0])
			janitor_watch_results(&c->janitor, child->attempt);
		return path[0] ? path : NULL;
	}
	if (child->shares_workdir) { /* the agent keeps it under its name */
		snprintf(path, sizeof(c->unpacked_directory), "%s%s", child->packer->directory,
			 child->isolated ? "/work" : "");
		return path;
	}
	if (!child->has_private_workdir || !job_dirs_keep_workdir(child->packer->directory, path))
		return NULL;
	if (child->isolated)
		janitor_watch_unpacked(&c->janitor, path);
	return path;
}

/* An empty directory in the spool stands for the launcher's, so the agent evicts both kinds alike. */
bool child_cache_workdir(struct children *c, const struct child *child)
{
	char marker[PATH_MAX];

	if (child->shares_workdir || !child_keep_unpacked_files(c, child))
		return false;
	if (child->packer->launch_order.len == 0)
		return true;
	snprintf(marker, sizeof(marker), "%s/../%s", c->janitor.spool,
		 spool_path(child->attempt, UNPACKED_DIRECTORY).s);
	if (mkdir(marker, 0755) != 0)
		return false;
	(void)inotify_add_watch(c->inotify_fd, marker, MARKER_EVENTS | IN_ONESHOT);
	return true;
}

void child_queue_packer(struct children *c, struct child *child, uint64_t now_us)
{
	child->is_packer = true;
	child->command_end = COMMAND_END_REPORTED;
	child->started_us = now_us;
	child->notice = NULL;
	child->parts = NULL;
	child->has_limits = child->oom_killed = child->is_short_of_memory = child->was_killed =
		false;
	child->memory_limit = child->oom_kill_us = child->cpu_us = child->max_rss = 0;
	child->pending_signal = 0;
	child_set_phase(c, child, PHASE_RUNNING);
	LIST_INSERT_HEAD(&c->awaiting_packer, child, link);
	c->next_packer_us = now_us;
}

void children_start_packers(struct children *c, uint64_t now_us)
{
	if (now_us < c->next_packer_us)
		return;
	for (struct child *child = LIST_FIRST(&c->awaiting_packer), *next; child; child = next) {
		next = LIST_NEXT(child, link);
		if (cgroup_is_populated(child->tree.cgroup) &&
		    now_us < child->started_us + EXIT_WAIT_US)
			continue;
		LIST_REMOVE(child, link);
		spawn_pool_submit(c->spawn_pool, child->packer, child, now_us);
	}
	c->next_packer_us = LIST_EMPTY(&c->awaiting_packer) ? UINT64_MAX : now_us + EXIT_POLL_US;
}
