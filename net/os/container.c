/* Recognizes the three ways in which container runtimes start a main process. */
#include "net/os/container.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/os/fd.h"

/* These exit with their first child. */
static bool is_container_init(const char *name)
{
	static const char *const names[] = {"catatonit",   "docker-init", "dumb-init",
					    "podman-init", "tini",        "tini-static"};

	for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++)
		if (strcmp(name, names[i]) == 0)
			return true;
	return false;
}

/* Orphans that process 1 has adopted come later in the list. */
static bool is_first_child_of_init(void)
{
	char children[32];

	(void)read_file_string("/proc/1/task/1/children", children, sizeof(children));
	return strtol(children, NULL, 10) == getpid();
}

bool container_ends_with_this_process(void)
{
	char init[32];

	if (getpid() == 1)
		return true;
	(void)read_file_string("/proc/1/comm", init, sizeof(init));
	init[strcspn(init, "\n")] = '\0';
	/* In a pod that shares its PID namespace, the parent is the runtime outside of it. */
	if (getppid() == 0)
		return strcmp(init, "pause") == 0;
	return is_container_init(init) && is_first_child_of_init();
}
