/* Formats what workers offer, and what jobs have reserved and used. */
#include "sched/director/rpc/resource_cells.h"

#include <stdio.h>

#include "sched/director/rpc/cells.h"
#include "sched/director/rpc/job_kinds.h"

#define ITEM_TEXT_MAX (64u + sizeof(struct device_list_text))

static struct resources reserved_on(const struct worker_entry *worker)
{
	const struct room all = room_of(&worker->capacity), *left = &worker->allocations.free;
	struct resources reserved = {.cpu_percent = (uint64_t)(all.cpu_percent - left->cpu_percent),
				     .memory = (uint64_t)(all.memory - left->memory),
				     .named = worker->capacity.named};

	for (uint32_t i = 0; i < reserved.named.count; i++)
		reserved.named.items[i].count = (uint32_t)(all.units[i] - left->units[i]);
	return reserved;
}

static void add_fraction(struct listing_builder *listing, struct text_short (*format)(uint64_t),
			 uint64_t reserved, uint64_t total)
{
	if (total)
		listing_format(listing, "%s/%s", format(reserved).s, format(total).s);
	else
		listing_nil(listing);
}

static void add_counts(struct listing_builder *listing, const struct resource_set *set)
{
	listing_list(listing, set->count);
	for (uint32_t i = 0; i < set->count; i++)
		listing_format(listing, "%s=%u", set->items[i].name, set->items[i].count);
}

void resource_cells_worker(const struct director *d, struct listing_builder *listing,
			   const struct worker_entry *worker)
{
	const struct resources reserved = reserved_on(worker), *total = &worker->capacity;
	char text[WORKER_RESOURCES_MAX * ITEM_TEXT_MAX] = "";
	size_t len = 0;

	add_fraction(listing, resources_cpu_text, reserved.cpu_percent, total->cpu_percent);
	add_fraction(listing, resources_memory_text, reserved.memory, total->memory);
	for (uint32_t i = 0; i < total->named.count; i++)
		len += (size_t)snprintf(text + len, sizeof(text) - len, "%s%s=%u/%u", i ? "," : "",
					total->named.items[i].name, reserved.named.items[i].count,
					total->named.items[i].count);
	rpc_cell_optional_text(listing, text);
	job_kinds_add_cell(d, listing, worker);
}

void resource_cells_worker_data(struct listing_builder *listing, const struct worker_entry *worker)
{
	const struct resources reserved = reserved_on(worker);

	listing_u64(listing, reserved.cpu_percent);
	rpc_cell_optional_u64(listing, worker->capacity.cpu_percent);
	listing_u64(listing, reserved.memory);
	rpc_cell_optional_u64(listing, worker->capacity.memory);
	add_counts(listing, &reserved.named);
	add_counts(listing, &worker->capacity.named);
}

/* Parallel steps have devices of their own, and a waiting job has none. */
static struct resource_set named_resources(const struct job *job)
{
	const struct device_masks none = {{0}};
	const bool placed = !id_is_none(job->worker) && job->parallel_steps.len == 0;
	struct resource_set set;

	device_masks_apply(placed ? &job->devices : &none, job->spec.resources, &set);
	return set;
}

static bool has_usage(const struct job *job)
{
	return job->usage.cpu_us || job->usage.peak_memory;
}

void resource_cell_limits(struct listing_builder *listing, const struct job *job)
{
	const struct resource_set set = named_resources(job);
	char text[(1 + JOB_RESOURCES_MAX) * ITEM_TEXT_MAX];
	size_t len = (size_t)snprintf(text, sizeof(text), "%s",
				      resource_limits_text(&job->spec.exec_options.limits).s);

	for (uint32_t i = 0; i < set.count; i++) {
		len += (size_t)snprintf(text + len, sizeof(text) - len, "%s%s=%u", len ? " " : "",
					set.items[i].name, set.items[i].count);
		if (set.items[i].devices)
			len += (size_t)snprintf(text + len, sizeof(text) - len, " (devices %s)",
						device_list_text(set.items[i].devices).s);
	}
	listing_text(listing, text);
}

void resource_cells_job(struct listing_builder *listing, const struct job *job)
{
	if (has_usage(job))
		listing_format(listing, "%.3fs", (double)job->usage.cpu_us / 1e6);
	else
		listing_nil(listing);
	const struct text_short peak = resources_memory_text(job->usage.peak_memory);
	rpc_cell_optional_text(listing, job->usage.peak_memory ? peak.s : "");
}

void resource_cells_job_data(struct listing_builder *listing, const struct job *job)
{
	const struct resource_set set = named_resources(job);

	add_counts(listing, &set);
	if (has_usage(job))
		listing_u64(listing, job->usage.cpu_us / 1000);
	else
		listing_nil(listing);
	rpc_cell_optional_u64(listing, job->usage.peak_memory);
}
