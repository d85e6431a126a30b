/* Finds this process's children in /proc and kills them. */
#include "cli/setup/reaper.h"

#include <dirent.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/types.h>
#include <unistd.h>

#include "core/os/fd.h"

/* Return the parent's pid, or 0 if the process is gone. The command name may itself contain `)`. */
static long parent_of(const char *pid)
{
	char path[64], text[512];
	long parent = 0;

	snprintf(path, sizeof(path), "/proc/%.20s/stat", pid);
	read_file_string(path, text, sizeof(text));
	const char *name_end = strrchr(text, ')');
	return name_end && sscanf(name_end, ") %*c %ld", &parent) == 1 ? parent : 0;
}

uint32_t reaper_kill_children(void)
{
	DIR *proc = opendir("/proc");
	const struct dirent *entry;
	uint32_t count = 0;

	while (proc && (entry = readdir(proc))) {
		if (entry->d_name[0] < '1' || entry->d_name[0] > '9' ||
		    parent_of(entry->d_name) != getpid())
			continue;
		kill((pid_t)atol(entry->d_name), SIGKILL);
		count++;
	}
	if (proc)
		closedir(proc);
	return count;
}
