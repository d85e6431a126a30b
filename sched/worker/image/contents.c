/* The default binds and the environment of a container. */
#include "sched/worker/image/contents.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"
#include "sched/worker/image/cdi.h"
#include "sched/worker/os/loader_variables.h"

#define DEFAULT_PATH "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

/* The job's own variables take precedence. */
static void add_image_variables(const struct image_config *config)
{
	for (size_t i = json_array_size(config->env); i-- > 0;) {
		const char *entry = json_string_value(json_array_get(config->env, i));
		const size_t len = strcspn(entry, "=");
		char *name = must_strndup(entry, len);

		if (entry[len])
			(void)setenv(name, entry + len + 1, false);
		free(name);
	}
}

bool contents_prepare(const struct image_config *config, const struct image_user *user,
		      struct binds *binds)
{
	/* All of /dev: the account's permissions and the job's cgroup decide what it can open. */
	binds_add(binds, BYTES("/dev"), BYTES("/dev"), false);
	binds_add(binds, BYTES("/proc"), BYTES("/proc"), false);
	binds_add(binds, BYTES("/sys"), BYTES("/sys"), false);
	binds_add(binds, BYTES("."), BYTES(CONTAINER_JOB_DIRECTORY), false);

	cache_unset_variables();
	unsetenv(IMAGE_TOOLS_VARIABLE);
	loader_variables_restore("");
	add_image_variables(config);
	setenv("PATH", DEFAULT_PATH, false);
	const char *home = getenv("HOME");

	setenv("HOME", user->home, home && !home[0]);
	return cdi_add_gpus(binds);
}
