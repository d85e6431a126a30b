/* Kills the jobs of an earlier keeper. */
#include <dirent.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/base/limits.h"
#include "core/os/clock.h"
#include "sched/worker/keeper/os/children.h"
#include "sched/worker/os/cgroup.h"
#include "sched/worker/os/process_tree.h"

/* For all processes together, because an exec can hang on a network file system. */
#define EXEC_WAIT_US UINT64_C(1000000)

static void clear_cgroups(const char *cgroup)
{
	DIR *directory = cgroup[0] == '\0' ? NULL : opendir(cgroup);
	struct dirent *entry;
	char path[KEEPER_TEXT_MAX];

	while (directory != NULL && (entry = readdir(directory)) != NULL) {
		if (strncmp(entry->d_name, "slot-", 5) != 0)
			continue;
		int len = snprintf(path, sizeof(path), "%s/%s", cgroup, entry->d_name);
		if (len <= 0 || (size_t)len >= sizeof(path))
			continue;
		cgroup_kill(path);
		cgroup_mark_stale(path); /* it may still have an earlier job's limits */
	}
	if (directory != NULL)
		closedir(directory);
}

uint32_t children_kill_leftovers(const char *node, const char *cgroup)
{
	static char environment[JOB_TEXT_MAX];
	char entry[MARKER_SIZE];
	const struct dirent *process;
	uint32_t killed = 0;

	clear_cgroups(cgroup);
	DIR *directory = node[0] == '\0' ? NULL : opendir("/proc");

	if (directory == NULL)
		return 0;
	snprintf(entry, sizeof(entry), "WITAN_NODE=%s", node);
	const uint64_t deadline_us = clock_now_us() + EXEC_WAIT_US;

	while ((process = readdir(directory)) != NULL) {
		const pid_t pid = (pid_t)strtol(process->d_name, NULL, 10);

		if (pid <= 0)
			continue;
		const size_t len = procfs_await_environment(pid, environment, sizeof(environment),
							    deadline_us);

		if (procfs_environment_has(environment, len, entry) && pid != getpid() &&
		    pid != getppid())
			killed += kill(pid, SIGKILL) == 0;
	}
	closedir(directory);
	return killed;
}
