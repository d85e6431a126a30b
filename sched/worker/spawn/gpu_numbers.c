/* Tests NVIDIA's device nodes, and writes the numbers. */
#include "sched/worker/spawn/gpu_numbers.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/text.h"
#include "core/os/gpu_detect.h"

static const char **find_entry(const char **env, const char *prefix)
{
	for (; *env != NULL; env++)
		if (text_has_prefix(*env, prefix))
			return env;
	return NULL;
}

static bool has_pci_order(const char **env)
{
	const char **order = find_entry(env, "CUDA_DEVICE_ORDER=");

	return order && strcmp(*order, "CUDA_DEVICE_ORDER=" GPU_PCI_ORDER) == 0;
}

void gpu_numbers_prepare(struct gpu_numbers *numbers, const char **env)
{
	const char **ids = find_entry(env, GPU_IDS_VARIABLE "=");

	numbers->entry = NULL;
	if (!ids || !has_pci_order(env))
		return;
	struct gpu_list *gpus = gpu_detect();

	if (gpus && gpus->vendor == GPU_NVIDIA) {
		numbers->entry = find_entry(env, CUDA_DEVICES_PREFIX);
		numbers->reserved = gpu_list_find_uuids(gpus, *ids + strlen(GPU_IDS_VARIABLE "="));
		numbers->count = gpus->count;
		for (uint32_t i = 0; i < gpus->count; i++)
			numbers->paths[i] = gpu_device_path(GPU_NVIDIA, &gpus->items[i]);
	}
	free(gpus);
}

static uint64_t find_openable(const struct gpu_numbers *numbers)
{
	uint64_t openable = 0;

	for (uint32_t i = 0; i < numbers->count; i++)
		if (gpu_device_access(numbers->paths[i].s) == 0)
			openable |= UINT64_C(1) << i;
	/* Without any node, CUDA either fails or has all of them created. */
	return openable ? openable : UINT64_MAX;
}

void gpu_numbers_apply(struct gpu_numbers *numbers)
{
	if (!numbers->entry)
		return;
	const uint64_t mask = gpu_list_renumber(numbers->reserved, find_openable(numbers));

	if (mask == 0)
		return;
	char *end = stpcpy(numbers->text, CUDA_DEVICES_PREFIX);

	for (uint32_t number = 0; number < GPUS_MAX; number++) {
		if (!(mask >> number & 1))
			continue;
		if (number >= 10)
			*end++ = (char)('0' + number / 10);
		*end++ = (char)('0' + number % 10);
		*end++ = ',';
	}
	end[-1] = '\0';
	*numbers->entry = numbers->text;
}
