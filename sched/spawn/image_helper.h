/* What the keeper does for a job with an image: it opens witan-image, and offers a cache directory.
 * The rest is in the helper's arguments (sched/proto/exec/exec_strings.h). */
#pragma once

#include "sched/spawn/launch_plan.h"

#define IMAGE_CACHE_DIRECTORY "images"

/* EXEC_CAP_SUPERVISION and EXEC_CAP_IMAGE_*. If the tools are installed, this runs a trial process. */
uint32_t image_helper_capabilities(void);
/* Set `image_fd` and `image_cache` if the job needs them. On failure, sets plan->error. */
bool image_helper_prepare(struct launch_plan *plan);
/* The directory in plan->image_cache. */
const char *image_helper_cache(const struct launch_plan *plan);
