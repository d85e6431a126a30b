/* The keeper's self-test: launch a trial process exactly as a job is launched, and fall back until
 * that works. */
#pragma once

#include "sched/shared/proto/messages/self_test.h"
#include "sched/worker/spawn/exec.h"

#define SELF_TEST_NO_CGROUPS "jobs run without cgroups"

/* Try with every limit, then without limits, then without a cgroup. What had to be given up is
 * cleared in `controllers` (the launcher's) and `cgroup` (the parent of the slots, or ""). Blocks;
 * call before any job starts. */
struct self_test self_test_run(struct launcher *launcher, struct cgroup_controllers *controllers,
			       char *cgroup, const char *data_dir);
/* Launch an isolated trial process. There is no fallback. */
struct self_test self_test_isolation(struct launcher *launcher, const char *data_dir);
/* Whether such a job can run the skopeo and umoci that it would be given. Logs it if not. */
bool self_test_image_tools(struct launcher *launcher, const char *data_dir, bool isolated);
/* The mask of the GPUs of gpu_detect() that such a job may not open. */
uint64_t self_test_gpus(struct launcher *launcher, const char *data_dir, bool isolated);
