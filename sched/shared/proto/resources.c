/* Encoding and display of resource amounts. */
#include "sched/shared/proto/resources.h"

#include <stdio.h>

#include "core/base/must.h"

enum { RESOURCES_FIELDS = 3 };

bool resources_equal(const struct resources *a, const struct resources *b)
{
	return a->cpu_percent == b->cpu_percent && a->memory == b->memory &&
	       resource_set_compare(&a->named, &b->named) == 0;
}

void resources_encode(struct pack *p, const struct resources *resources)
{
	pack_array(p, RESOURCES_FIELDS);
	pack_u64(p, resources->cpu_percent);
	pack_u64(p, resources->memory);
	resource_set_encode(p, &resources->named);
}

void resources_decode(struct unpack *u, struct resources *out)
{
	const uint32_t n = unpack_array(u, RESOURCES_FIELDS);

	out->cpu_percent = unpack_u64(u);
	out->memory = unpack_u64(u);
	resource_set_decode(u, &out->named);
	unpack_skip(u, n - RESOURCES_FIELDS);
}

struct text_short resources_cpu_text(uint64_t cpu_percent)
{
	struct text_short out;

	snprintf(out.s, sizeof(out.s), "%.10g", (double)cpu_percent / 100);
	return out;
}

struct text_short resources_memory_text(uint64_t bytes)
{
	struct text_short out;
	uint32_t unit = 0;

	if (bytes < 1024)
		return text_size(bytes);
	for (; unit < 3 && bytes >= 1024 * 1024; unit++)
		bytes /= 1024;
	const uint64_t tenths = bytes * 10 / 1024;
	snprintf(out.s, sizeof(out.s), "%.10g%ciB", (double)tenths / 10, "KMGT"[unit]);
	return out;
}

/* The number of masks up to the last one that is not empty. */
static uint32_t used_masks(const struct device_masks *devices)
{
	uint32_t count = JOB_RESOURCES_MAX;

	while (count > 0 && devices->masks[count - 1] == 0)
		count--;
	return count;
}

bool device_masks_any(const struct device_masks *devices)
{
	return used_masks(devices) > 0;
}

void device_masks_encode(struct pack *p, const struct device_masks *devices)
{
	const uint32_t count = used_masks(devices);

	pack_array(p, count);
	for (uint32_t i = 0; i < count; i++)
		pack_u64(p, devices->masks[i]);
}

struct device_masks device_masks_decode(struct unpack *u)
{
	struct device_masks devices = {{0}};
	const uint32_t count = unpack_array_in(u, 0, JOB_RESOURCES_MAX);

	for (uint32_t i = 0; i < count; i++)
		devices.masks[i] = unpack_u64(u);
	return devices;
}

void device_masks_apply(const struct device_masks *devices, const char *request,
			struct resource_set *out)
{
	const char *error = resource_set_parse_request(request, out);

	must(!error);
	for (uint32_t i = 0; i < out->count; i++)
		out->items[i].devices = devices->masks[i];
}
