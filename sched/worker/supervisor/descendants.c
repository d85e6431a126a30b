/* All are stopped before any is killed, or the reader of a pipe could act on its end. */
#include "sched/worker/supervisor/descendants.h"

#include <glob.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/grow.h"
#include "core/os/fd.h"
#include "sched/worker/os/procfs.h"

/* A millisecond apart. Afterwards the processes are killed even if some still run. */
#define WALKS_MAX 1000u

/* The processes that one walk has found, parents first. */
struct walk {
	pid_t *items;
	size_t count, capacity;
	bool has_running; /* a thread had yet to stop, and may be creating a process */
};

static bool is_running(const char *thread)
{
	char path[64], text[64];

	snprintf(path, sizeof(path), "%s/stat", thread);
	(void)read_file_string(path, text, sizeof(text));
	const char *name_end = strrchr(text, ')');

	return name_end && strncmp(name_end, ") R", strlen(") R")) == 0;
}

static void stop(pid_t pid, struct walk *walk)
{
	if (pid <= 0 || kill(pid, SIGSTOP) != 0)
		return;
	GROW(walk->items, walk->capacity, walk->count + 1, 16);
	walk->items[walk->count++] = pid;
}

/* This works even if /proc lists no children. */
static void stop_own_children(struct walk *walk)
{
	struct procfs_snapshot processes;

	procfs_snapshot_init_adopted(&processes);
	for (uint32_t i = 0; i < processes.count; i++)
		if (processes.items[i].parent == getpid())
			stop(processes.items[i].pid, walk);
	procfs_snapshot_fini(&processes);
}

static void stop_children(const char *thread, struct walk *walk)
{
	char path[64], word[16];

	snprintf(path, sizeof(path), "%s/children", thread);
	FILE *file = fopen(path, "re");

	if (!file)
		return;
	while (fscanf(file, "%15s", word) == 1)
		stop((pid_t)strtol(word, NULL, 10), walk);
	fclose(file);
}

static void visit(pid_t pid, struct walk *walk)
{
	char pattern[64];
	glob_t threads;

	snprintf(pattern, sizeof(pattern), "/proc/%d/task/*", (int)pid);
	if (glob(pattern, GLOB_NOSORT, NULL, &threads) != 0)
		return;
	for (size_t i = 0; i < threads.gl_pathc; i++) {
		if (is_running(threads.gl_pathv[i]))
			walk->has_running = true;
		stop_children(threads.gl_pathv[i], walk);
	}
	globfree(&threads);
}

/* A walk misses the processes that are created or adopted meanwhile, so two have to agree. */
static void stop_all(struct walk *walk)
{
	size_t settled_count = 0;

	for (unsigned n = 0; n < WALKS_MAX; n++) {
		walk->count = 0;
		walk->has_running = false;
		stop_own_children(walk);
		for (size_t i = 0; i < walk->count; i++)
			visit(walk->items[i], walk);
		if (!walk->has_running && walk->count == settled_count)
			return;
		settled_count = walk->has_running ? 0 : walk->count;
		poll(NULL, 0, 1);
	}
}

/* Returns whether it has found any. */
static bool signal_all(int number)
{
	struct walk walk = {0};

	stop_all(&walk);
	/* Children first: a process group that loses its parent would be continued. */
	for (size_t i = walk.count; i-- > 0;) {
		kill(walk.items[i], number);
		if (number != SIGKILL)
			kill(walk.items[i], SIGCONT);
	}
	free(walk.items);
	return walk.count > 0;
}

bool descendants_remain(void)
{
	pid_t pid;

	while ((pid = waitpid(-1, NULL, WNOHANG)) > 0)
		continue;
	return pid == 0;
}

void descendants_signal(int number)
{
	(void)signal_all(number);
}

void descendants_kill(void)
{
	/* Those that were missed are adopted by this process. */
	while (descendants_remain() && signal_all(SIGKILL))
		wait(NULL);
}
