/* The sorted table of owners, and the comparison of their usage with their limits. */
#include "sched/director/model/owner_table.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/crc.h"
#include "core/base/grow.h"
#include "core/base/minmax.h"
#include "core/base/must.h"

uint32_t owner_key_hash(const char *key)
{
	return crc32c(0, bytes_str(key)) | 1;
}

static void free_owner(struct owner_entry *owner)
{
	resource_total_fini(&owner->running);
	resource_total_fini(&owner->ordinary);
	failure_streaks_fini(&owner->streaks);
	free(owner->limits);
	free(owner);
}

void owner_table_fini(struct owner_table *table)
{
	for (uint32_t i = 0; i < table->count; i++)
		free_owner(table->entries[i]);
	free(table->entries);
	free(table->defaults);
	resource_total_fini(&table->share.capacity);
	*table = (struct owner_table){0};
}

static uint32_t lower_bound(const struct owner_table *table, const char *key)
{
	uint32_t i;

	LOWER_BOUND(i, 0, table->count, strcmp(table->entries[i]->key, key) < 0);
	return i;
}

struct owner_entry *owner_table_find(const struct owner_table *table, const char *key)
{
	const uint32_t i = lower_bound(table, key);

	return i < table->count && strcmp(table->entries[i]->key, key) == 0 ? table->entries[i]
									    : NULL;
}

const struct owner_entry *owner_table_get(const struct owner_table *table, const char *key)
{
	static const struct owner_entry empty;
	const struct owner_entry *owner = owner_table_find(table, key);

	return owner ? owner : &empty;
}

struct owner_entry *owner_table_add(struct owner_table *table, const char *key)
{
	struct owner_entry *owner = owner_table_find(table, key);

	if (!owner) {
		const uint32_t i = lower_bound(table, key);

		owner = must_calloc(1, sizeof(*owner));
		snprintf(owner->key, sizeof(owner->key), "%s", key);
		owner->key_hash = owner_key_hash(owner->key);
		GROW(table->entries, table->capacity, table->count + 1, 8);
		INSERT_AT(table->entries, table->count, i, owner);
	}
	return owner;
}

void owner_table_remove_if_unused(struct owner_table *table, struct owner_entry *owner)
{
	if (!LIST_EMPTY(&owner->submitters) || owner->limits || owner->share.use > 0 ||
	    owner->streaks.count > 0)
		return;
	const uint32_t i = lower_bound(table, owner->key);

	REMOVE_AT(table->entries, table->count, i);
	free_owner(owner);
}

bool owner_table_set_limits(struct owner_table *table, struct owner_entry *owner,
			    const struct owner_limits *limits)
{
	struct owner_limits **slot = owner ? &owner->limits : &table->defaults;

	if (*slot ? owner_limits_equal(*slot, limits) : owner_limits_is_empty(limits))
		return false;
	table->record_count -= owner && *slot;
	free(*slot);
	*slot = NULL;
	if (owner_limits_is_empty(limits))
		return true;
	*slot = must_malloc(sizeof(**slot));
	**slot = *limits;
	table->record_count += owner != NULL;
	return true;
}

/* --- Limits --- */

uint64_t owner_limit(const struct owner_table *table, const struct owner_entry *owner,
		     enum limit_kind kind)
{
	return owner_limits_value(owner->limits, table->defaults, kind);
}

bool owner_has_size_limits(const struct owner_table *table, const struct owner_entry *owner)
{
	if (!owner->limits && !table->defaults)
		return false;
	return limit_is_number(owner_limit(table, owner, LIMIT_RUNNING)) ||
	       limit_is_number(owner_limit(table, owner, LIMIT_CPU)) ||
	       limit_is_number(owner_limit(table, owner, LIMIT_MEMORY)) ||
	       (owner->limits && owner->limits->resource_count > 0) ||
	       (table->defaults && table->defaults->resource_count > 0);
}

uint64_t owner_weight(const struct owner_table *table, const struct owner_entry *owner)
{
	const uint64_t weight = owner_limit(table, owner, LIMIT_WEIGHT);

	return limit_is_number(weight) ? weight : 1;
}

static struct limit_excess describe_bound(const struct owner_table *table,
					  const struct owner_entry *owner,
					  const struct resource_total *running,
					  enum owner_bound bound)
{
	if (bound >= BOUND_NAMED) {
		const uint32_t i = bound - BOUND_NAMED;
		const struct owner_limits *limits =
			i < LIMIT_RESOURCES_MAX ? owner->limits : table->defaults;
		const struct resource_limit *item = &limits->resources[i % LIMIT_RESOURCES_MAX];

		return (struct limit_excess){.bound = bound,
					     .name = item->name,
					     .limit = item->value,
					     .used = resource_total_units(running, item->name)};
	}
	const enum limit_kind kind = bound == BOUND_RUNNING ? LIMIT_RUNNING
				     : bound == BOUND_CPU   ? LIMIT_CPU
							    : LIMIT_MEMORY;

	return (struct limit_excess){.bound = bound,
				     .name = limit_infos[kind].name,
				     .unit = limit_infos[kind].unit,
				     .limit = owner_limit(table, owner, kind),
				     .used = bound == BOUND_RUNNING ? running->slots
					     : bound == BOUND_CPU   ? running->cpu_percent
								    : running->memory};
}

struct limit_excess owner_describe_bound(const struct owner_table *table,
					 const struct owner_entry *owner, enum owner_bound bound)
{
	return describe_bound(table, owner, &owner->running, bound);
}

/* The tasks of a multi-node job start together. */
static uint64_t amount_needed(const struct limit_excess *excess, const struct job_size *size)
{
	const uint64_t count =
		size->is_per_node && size->nodes ? size->nodes : job_size_tasks(size);

	if (excess->bound == BOUND_RUNNING)
		return job_size_tasks(size);
	if (excess->bound < BOUND_NAMED)
		return count *
		       (uint64_t)(excess->bound == BOUND_CPU ? size->cpu_percent : size->memory);
	const struct resource *item =
		size->named ? resource_set_find(size->named, excess->name) : NULL;

	return item ? count * item->count : 0;
}

static uint64_t remaining(const struct limit_excess *excess)
{
	return excess->limit - min_u64(excess->limit, excess->used);
}

static enum owner_bound find_named_bound(const struct owner_table *table,
					 const struct owner_entry *owner, const char *name)
{
	const struct resource_limit *item = owner_limits_find_resource(owner->limits, name);

	if (item)
		return BOUND_NAMED + (uint32_t)(item - owner->limits->resources);
	item = owner_limits_find_resource(table->defaults, name);
	if (item)
		return BOUND_NAMED + LIMIT_RESOURCES_MAX +
		       (uint32_t)(item - table->defaults->resources);
	return BOUND_NONE;
}

/* The i-th bound that applies to such a job, or BOUND_NONE. */
static enum owner_bound bound_at(const struct owner_table *table, const struct owner_entry *owner,
				 const struct job_size *size, uint32_t i)
{
	return i < BOUND_NAMED
		       ? i
		       : find_named_bound(table, owner, size->named->items[i - BOUND_NAMED].name);
}

uint64_t owner_take(const struct owner_table *table, const struct owner_entry *owner,
		    const struct job_size *size, uint64_t count, uint64_t taken[BOUND_COUNT])
{
	uint64_t needed[BOUND_COUNT] = {0};

	for (uint32_t i = 0; i < BOUND_NAMED + (size->named ? size->named->count : 0); i++) {
		const enum owner_bound bound = bound_at(table, owner, size, i);

		if (bound == BOUND_NONE)
			continue;
		struct limit_excess excess = describe_bound(table, owner, &owner->running, bound);

		needed[bound] = amount_needed(&excess, size);
		if (needed[bound] > 0)
			count = min_u64(count, (remaining(&excess) - taken[bound]) / needed[bound]);
	}
	for (uint32_t bound = 0; bound < BOUND_COUNT; bound++)
		taken[bound] += count * needed[bound];
	return count;
}

struct limit_excess owner_find_excess(const struct owner_table *table,
				      const struct owner_entry *owner,
				      const struct resource_total *running,
				      const struct job_size *size)
{
	static const struct resource_total nothing;

	if (!owner_has_limits(table, owner))
		return (struct limit_excess){0};
	/* A limit of 0 pauses the owner, so no job is too large for it. */
	const bool counts_tasks = running || owner_limit(table, owner, LIMIT_RUNNING) > 0;
	const uint32_t count = BOUND_NAMED + (size->named ? size->named->count : 0);

	for (uint32_t i = counts_tasks ? BOUND_RUNNING : BOUND_CPU; i < count; i++) {
		const enum owner_bound bound = bound_at(table, owner, size, i);

		if (bound == BOUND_NONE)
			continue;
		struct limit_excess excess =
			describe_bound(table, owner, running ? running : &nothing, bound);

		excess.needed = amount_needed(&excess, size);
		if (excess.needed > remaining(&excess))
			return excess;
	}
	return (struct limit_excess){0};
}
