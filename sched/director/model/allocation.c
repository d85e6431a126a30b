/* Arithmetic on job sizes and on the room that workers have left. */
#include "sched/director/model/allocation.h"

#include <sys/param.h>

#include "sched/shared/job/launch.h"

/* Above any machine's size, and low enough that the sum for a worker cannot overflow. */
#define AMOUNT_MAX (UINT64_C(1) << 50)

static int64_t amount_of(uint64_t value)
{
	return (int64_t)(value < AMOUNT_MAX ? value : AMOUNT_MAX);
}

uint64_t job_size_duration_us(const struct job_spec *spec, uint32_t step)
{
	return 1000 * (uint64_t)amount_of(job_spec_slot_time_ms(spec, step));
}

struct job_size job_size_of(const struct job_spec *spec, struct resource_set *named)
{
	struct job_size size = {.cpu_percent = job_spec_cpu_percent(spec),
				.exclusive = spec->exclusive,
				.preemptible = spec->preemptible,
				.never_preempts = job_spec_is_exec(spec),
				.is_admin_exec = spec->is_admin_exec,
				.is_packing_job = launch_is_packing_job(spec),
				.is_always = spec->always,
				.duration_us = job_size_duration_us(spec, 0),
				.memory = amount_of(spec->exec_options.limits.memory)};

	if (spec->resources[0] && !resource_set_parse_request(spec->resources, named))
		size.named = named;
	return size;
}

struct job_size job_size_of_whole(const struct job_spec *spec, struct resource_set *named)
{
	struct job_size size = job_size_of(spec, named);

	size.layouts = spec->layouts;
	if (job_spec_is_gang(spec)) {
		size.nodes = spec->nodes ? spec->nodes : 1;
		size.tasks_per_node = job_spec_task_count(spec) / size.nodes;
	}
	return size;
}

struct job_size job_size_per_node(const struct job_size *size, struct resource_set *named)
{
	const uint32_t count = size->nodes ? size->tasks_per_node : 1;
	struct job_size total = *size;

	total.is_per_node = true;
	total.cpu_percent *= count;
	total.memory *= count;
	if (!size->named || count == 1)
		return total;
	*named = *size->named;
	for (uint32_t i = 0; i < named->count; i++) {
		const uint64_t units = (uint64_t)named->items[i].count * count;

		named->items[i].count = units < UINT32_MAX ? (uint32_t)units : UINT32_MAX;
	}
	total.named = named;
	return total;
}

struct job_size job_size_with_nodes(const struct job_size *size, uint32_t nodes,
				    struct resource_set *named)
{
	const struct job_layouts *layouts = &size->layouts;
	struct job_size out = *size;

	out.nodes = nodes > 1 ? nodes : 0;
	out.tasks_per_node = nodes > 1;
	out.cpu_percent = amount_of(
		job_layouts_scale(layouts, (uint64_t)size->cpu_percent, size->nodes, nodes));
	if (layouts->scales_memory)
		out.memory = amount_of(
			job_layouts_scale(layouts, (uint64_t)size->memory, size->nodes, nodes));
	if (!size->named)
		return out;
	*named = *size->named;
	for (uint32_t i = 0; i < named->count; i++)
		named->items[i].count = (uint32_t)job_layouts_scale(layouts, named->items[i].count,
								    size->nodes, nodes);
	out.named = named;
	return out;
}

int job_size_compare(const struct job_size *a, const struct job_size *b)
{
	const int layouts_order = job_layouts_compare(&a->layouts, &b->layouts);

	if (layouts_order != 0)
		return layouts_order;
	if (a->nodes != b->nodes)
		return a->nodes < b->nodes ? -1 : 1;
	if (a->tasks_per_node != b->tasks_per_node)
		return a->tasks_per_node < b->tasks_per_node ? -1 : 1;
	if (a->exclusive != b->exclusive)
		return a->exclusive - b->exclusive;
	if (a->preemptible != b->preemptible)
		return a->preemptible - b->preemptible;
	if (a->never_preempts != b->never_preempts)
		return a->never_preempts - b->never_preempts;
	if (a->is_admin_exec != b->is_admin_exec)
		return a->is_admin_exec - b->is_admin_exec;
	if (a->is_packing_job != b->is_packing_job)
		return a->is_packing_job - b->is_packing_job;
	if (a->is_always != b->is_always)
		return a->is_always - b->is_always;
	if (a->cpu_percent != b->cpu_percent)
		return a->cpu_percent < b->cpu_percent ? -1 : 1;
	if (a->memory != b->memory)
		return a->memory < b->memory ? -1 : 1;
	if (a->duration_us != b->duration_us)
		return a->duration_us < b->duration_us ? -1 : 1;
	if (!a->named || !b->named)
		return (a->named != NULL) - (b->named != NULL);
	return resource_set_compare(a->named, b->named);
}

struct job_size job_size_beyond(const struct job_size *size, const struct job_size *other,
				struct resource_set *named)
{
	struct job_size rest = *size;

	rest.cpu_percent -= MIN(size->cpu_percent, other->cpu_percent);
	rest.memory -= MIN(size->memory, other->memory);
	named->count = 0;
	for (uint32_t i = 0; size->named && i < size->named->count; i++) {
		struct resource item = size->named->items[i];
		const struct resource *had =
			other->named ? resource_set_find(other->named, item.name) : NULL;

		item.count -= had ? MIN(had->count, item.count) : 0;
		if (item.count > 0)
			named->items[named->count++] = item;
	}
	rest.named = named->count > 0 ? named : NULL;
	return rest;
}

bool job_size_exceeds(const struct job_size *size, const struct resources *capacity)
{
	return (capacity->cpu_percent && size->cpu_percent > amount_of(capacity->cpu_percent)) ||
	       (capacity->memory && size->memory > amount_of(capacity->memory));
}

bool job_size_runs_alone(const struct job_size *size, const struct resources *capacity)
{
	return size->exclusive || job_size_exceeds(size, capacity);
}

struct job_size job_size_of_worker(const struct job_size *size, const struct resources *capacity)
{
	struct job_size whole = *size;

	if (!resources_any(capacity)) /* absent in older records */
		return whole;
	whole.is_per_node = true;
	whole.cpu_percent = amount_of(capacity->cpu_percent);
	whole.memory = amount_of(capacity->memory);
	whole.named = &capacity->named;
	return whole;
}

/* --- Room --- */

struct room room_of(const struct resources *capacity)
{
	struct room room = {.cpu_percent = capacity->cpu_percent ? amount_of(capacity->cpu_percent)
								 : INT64_MAX,
			    .memory = capacity->memory ? amount_of(capacity->memory) : INT64_MAX};

	for (uint32_t i = 0; i < capacity->named.count; i++)
		room.units[i] = capacity->named.items[i].count;
	return room;
}

void room_subtract(struct room *room, const struct resources *capacity, const struct job_size *size)
{
	const struct resource_set *offered = &capacity->named;

	room->cpu_percent -= size->cpu_percent;
	room->memory -= size->memory;
	for (uint32_t i = 0; size->named && i < offered->count; i++) {
		const struct resource *used =
			resource_set_find(size->named, offered->items[i].name);

		if (used)
			room->units[i] -= used->count;
	}
}

int64_t room_units(const struct room *room, const struct resources *capacity, const char *name)
{
	const struct resource *offered = resource_set_find(&capacity->named, name);

	return offered ? room->units[offered - capacity->named.items] : 0;
}

bool room_fits(const struct room *room, const struct resources *capacity,
	       const struct job_size *size)
{
	if ((size->cpu_percent && size->cpu_percent > room->cpu_percent) ||
	    (size->memory && size->memory > room->memory))
		return false;
	for (uint32_t i = 0; size->named && i < size->named->count; i++)
		if (size->named->items[i].count >
		    room_units(room, capacity, size->named->items[i].name))
			return false;
	return true;
}

/* --- Allocations --- */

void allocations_refresh(struct worker_allocations *all, const struct resources *capacity)
{
	const struct allocation *allocation;

	all->free = room_of(capacity);
	all->exclusive = false;
	LIST_FOREACH (allocation, &all->list, link) {
		room_subtract(&all->free, capacity, allocation->size);
		all->exclusive = all->exclusive || job_size_runs_alone(allocation->size, capacity);
	}
}

static uint64_t free_devices(const struct worker_allocations *all, const struct resources *capacity,
			     const char *name)
{
	const struct resource *offered = resource_set_find(&capacity->named, name);
	uint64_t devices = offered ? offered->devices : 0;
	const struct allocation *allocation;

	LIST_FOREACH (allocation, &all->list, link) {
		const struct resource_set *named = allocation->size->named;
		const struct resource *used = named ? resource_set_find(named, name) : NULL;

		if (used)
			devices &= ~allocation->devices.masks[used - named->items];
	}
	return devices;
}

uint64_t device_mask_lowest(uint64_t devices, uint32_t count)
{
	uint64_t rest = devices;

	for (; rest && count > 0; count--)
		rest &= rest - 1;
	return devices & ~rest;
}

struct device_masks allocations_pick_devices(const struct worker_allocations *all,
					     const struct resources *capacity,
					     const struct job_size *size)
{
	struct device_masks picked = {{0}};

	for (uint32_t i = 0; size->named && i < size->named->count; i++)
		picked.masks[i] =
			device_mask_lowest(free_devices(all, capacity, size->named->items[i].name),
					   size->named->items[i].count);
	return picked;
}
