/* Finds a job's processes below witan's own helpers, and signals them. */
#include "net/session/job_signal.h"

#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/signal_name.h"
#include "core/proto/rpc.h"
#include "sched/shared/proto/exec/job_image.h"
#include "sched/shared/proto/exec/session_spec.h"
#include "sched/worker/os/procfs.h"

#define PIDS_PER_TICK_MAX 16384

/* The programs that wrap a job's command. An upgrade may have appended " (deleted)". */
static bool is_helper(pid_t pid)
{
	char link[32], path[PATH_MAX] = "", name[32];

	snprintf(link, sizeof(link), "/proc/%d/exe", (int)pid);
	(void)!readlink(link, path, sizeof(path) - 1);
	procfs_read_text(pid, "comm", name, sizeof(name));
	const char *program = strrchr(path, '/');

	return strcmp(name, "witan-session\n") == 0 ||
	       (program && (strncmp(program, "/witan-files", 12) == 0 ||
			    strncmp(program, "/witan-image", 12) == 0));
}

/* UPGRADE_FROM(0.6.0): on a worker without witan-image, its director has a shell send the signal of
 * `warn_before`. Delete this and WARNING_TIMER_PREFIX. */
static bool is_timer(pid_t pid)
{
	static const char expected[] = "/bin/sh\0-c\0" WARNING_TIMER_PREFIX;
	char arguments[sizeof(expected)] = "";

	procfs_read_text(pid, "cmdline", arguments, sizeof(arguments));
	return memcmp(arguments, expected, sizeof(expected)) == 0;
}

/* While a supervisor has one of these names, its children are the tools that pull the image. */
static bool is_pulling_image(pid_t pid)
{
	char name[32];

	procfs_read_text(pid, "comm", name, sizeof(name));
	return strcmp(name, IMAGE_PULL_NAME "\n") == 0 || strcmp(name, IMAGE_HELPER "\n") == 0;
}

/* A helper may also have adopted orphans, which are younger. Returns 0 if there is no child. */
static pid_t oldest_child(const struct procfs_snapshot *processes, pid_t parent)
{
	const struct procfs_process *oldest = NULL;

	for (const struct procfs_process *p = processes->items;
	     p < processes->items + processes->count; p++)
		if (p->parent == parent && (!oldest || p->start_ticks < oldest->start_ticks))
			oldest = p;
	return oldest ? oldest->pid : 0;
}

/* Leaves a mark on each of the job's own processes. */
static void mark_job(struct procfs_snapshot *processes, pid_t leader)
{
	struct procfs_process *first = procfs_find(processes, leader);

	if (first)
		first->mark = processes;
	procfs_spread_marks(processes);
	for (struct procfs_process *p = processes->items; p < processes->items + processes->count;
	     p++)
		if (p->mark && (is_helper(p->pid) || is_timer(p->pid) || is_timer(p->parent)))
			p->mark = NULL;
}

/* Oldest first. Within one tick, ids that lie far apart have wrapped around. */
static int compare_ages(const void *a, const void *b)
{
	const struct procfs_process *left = a, *right = b;
	const int difference = left->pid - right->pid;

	if (left->start_ticks != right->start_ticks)
		return left->start_ticks < right->start_ticks ? -1 : 1;
	return abs(difference) > PIDS_PER_TICK_MAX ? -difference : difference;
}

/* Parents first: a script that saw its child end would go on, or exit without its signal. Returns
 * why the command did not get it, or NULL. */
static const char *signal_all(struct procfs_snapshot *processes, pid_t leader, pid_t command,
			      int number)
{
	const char *error = NULL;

	mark_job(processes, leader);
	if (processes->count > 1)
		qsort(processes->items, processes->count, sizeof(*processes->items), compare_ages);
	for (uint32_t i = 0; i < processes->count; i++) {
		const struct procfs_process *p = &processes->items[i];

		if (!p->mark || kill(p->pid, number) == 0)
			continue;
		if (p->pid == command && errno != ESRCH)
			error = strerror(errno);
	}
	return error;
}

int job_signal_send(pid_t leader, char **argv)
{
	const int position = signal_name_find(argv[0]);
	struct procfs_snapshot processes;
	const char *error = NULL;
	pid_t command = leader;

	procfs_snapshot_init(&processes);
	while (command > 0 && is_helper(command))
		command = is_pulling_image(command) ? 0 : oldest_child(&processes, command);
	if (position < 0)
		error = "the worker does not know it";
	else if (command <= 0)
		error = "the job's command is not running yet";
	else if (argv[1])
		error = signal_all(&processes, leader, command, signal_name_number(position));
	else if (kill(command, signal_name_number(position)) != 0)
		error = strerror(errno);
	procfs_snapshot_fini(&processes);
	if (error)
		fprintf(stderr, "witan: cannot send %s: %s\n", argv[0], error);
	return error ? EXIT_ERROR : EXIT_OK;
}
