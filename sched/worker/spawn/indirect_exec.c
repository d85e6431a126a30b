/* Decides whether witan-image executes a job's command. */
#include "sched/worker/spawn/indirect_exec.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/must.h"
#include "sched/worker/spawn/exec_child.h"
#include "sched/worker/spawn/image_helper.h"

static bool is_system_program(const char *path)
{
	static const char *const directories[] = {"/usr/local/bin/",  "/usr/bin/",  "/bin/",
						  "/usr/local/sbin/", "/usr/sbin/", "/sbin/"};

	for (size_t i = 0; i < sizeof(directories) / sizeof(*directories); i++) {
		const size_t len = strlen(directories[i]);

		if (strncmp(path, directories[i], len) == 0)
			return strchr(path + len, '/') == NULL;
	}
	return false;
}

/* Wherever the search for it ends. */
static bool runs_system_program(const struct launch_plan *plan)
{
	const char *rest = exec_child_search_path(plan->env), *path;
	char buffer[PATH_MAX];

	while ((path = search_path_next(&rest, plan->spawn->argv[0], buffer)) != NULL)
		if (!is_system_program(path))
			return false;
	return true;
}

static bool may_change_own_program(void)
{
	struct stat st;

	return stat("/proc/self/exe", &st) != 0 || st.st_uid == geteuid() ||
	       (st.st_mode & (S_IWGRP | S_IWOTH));
}

bool indirect_exec_prepare(struct launch_plan *plan)
{
	const char *const *argv = plan->spawn->argv;
	size_t count = 0;

	if (plan->sandbox == NULL || runs_system_program(plan) || !may_change_own_program())
		return true;
	if (!image_helper_open(plan))
		return false;
	while (argv[count] != NULL)
		count++;
	plan->indirect_argv = must_calloc(2 + count + 1, sizeof(*argv));
	plan->indirect_argv[0] = IMAGE_HELPER;
	plan->indirect_argv[1] = SANDBOX_EXEC_MODE;
	memcpy(plan->indirect_argv + 2, argv, count * sizeof(*argv));
	return true;
}
