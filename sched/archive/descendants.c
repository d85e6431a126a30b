/* All are stopped before any is killed, or the reader of a pipe could act on its end. */
#include "sched/archive/descendants.h"

#include <glob.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/grow.h"

struct pid_list {
	pid_t *items;
	size_t count, capacity;
};

static void stop_listed(const char *path, struct pid_list *stopped)
{
	FILE *file = fopen(path, "re");
	char word[16];

	if (!file)
		return;
	while (fscanf(file, "%15s", word) == 1) {
		const pid_t pid = (pid_t)strtol(word, NULL, 10);

		if (pid <= 0 || kill(pid, SIGSTOP) != 0)
			continue;
		GROW(stopped->items, stopped->capacity, stopped->count + 1, 16);
		stopped->items[stopped->count++] = pid;
	}
	fclose(file);
}

static void stop_children(pid_t parent, struct pid_list *stopped)
{
	char pattern[64];
	glob_t threads;

	snprintf(pattern, sizeof(pattern), "/proc/%d/task/*/children", (int)parent);
	if (glob(pattern, GLOB_NOSORT, NULL, &threads) != 0)
		return;
	for (size_t i = 0; i < threads.gl_pathc; i++)
		stop_listed(threads.gl_pathv[i], stopped);
	globfree(&threads);
}

/* Returns whether it has found any. */
static bool kill_all(void)
{
	struct pid_list stopped = {0};

	stop_children(getpid(), &stopped);
	for (size_t i = 0; i < stopped.count; i++)
		stop_children(stopped.items[i], &stopped);
	/* Children first: a process group that loses its parent would be continued. */
	for (size_t i = stopped.count; i-- > 0;)
		kill(stopped.items[i], SIGKILL);
	free(stopped.items);
	return stopped.count > 0;
}

void descendants_kill(pid_t child)
{
	(void)kill_all();
	kill(child, SIGKILL);
	/* Those that were being created are adopted by this process. */
	do {
		wait(NULL);
		while (waitpid(-1, NULL, WNOHANG) > 0)
			continue;
	} while (kill_all());
}
