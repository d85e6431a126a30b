/* The GPUs of a machine. A GPU's position in the list is its device number in `resources`. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "core/base/limits.h"

#define GPU_UUID_SIZE 41u
#define GPUS_MAX      64u /* the bits of a device mask */

enum gpu_vendor { GPU_NVIDIA, GPU_AMD };

struct gpu {
	char uuid[GPU_UUID_SIZE]; /* GPU-…, as CUDA and ROCm accept it; empty if it has none */
	char model[NAME_MAX_LEN + 1];
	uint64_t memory;       /* bytes; 0 if unknown */
	uint32_t major, minor; /* of its character device */
};

struct gpu_list {
	enum gpu_vendor vendor;
	uint32_t count;
	struct gpu items[GPUS_MAX];
};

/* Denying a job some GPUs renumbers the others, so that needs UUIDs. `list` may be NULL. */
static inline bool gpu_list_has_uuids(const struct gpu_list *list)
{
	for (uint32_t i = 0; list && i < list->count; i++)
		if (list->items[i].uuid[0] == '\0')
			return false;
	return list && list->count > 0;
}
