/* The environment variables that tell a job which devices it has. */
#ifndef SCHED_WORKER_DEVICE_ENV_H
#define SCHED_WORKER_DEVICE_ENV_H

#include "core/proto/resource_set.h"

#define GPU_VARIABLE "CUDA_VISIBLE_DEVICES="

/* Encode WITAN_RESOURCE_NAME and WITAN_DEVICES_NAME for each resource, and GPU_VARIABLE if there
 * are GPUs. Returns the number of variables. With `p` NULL, only count. */
uint32_t device_env_encode(struct pack *p, const struct resource_set *assigned);

#endif
