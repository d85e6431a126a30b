/* What this node's worker offers to jobs, from its settings and the size of the machine. */
#pragma once

#include "core/base/gpu_list.h"
#include "core/config/config.h"
#include "sched/shared/proto/resources.h"

/* See machine_size_detect(). */
typedef void machine_size_fn(const char *job_cgroup, uint64_t *cpu_percent, uint64_t *memory);

/* With `detect` NULL, CPU and memory are unlimited unless they are configured. */
struct resources node_capacity(const struct config *config, machine_size_fn *detect);
