/* Replaces the UUIDs in a job's CUDA_VISIBLE_DEVICES by numbers, if its GPUs were detected.
 *
 * CUDA numbers only the GPUs that a process can open. That depends on the device filter, the units,
 * the job's account and the nodes in /dev, so the job's own process tests them just before exec.
 * Wherever a number could select another job's GPU, the UUIDs stay. */
#pragma once

#include "core/os/gpu_detect.h"

#define CUDA_DEVICES_PREFIX "CUDA_VISIBLE_DEVICES="

struct gpu_numbers {
	const char **entry; /* the variable in the job's environment; NULL: it stays as it is */
	uint64_t reserved;
	uint32_t count;
	struct gpu_path paths[GPUS_MAX];
	char text[sizeof(CUDA_DEVICES_PREFIX) + GPUS_MAX * sizeof("63")];
};

/* In the parent. `numbers` borrows `env`. */
void gpu_numbers_prepare(struct gpu_numbers *numbers, const char **env);
/* In the child, once it has the job's cgroup and account. Neither allocates nor takes locks. */
void gpu_numbers_apply(struct gpu_numbers *numbers);
