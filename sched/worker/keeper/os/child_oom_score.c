/* Raises and restores the oom_score_adj of jobs that are growing, and reads the kernel's choice.
 *
 * Only a process that still has the keeper's own score is raised, and only to a value that tells it from
 * those that have chosen another. Neither change needs a privilege, but the keeper must be root or the
 * process's user. */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/os/fd.h"
#include "sched/worker/keeper/os/children_internal.h"

#define OOM_SCORE_MAX    1000 /* in oom_score_adj, it stands for all memory */
#define RAISED_SCORE     999
#define UPDATE_SCANS_MAX 3u

static int read_score(int32_t pid)
{
	char text[16];

	procfs_read_text(pid, "oom_score_adj", text, sizeof(text));
	return (int)strtol(text, NULL, 10);
}

static bool write_score(int32_t pid, int score)
{
	char path[48], text[16];

	snprintf(path, sizeof(path), "/proc/%d/oom_score_adj", (int)pid);
	snprintf(text, sizeof(text), "%d", score);
	return write_file_string(path, text);
}

/* The kernel's own oom_score is too coarse for a pod on a large machine, and includes the file pages
 * that it reclaims first. */
uint64_t process_oom_badness(int32_t pid, uint64_t limit)
{
	int score = read_score(pid);

	if (score == RAISED_SCORE)
		score = read_score(getpid());
	const int64_t badness =
		(int64_t)process_memory_mapped(pid) + score * (int64_t)(limit / OOM_SCORE_MAX);

	return badness > 0 ? (uint64_t)badness : 0;
}

bool process_was_killed(int32_t pid)
{
	char text[65536]; /* the list of groups comes first */

	procfs_read_text(pid, "status", text, sizeof(text));
	const char *line = strstr(text, "\nShdPnd:");

	return line == NULL ||
	       strtoull(strchr(line, ':') + 1, NULL, 16) & (UINT64_C(1) << (SIGKILL - 1));
}

void children_count_mapped_memory(struct children *c)
{
	const uint32_t tree_count = children_list_trees(c);
	struct procfs_snapshot processes;
	struct child *child;

	LIST_FOREACH (child, &c->running, link) {
		child->oom_preference.earlier_mapped = child->oom_preference.mapped;
		child->oom_preference.mapped = 0;
	}
	process_trees_sample(c->trees, tree_count, &processes);
	for (uint32_t i = 0; i < processes.count; i++) {
		child = processes.items[i].mark;
		if (child != NULL)
			child->oom_preference.mapped +=
				process_memory_mapped(processes.items[i].pid);
	}
	procfs_snapshot_fini(&processes);
}

static void note_raised_process(struct oom_preference *preference,
				const struct procfs_process *process)
{
	if (process->resident <= preference->largest_size)
		return;
	preference->largest_pid = process->pid;
	preference->largest_size = process->resident;
}

/* Returns whether it has changed the score. */
static bool raise_process(struct oom_preference *preference, const struct procfs_process *process,
			  int own_score)
{
	const int score = read_score(process->pid);
	const bool has_changed = score == own_score && write_score(process->pid, RAISED_SCORE);

	if (has_changed || score >= RAISED_SCORE)
		note_raised_process(preference, process);
	return has_changed;
}

/* Returns whether it has changed a score. */
static bool update_processes(struct children *c, int own_score, uint64_t now_us)
{
	const uint32_t tree_count = children_list_trees(c);
	struct procfs_snapshot processes;
	struct child *child;
	bool has_changed = false;

	LIST_FOREACH (child, &c->running, link)
		child->oom_preference.largest_size = 0;
	process_trees_sample(c->trees, tree_count, &processes);
	for (uint32_t i = 0; i < processes.count; i++) {
		const struct procfs_process *process = &processes.items[i];

		child = process->mark;
		if (child == NULL)
			continue;
		if (now_us < child->oom_preference.until_us)
			has_changed |= raise_process(&child->oom_preference, process, own_score);
		else if (child_has_raised_score(child) && read_score(process->pid) == RAISED_SCORE)
			has_changed |= write_score(process->pid, own_score);
	}
	procfs_snapshot_fini(&processes);
	return has_changed;
}

void children_update_oom_scores(struct children *c, uint64_t now_us)
{
	const int own_score = read_score(getpid());

	if (own_score >= RAISED_SCORE)
		return;
	/* A process that is forked during a scan may inherit the old score. */
	for (uint32_t i = 0; i < UPDATE_SCANS_MAX; i++)
		if (!update_processes(c, own_score, now_us))
			break;
}
