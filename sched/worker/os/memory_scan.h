/* Measures in /proc the memory of a job that has no memory cgroup. It keeps no state, so the launcher can
 * do it for the jobs that the keeper may not inspect.
 *
 * The processes' counters are cheap and never block, but count a shared page for each of its users. A
 * scan finds the job's files in memory, and walks the page tables to count each page once. */
#pragma once

#include "sched/shared/proto/messages/launcher_protocol.h"
#include "sched/worker/os/tmpfs_files.h"

/* In bytes. */
struct memory_counters {
	uint64_t anonymous;       /* also swapped out */
	uint64_t shared;          /* all shared memory that is mapped */
	uint64_t certain;         /* the anonymous memory is at least this, whatever is shared */
	uint64_t most_file_pages; /* of one process: its shared memory and resident file pages */
};

/* List the processes with this `mark` that have an address space of their own. */
void memory_list_processes(const struct procfs_snapshot *all, const void *mark,
			   struct procfs_snapshot *processes);
struct memory_counters memory_read_counters(const struct procfs_snapshot *processes);
/* May block on an address space or a file system. */
void memory_scan(const struct procfs_snapshot *processes, const struct file_ownership *ownership,
		 struct memory_figures *figures);
