/* Amounts of CPU, memory and named resources, as workers and the director exchange them. */
#pragma once

#include "core/base/text.h"
#include "core/proto/resource_set.h"

/* A worker's capacity. If it is all zero, CPU and memory count as unlimited. */
struct resources {
	uint64_t cpu_percent; /* 100 per core */
	uint64_t memory;      /* bytes */
	struct resource_set named;
};

static inline bool resources_any(const struct resources *resources)
{
	return resources->cpu_percent || resources->memory || resources->named.count;
}

bool resources_equal(const struct resources *a, const struct resources *b);
void resources_encode(struct pack *p, const struct resources *resources);
void resources_decode(struct unpack *u, struct resources *out);

/* For display: cores like 2 or 0.25, and sizes rounded down like 23.4GiB. */
struct text_short resources_cpu_text(uint64_t cpu_percent);
struct text_short resources_memory_text(uint64_t bytes);

/* The devices of an attempt: one mask for each named resource of its job, in order. */
struct device_masks {
	uint64_t masks[JOB_RESOURCES_MAX];
};

bool device_masks_any(const struct device_masks *devices);
void device_masks_encode(struct pack *p, const struct device_masks *devices);
struct device_masks device_masks_decode(struct unpack *u);
/* Combine a job's valid request with the devices that it was given. */
void device_masks_apply(const struct device_masks *devices, const char *request,
			struct resource_set *out);

/* What an attempt or a job has consumed; zero if unknown. */
struct resource_usage {
	uint64_t cpu_us;
	uint64_t peak_memory; /* bytes */
};
