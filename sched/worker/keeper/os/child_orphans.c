/* Finds and kills the processes that outlive their parent or their job's first process. */
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "sched/worker/keeper/os/children_internal.h"
#include "sched/worker/keeper/os/spawn_pool.h"
#include "sched/worker/os/adopters.h"

static bool is_orphan(struct children *c, const struct procfs_process *process)
{
	return procfs_is_adopted(process, getpid()) &&
	       !janitor_has_child(&c->janitor, process->pid) &&
	       !children_is_survey(c, process->pid) && children_find(c, process->pid) == NULL;
}

struct child *children_orphan_owner(struct children *c, uint32_t tree_count,
				    const struct procfs_process *orphan, bool *has_markers)
{
	struct process_tree *tree = process_trees_match(c->trees, tree_count, orphan, has_markers);

	if (tree == NULL && orphan->is_zombie)
		return children_find(c, usage_sampler_find_leader(c->sampler, orphan->pid));
	return (struct child *)tree;
}

/* Start time of the oldest running child: UINT64_MAX if there is none, 0 if one cannot be read. */
static uint64_t oldest_start_ticks(const struct children *c)
{
	uint64_t oldest = UINT64_MAX;
	const struct child *child;

	LIST_FOREACH (child, &c->running, link) {
		struct procfs_process process;

		if (!procfs_read_process(child->tree.leader, &process))
			return 0;
		oldest = process.start_ticks < oldest ? process.start_ticks : oldest;
	}
	return oldest;
}

bool children_kill_orphans(struct children *c)
{
	struct procfs_snapshot processes;
	bool any = false;

	if (spawn_pool_poll_timeout_ms(c->spawn_pool, 0) >= 0)
		return true; /* a child that is being spawned would be mistaken for an orphan */
	procfs_snapshot_init_adopted(&processes);
	const uint32_t tree_count = children_list_trees(c);
	const uint64_t oldest = processes.count > 0 ? oldest_start_ticks(c) : 0;
	for (uint32_t i = 0; i < processes.count; i++) {
		const struct procfs_process *process = &processes.items[i];
		bool has_markers;

		if (!is_orphan(c, process) ||
		    children_orphan_owner(c, tree_count, process, &has_markers) != NULL)
			continue;
		if (has_markers || process->start_ticks < oldest)
			any = kill(process->pid, SIGKILL) == 0 || any;
		else
			any = any || process_may_have_markers(process->pid);
	}
	procfs_snapshot_fini(&processes);
	return any;
}

bool has_child_processes(int options)
{
	siginfo_t info;

	return waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT | options) == 0;
}

bool children_have_processes(const struct children *c)
{
	struct procfs_snapshot processes;

	if (!adopters_exist())
		return has_child_processes(0);
	if (!LIST_EMPTY(&c->running) || !LIST_EMPTY(&c->joining))
		return true;
	procfs_snapshot_init_adopted(&processes);
	bool any = false;

	for (uint32_t i = 0; i < processes.count; i++)
		any = any || procfs_is_adopted(&processes.items[i], getpid());
	procfs_snapshot_fini(&processes);
	return any;
}

/* Set `has_orphans` of every child. Once its leader has exited, all its other processes are orphans
 * or descend from one. Returns false if the answer is incomplete because an orphan has just exited:
 * its children may be missing from the list. A SIGCHLD is then pending. */
static bool find_orphans(struct children *c)
{
	struct procfs_snapshot processes;
	struct child *child;
	bool complete = true, has_markers;

	LIST_FOREACH (child, &c->running, link) {
		child->has_orphans = false;
	}
	procfs_snapshot_init_adopted(&processes);
	const uint32_t tree_count = children_list_trees(c);
	for (uint32_t i = 0; i < processes.count; i++) {
		const struct procfs_process *process = &processes.items[i];

		if (!is_orphan(c, process))
			continue;
		complete = complete && !process->is_zombie;
		child = children_orphan_owner(c, tree_count, process, &has_markers);
		if (child != NULL)
			child->has_orphans = true;
	}
	procfs_snapshot_fini(&processes);
	return complete;
}

bool children_end_drained(struct children *c)
{
	const uint32_t before = c->draining_count;
	struct child *child;

	if (before == 0 || !find_orphans(c))
		return false;
	LIST_FOREACH (child, &c->running, link) {
		if (child->phase == PHASE_DRAINING && !child->has_orphans)
			child_set_phase(c, child, PHASE_ENDING);
	}
	return c->draining_count < before;
}

uint64_t child_end_survivors(struct children *c, const struct child *child)
{
	struct procfs_snapshot processes;
	uint64_t cpu_us = 0;

	if (!has_child_processes(__WNOTHREAD) || (find_orphans(c) && !child->has_orphans))
		return 0;
	kill(-child->tree.leader, SIGSTOP); /* or a script could see its child end, and go on */
	children_snapshot_trees(c, &processes);
	for (uint32_t i = 0; i < processes.count; i++) {
		const struct procfs_process *process = &processes.items[i];

		if (process->mark != child || process->pid == child->tree.leader)
			continue;
		cpu_us += process->cpu_us;
		process_signal_outside_group(process->pid, child->tree.leader, SIGKILL);
	}
	procfs_snapshot_fini(&processes);
	return cpu_us;
}
