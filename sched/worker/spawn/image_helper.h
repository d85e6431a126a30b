/* What the keeper does for a job with an image: it opens witan-image, and offers a cache directory.
 * The rest is in the helper's arguments (sched/shared/proto/exec/exec_strings.h). */
#pragma once

#include "sched/worker/spawn/launch_plan.h"

/* EXEC_CAP_SUPERVISION, EXEC_CAP_IMAGE_* and EXEC_NO_IMAGE_WITH_FILES. If the tools are installed,
 * each program that supervises jobs creates a trial container. */
uint32_t image_helper_capabilities(void);

enum tool_result { TOOL_WORKS, TOOL_FAILS, TOOL_UNREACHABLE };
/* Runs the program at `path` as some kind of job. */
typedef enum tool_result tool_trial(void *context, const char *path);

/* Whether that kind of job can run skopeo and umoci. Warns of a tool that is skipped. */
bool image_helper_tools_work(bool is_for_another_user, tool_trial *trial, void *context);

/* Set `image_fd` and `image_cache` if the job needs them. On failure, sets plan->error. */
bool image_helper_prepare(struct launch_plan *plan);
/* The directory in plan->image_cache. */
const char *image_helper_cache(const struct launch_plan *plan);
/* The entry of the job's environment that says where the tools are. Returns `entry`. */
const char *image_helper_list_tools(const struct launch_plan *plan, char entry[IMAGE_TOOLS_SIZE]);
/* Only set `plan->image_fd`. */
bool image_helper_open(struct launch_plan *plan);
