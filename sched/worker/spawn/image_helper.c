/* Finds witan-image and its tools, and creates each account's cache directory. */
#include "sched/worker/spawn/image_helper.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/text.h"
#include "core/os/process.h"
#include "sched/worker/os/program_search.h"
#include "sched/worker/spawn/job_dirs.h"

static_assert(FILES_UPLOAD_FD + HELPER_FD_COUNT < IMAGE_HELPER_FD && IMAGE_HELPER_FD < HIGH_FD,
	      "the helper's descriptor must not overlap others");

/* Every program that sched/worker/image/tool.h is asked to run. Every image needs the first two. */
static const char *const tools[] = {"skopeo", "umoci", "curl", "gzip"};
#define REQUIRED_TOOL_COUNT 2u

static_assert(sizeof(tools) / sizeof(*tools) == IMAGE_TOOL_COUNT);

static bool has_tools(void)
{
	bool has_required = true;

	for (size_t i = 0; i < IMAGE_TOOL_COUNT; i++) {
		struct program_search search = {.name = tools[i]};

		if (!program_search_first(&search) && i < REQUIRED_TOOL_COUNT)
			has_required = false;
	}
	return has_required;
}

/* Like a pull, this takes the first that the job can execute. Every job can run the distribution's. */
static bool job_can_run(const char *name, bool is_for_another_user, tool_trial *trial,
			void *context)
{
	struct program_search search = {.name = name, .is_for_another_user = is_for_another_user};
	enum tool_result result = TOOL_UNREACHABLE;

	while (result == TOOL_UNREACHABLE && program_search_first(&search)) {
		const bool is_distributed = text_has_prefix(search.path, "/usr/bin/") ||
					    text_has_prefix(search.path, "/bin/");

		search.skipped[0] = '\0';
		result = is_distributed ? TOOL_WORKS : trial(context, search.path);
	}
	return result == TOOL_WORKS;
}

bool image_helper_tools_work(bool is_for_another_user, tool_trial *trial, void *context)
{
	bool all_work = true;

	for (size_t i = 0; i < REQUIRED_TOOL_COUNT; i++)
		all_work &= job_can_run(tools[i], is_for_another_user, trial, context);
	return all_work;
}

static bool is_installed(const char *helper)
{
	char path[PATH_MAX];

	helper_find(helper, path);
	return access(path, X_OK) == 0;
}

/* The helper explains a failure in the keeper's log. */
static bool creates_containers(const char *helper)
{
	char path[PATH_MAX], mode[] = "check";
	int status;
	pid_t pid;

	helper_find(helper, path);
	return process_spawn(&(struct process_options){.argv = (char *[]){path, mode, NULL}},
			     &pid) == 0 &&
	       waitpid(pid, &status, 0) == pid && status == 0;
}

uint32_t image_helper_capabilities(void)
{
	if (!is_installed(IMAGE_HELPER))
		return 0;
	if (!has_tools())
		return EXEC_CAP_SUPERVISION;
	if (!creates_containers(IMAGE_HELPER))
		return EXEC_CAP_SUPERVISION | EXEC_CAP_IMAGE_TOOLS;
	/* AppArmor decides for each program, and this one creates the containers of jobs with files. */
	if (is_installed(FILES_HELPER) && !creates_containers(FILES_HELPER))
		return EXEC_CAP_SUPERVISION | EXEC_CAPS_IMAGE | EXEC_NO_IMAGE_WITH_FILES;
	return EXEC_CAP_SUPERVISION | EXEC_CAPS_IMAGE;
}

const char *image_helper_cache(const struct launch_plan *plan)
{
	return plan->image_cache + sizeof(IMAGE_CACHE_VARIABLE);
}

/* DATA/images/UID. The child of an isolated job takes it over itself. */
static bool create_cache(struct launch_plan *plan)
{
	const char *out = plan->spawn->stdout_path;
	const size_t data_len = job_dirs_data_length(out);
	const char *cache = image_helper_cache(plan);
	char parent[KEEPER_TEXT_MAX + sizeof(IMAGE_CACHE_DIRECTORY)];

	snprintf(parent, sizeof(parent), "%.*s/" IMAGE_CACHE_DIRECTORY, (int)data_len, out);
	snprintf(plan->image_cache, sizeof(plan->image_cache), IMAGE_CACHE_VARIABLE "=%s/%u",
		 parent, plan->cache_uid);
	if ((mkdir(parent, 0700) != 0 && errno != EEXIST) ||
	    (mkdir(cache, 0700) != 0 && errno != EEXIST))
		return os_error_set(&plan->error, "mkdir", cache);
	if (plan->switches_user)
		job_dirs_allow_traversal(cache, data_len);
	return plan->isolated || lchown(cache, plan->user.uid, (gid_t)-1) == 0 ||
	       os_error_set(&plan->error, "chown", cache);
}

/* All places, because the job's account or sandbox may not reach the first. Each tool has a share of
 * the room, so that one cannot crowd out another. */
static void list_tool(const char *name, bool is_for_another_user, char list[IMAGE_TOOL_LIST_SIZE])
{
	struct program_search search = {.name = name, .is_for_another_user = is_for_another_user};
	const size_t room =
		IMAGE_TOOL_LIST_SIZE - sizeof(SYSTEM_PROGRAM_PATH); /* the tools' PATH */

	list[0] = '\0';
	while (program_search_next(&search))
		if (strlen(list) + 1 + strlen(search.path) < room)
			text_append_item(list, IMAGE_TOOL_LIST_SIZE, ":", search.path);
}

const char *image_helper_list_tools(const struct launch_plan *plan, char entry[IMAGE_TOOLS_SIZE])
{
	const bool is_for_another_user = plan->switches_user || plan->sandbox != NULL;
	char list[IMAGE_TOOL_LIST_SIZE];

	program_search_system_path(is_for_another_user, list);
	snprintf(entry, IMAGE_TOOLS_SIZE, IMAGE_TOOLS_VARIABLE "=%s;", list);
	for (size_t i = 0; i < IMAGE_TOOL_COUNT; i++) {
		list_tool(tools[i], is_for_another_user, list);
		text_append(entry, IMAGE_TOOLS_SIZE, "%s:", list);
	}
	return entry;
}

bool image_helper_open(struct launch_plan *plan)
{
	char path[PATH_MAX];

	helper_find(IMAGE_HELPER, path);
	return open_staged(path, O_PATH, &plan->image_fd, &plan->error);
}

bool image_helper_prepare(struct launch_plan *plan)
{
	if (!plan->spawn->is_wrapped)
		return true;
	if (!image_helper_open(plan))
		return false;
	return !plan->spawn->uses_image_cache || create_cache(plan);
}
