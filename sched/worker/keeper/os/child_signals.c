/* Sends a signal to all processes of a job. */
#include <signal.h>

#include "sched/worker/keeper/os/children_internal.h"
#include "sched/worker/os/cgroup.h"

/* Between scans of /proc for SIGTERM, so that a mass cancellation needs only a few. */
#define SIGNAL_SCAN_INTERVAL_US UINT64_C(100000)

void children_kill(struct children *c, int32_t pid, int signal)
{
	struct child *child = children_find(c, pid);

	if (child == NULL)
		return;
	if (signal == SIGKILL) {
		child->was_killed = true;
		cgroup_kill(child->tree.cgroup);
		c->next_signal_scan_us = 0;
		c->reap_due |= child->phase == PHASE_DRAINING;
		child_set_phase(c, child, PHASE_ENDING);
	} else if (child->phase == PHASE_RUNNING) {
		child_set_phase(c, child, PHASE_TERMINATING);
	}
	if (child->tree.supervisor != 0) {
		launcher_client_signal(child->launcher_fd, signal == SIGKILL);
		return;
	}
	/* The group is killed last: see process_signal_outside_group(). */
	kill(-pid, signal == SIGKILL ? SIGSTOP : signal);
	if (child->pending_signal != SIGKILL)
		child->pending_signal = signal;
	c->signals_pending = true;
}

void children_flush_signals(struct children *c, uint64_t now_us)
{
	struct procfs_snapshot processes;
	struct child *child;

	if (!c->signals_pending || now_us < c->next_signal_scan_us)
		return;
	children_snapshot_trees(c, &processes);
	for (uint32_t i = 0; i < processes.count; i++) {
		child = processes.items[i].mark;
		if (child != NULL && child->pending_signal != 0)
			process_signal_outside_group(processes.items[i].pid, child->tree.leader,
						     child->pending_signal);
	}
	procfs_snapshot_fini(&processes);
	LIST_FOREACH (child, &c->running, link) {
		if (child->pending_signal == SIGKILL)
			kill(-child->tree.leader, SIGKILL);
		child->pending_signal = 0;
	}
	c->signals_pending = false;
	c->next_signal_scan_us = now_us + SIGNAL_SCAN_INTERVAL_US;
}
