/* The names of the causes of a wait. */
#include "sched/shared/proto/wait_cause.h"

#include <string.h>

#include "core/base/must.h"

static const char *const names[WAIT_CAUSE_COUNT] = {
	[WAIT_CAUSE_NONE] = "none",
	[WAIT_CAUSE_OTHER] = "other",
	[WAIT_CAUSE_DEPENDENCY] = "dependency",
	[WAIT_CAUSE_UNMET_DEPENDENCY] = "unmet_dependency",
	[WAIT_CAUSE_UNMET_ELEMENT] = "unmet_element",
	[WAIT_CAUSE_ARRAY_STOPPED] = "array_stopped",
	[WAIT_CAUSE_ARRAY_FULL] = "array_full",
	[WAIT_CAUSE_WINDOW] = "window",
	[WAIT_CAUSE_GROUP_LIMIT] = "group_limit",
	[WAIT_CAUSE_OWNER_JOBS] = "owner_jobs",
	[WAIT_CAUSE_OWNER_CPU] = "owner_cpu",
	[WAIT_CAUSE_OWNER_MEMORY] = "owner_memory",
	[WAIT_CAUSE_OWNER_RESOURCE] = "owner_resource",
};

const char *wait_cause_name(enum wait_cause cause)
{
	must(cause < WAIT_CAUSE_COUNT);
	return names[cause];
}

enum wait_cause wait_cause_parse(const char *name)
{
	for (enum wait_cause cause = WAIT_CAUSE_NONE; cause < WAIT_CAUSE_COUNT; cause++)
		if (strcmp(name, names[cause]) == 0)
			return cause;
	return WAIT_CAUSE_NONE;
}
