/* Applies the capacity and overcommit settings. */
#include "net/node/capacity.h"

#include "core/base/must.h"

/* Rounds up, because 0 means unlimited. */
static uint64_t percent_of(uint64_t amount, uint32_t percent)
{
	return (amount * percent + 99) / 100;
}

struct resources node_capacity(const struct config *config, machine_size_fn *detect)
{
	struct resources capacity = {0};
	const char *error = resource_set_parse_offer(config->resources, &capacity.named);

	must(!error); /* the configuration has been checked */
	if (detect)
		detect(config->job_cgroup, &capacity.cpu_percent, &capacity.memory);
	if (config->cpus)
		capacity.cpu_percent = UINT64_C(100) * config->cpus;
	if (config->memory)
		capacity.memory = config->memory;
	capacity.cpu_percent = percent_of(capacity.cpu_percent, config->cpu_overcommit_percent);
	capacity.memory = percent_of(capacity.memory, config->memory_overcommit_percent);
	return capacity;
}
