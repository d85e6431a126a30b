/* All are stopped before any is killed, or the reader of a pipe could act on its end. */
#include "sched/archive/descendants.h"

#include <glob.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/grow.h"
#include "core/os/fd.h"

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

static void stop_children(const char *thread, struct walk *walk)
{
	char path[64], word[16];

	snprintf(path, sizeof(path), "%s/children", thread);
	FILE *file = fopen(path, "re");

	if (!file)
		return;
	while (fscanf(file, "%15s", word) == 1) {
		const pid_t pid = (pid_t)strtol(word, NULL, 10);

		if (pid <= 0 || kill(pid, SIGSTOP) != 0)
			continue;
		GROW(walk->items, walk->capacity, walk->count + 1, 16);
		walk->items[walk->count++] = pid;
	}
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
		if (pid != getpid() && is_running(threads.gl_pathv[i]))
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
		visit(getpid(), walk);
		for (size_t i = 0; i < walk->count; i++)
			visit(walk->items[i], walk);
		if (!walk->has_running && walk->count == settled_count)
			return;
		settled_count = walk->has_running ? 0 : walk->count;
		poll(NULL, 0, 1);
	}
}

/* Returns whether it has found any. */
static bool kill_all(void)
{
	struct walk walk = {0};

	stop_all(&walk);
	/* Children first: a process group that loses its parent would be continued. */
	for (size_t i = walk.count; i-- > 0;)
		kill(walk.items[i], SIGKILL);
	free(walk.items);
	return walk.count > 0;
}

void descendants_kill(pid_t child)
{
	(void)kill_all();
	kill(child, SIGKILL);
	/* Those that were missed are adopted by this process. */
	do {
		wait(NULL);
		while (waitpid(-1, NULL, WNOHANG) > 0)
			continue;
	} while (kill_all());
}
