/* Finds GPUs in the files that NVIDIA's and AMD's kernel drivers publish. */
#pragma once

#include "core/base/gpu_list.h"

/* NVIDIA's GPUs in PCI order, as nvidia-smi numbers them, and without their memory. If there are
 * none, AMD's, in ROCm's order. The caller frees the result, which is NULL if there are no GPUs. */
struct gpu_list *gpu_detect(void);
/* Whether the machine has more than GPUS_MAX. */
bool gpu_detect_omits_some(void);
#define GPUS_OMITTED_MESSAGE                                                                       \
	"more than 64 GPUs found; the rest are not offered, and any job can open them"
