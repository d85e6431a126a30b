/* The GPUs of a machine. A GPU's position in the list is its device number in `resources`. */
#pragma once

#include <stdint.h>

#include "core/base/limits.h"

#define GPU_UUID_SIZE 41u
#define GPUS_MAX      64u /* the bits of a device mask */

/* For detected GPUs: the UUIDs of the job's, or their numbers on the worker if one has none. */
#define GPU_IDS_VARIABLE "WITAN_GPU_IDS"
/* The value of CUDA_DEVICE_ORDER under which CUDA counts GPUs in the order of the list. */
#define GPU_PCI_ORDER "PCI_BUS_ID"

enum gpu_vendor { GPU_NVIDIA, GPU_AMD };

struct gpu {
	char uuid[GPU_UUID_SIZE]; /* GPU-…, as CUDA and ROCm accept it; empty if it has none */
	char model[NAME_MAX_LEN + 1];
	uint64_t memory;       /* bytes; 0 if unknown */
	uint32_t simd_count;   /* AMD only */
	uint32_t major, minor; /* of its character device */
};

struct gpu_list {
	enum gpu_vendor vendor;
	uint32_t count;
	uint64_t auto_offered; /* the mask of those that `auto` has added to `resources` */
	struct gpu items[GPUS_MAX];
};

/* Masks of the GPUs whose devices jobs may not open. */
struct closed_gpus {
	uint64_t plain, isolated;
};

/* Whether the list has any GPU, and those in the mask all have a UUID. `list` may be NULL. */
static inline bool gpu_list_has_uuids(const struct gpu_list *list, uint64_t mask)
{
	for (uint32_t i = 0; list && i < list->count; i++)
		if (mask >> i & 1 && list->items[i].uuid[0] == '\0')
			return false;
	return list && list->count > 0;
}

/* The mask of the GPUs that are small, and much smaller than another of the list. */
uint64_t gpu_list_display_adapters(const struct gpu_list *list);
/* The mask of the GPUs in a comma-separated list of UUIDs; 0 if one of them is unknown. */
uint64_t gpu_list_find_uuids(const struct gpu_list *list, const char *uuids);
/* CUDA numbers the GPUs that a process can open from 0. Returns the mask of the numbers that it gives
 * to those in `reserved`, or 0 if it skips one of them, whose number would then select another. */
uint64_t gpu_list_renumber(uint64_t reserved, uint64_t openable);
