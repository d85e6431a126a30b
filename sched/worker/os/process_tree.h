/* Decides which job a process belongs to.
 *
 * A job's tree is its first process, the members of that one's session, the job's orphans, and all
 * their descendants. An orphan is a process that was reparented to the keeper, or to a sandbox's
 * init. It is matched by its session, by its cgroup, or by WITAN_JOB, WITAN_STEP and WITAN_ATTEMPT in
 * its environment. A session's helper is also matched by its arguments. */
#pragma once

#include <stdint.h>

#include "core/base/limits.h"
#include "core/machine/effect.h"
#include "sched/worker/os/procfs.h"

/* Markers are the environment entries that identify the attempt a process belongs to. */
#define MARKER_COUNT 3u
#define MARKER_SIZE  64u

struct process_tree {
	int32_t supervisor; /* the leader's parent, which adopts its orphans; 0: the keeper */
	int32_t adopter;    /* the init of its sandbox; 0: it has none */
	int32_t leader;     /* the first process; it leads a session and a process group */
	char cgroup[KEEPER_TEXT_MAX];            /* "": none */
	char markers[MARKER_COUNT][MARKER_SIZE]; /* "WITAN_JOB=…" */
};

/* The caller sets `leader` once the process exists. */
void process_tree_init(struct process_tree *tree, const struct spawn_request *spawn);

/* The tree that an orphan belongs to, or NULL. In that case `has_markers` tells whether it belongs
 * to some other attempt. */
struct process_tree *process_trees_match(struct process_tree *const *trees, uint32_t count,
					 const struct procfs_process *orphan, bool *has_markers);
/* Whether a process in which no markers were found has them now, or may have them after its exec. */
bool process_may_have_markers(int32_t pid);
/* Set the mark of each process to the tree that it is in, if any. */
void process_trees_mark(struct process_tree *const *trees, uint32_t count,
			struct procfs_snapshot *processes);
/* Take and mark a snapshot for measuring. Its cost does not grow with the host's other processes. */
void process_trees_sample(struct process_tree *const *trees, uint32_t count,
			  struct procfs_snapshot *processes);
/* Signal a job's process, unless it is in the group of the job's leader. SIGKILL also takes a group
 * that it leads. Kill these processes before the leader's group: that may write their input, as it
 * does for the tasks of srun, and they would take its exit for the end of complete input.
 * SIGTERM also continues a stopped process in any group, so that it can save its work. */
void process_signal_outside_group(int32_t pid, int32_t leader, int signal);
/* Call after sending the signal that it is to handle, or it could stop again first. */
void process_continue_if_stopped(int32_t pid);
/* For a subreaper: kill its children and their groups. Their children are adopted in turn. */
void process_kill_children(void);
