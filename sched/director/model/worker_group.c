/* The sorted table of worker groups and their cached member lists. */
#include "sched/director/model/worker_group.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/grow.h"
#include "core/base/must.h"
#include "core/base/pack.h"
#include "sched/director/model/constraint.h"

/* The position at which `name` is or belongs. The group `all` is always at 0. */
static uint32_t lower_bound(const struct worker_table *table, const char *name)
{
	uint32_t i;

	if (!name[0] || strcmp(name, GROUP_ALL) == 0)
		return 0;
	LOWER_BOUND(i, 1, table->group_count, strcmp(table->groups[i]->name, name) < 0);
	return i;
}

struct worker_group *worker_group_find(const struct worker_table *table, const char *name)
{
	uint32_t index = lower_bound(table, name);

	if (index == 0)
		return table->groups[0];
	return index < table->group_count && strcmp(table->groups[index]->name, name) == 0
		       ? table->groups[index]
		       : NULL;
}

static struct worker_group *insert_group(struct worker_table *table, uint32_t index,
					 const char *name)
{
	struct worker_group *group = must_calloc(1, sizeof(*group));

	must(index <= table->group_count);
	table->groups =
		grow_resize(table->groups, table->group_count + 1, sizeof(struct worker_group *));
	INSERT_AT(table->groups, table->group_count, index, group);
	snprintf(group->name, sizeof(group->name), "%s", name);
	buffer_init(&group->encoded, JOB_TEXT_MAX);
	return group;
}

static void free_group(struct worker_group *group)
{
	buffer_fini(&group->encoded);
	free(group->members);
	free(group);
}

static void remove_if_unused(struct worker_table *table, struct worker_group *group)
{
	uint32_t index = lower_bound(table, group->name);

	if (index == 0 || group->has_record || group->ref_count > 0)
		return;
	must(table->groups[index] == group);
	REMOVE_AT(table->groups, table->group_count, index);
	free_group(group);
}

void worker_groups_init(struct worker_table *table)
{
	must(table->group_count == 0);
	insert_group(table, 0, GROUP_ALL);
	table->version = 1;
}

void worker_groups_fini(struct worker_table *table)
{
	for (uint32_t i = 0; i < table->group_count; i++)
		free_group(table->groups[i]);
	free(table->groups);
	table->groups = NULL;
	table->group_count = 0;
}

struct worker_group *worker_group_ref(struct worker_table *table, const char *name)
{
	struct worker_group *group = worker_group_find(table, name);

	if (!group)
		group = insert_group(table, lower_bound(table, name), name);
	group->ref_count++;
	return group;
}

void worker_group_unref(struct worker_table *table, struct worker_group *group)
{
	must(group->ref_count > 0);
	group->ref_count--;
	remove_if_unused(table, group);
}

void worker_group_set(struct worker_table *table, const char *name, struct bytes record)
{
	struct worker_group *group = worker_group_find(table, name);
	struct group_record decoded = {0};

	if (record.len && group_record_decode(record, &decoded) != OK)
		return;
	if (!group && !record.len)
		return;
	if (!group)
		group = insert_group(table, lower_bound(table, name), name);
	table->version++;
	buffer_clear(&group->encoded);
	group->has_record = record.len > 0;
	group->record = decoded;
	if (record.len) {
		must_ok(buffer_append(&group->encoded,
				      record)); /* a record is at most JOB_TEXT_MAX bytes */
		must_ok(group_record_decode(buffer_bytes(&group->encoded), &group->record));
	}
	remove_if_unused(table, group);
}

void worker_group_add_active(struct worker_table *table, struct worker_group *group)
{
	group->active_jobs++;
	if (group != table->groups[0])
		table->groups[0]->active_jobs++;
}

void worker_group_remove_active(struct worker_table *table, struct worker_group *group)
{
	must(group->active_jobs > 0);
	group->active_jobs--;
	if (group != table->groups[0])
		table->groups[0]->active_jobs--;
}

bool worker_groups_need_load(const struct worker_table *table)
{
	for (uint32_t i = 0; i < table->group_count; i++)
		if (table->groups[i]->record.policy == POLICY_LEAST_LOADED)
			return true;
	return false;
}

bool worker_group_allows(const struct worker_group *group, uint32_t active)
{
	return group->record.max_active == 0 || active <= group->record.max_active;
}

bool worker_group_is_full(const struct worker_group *group)
{
	return !worker_group_allows(group, group->active_jobs + 1);
}

/* --- membership --- */

struct listed_member {
	struct bytes name;
	uint32_t priority;
};

static uint32_t read_members(struct bytes encoded, struct listed_member out[GROUP_MEMBERS_MAX])
{
	struct unpack u;
	const uint32_t n = unpack_init_array(&u, encoded) / 2;

	must(n <= GROUP_MEMBERS_MAX);
	for (uint32_t i = 0; i < n; i++) {
		out[i].name = unpack_text(&u, NAME_MAX_LEN);
		out[i].priority = unpack_u32(&u);
	}
	return n;
}

static bool has_name_or_id(const struct worker_entry *worker, struct bytes name)
{
	return bytes_equal(bytes_str(worker->name), name) ||
	       (name.len == ID_TEXT_LEN && bytes_equal(bytes_str(id_text(worker->id).s), name));
}

static void add_member(struct worker_group *group, struct worker_entry *worker, uint32_t priority)
{
	group->members[group->member_count++] = (struct group_member){worker, priority};
	if (priority > group->max_priority)
		group->max_priority = priority;
}

void worker_group_refresh(const struct worker_table *table, struct worker_group *group)
{
	struct listed_member listed[GROUP_MEMBERS_MAX];
	struct selector failed;

	if (group->table_version == table->version)
		return;
	uint32_t listed_count = read_members(group->record.members, listed);
	free(group->members);
	/* A worker is added once, even if the record lists it repeatedly. */
	group->members = must_calloc(table->count + 1, sizeof(*group->members));
	group->member_count = 0;
	group->max_priority = 0;
	group->table_version = table->version;
	for (uint32_t i = 0; i < listed_count; i++)
		for (uint32_t k = 0; k < table->count; k++)
			if (has_name_or_id(table->entries[k], listed[i].name) &&
			    !worker_group_find_member(table, group, table->entries[k]))
				add_member(group, table->entries[k], listed[i].priority);
	if (listed_count > 0 || (!group->has_record && group != table->groups[0]))
		return;
	for (uint32_t k = 0; k < table->count; k++)
		if (!constraint_find_unmet(table->entries[k], group->record.constraints, &failed))
			add_member(group, table->entries[k], 0);
}

const struct group_member *worker_group_find_member(const struct worker_table *table,
						    struct worker_group *group,
						    const struct worker_entry *worker)
{
	worker_group_refresh(table, group);
	for (uint32_t i = 0; i < group->member_count; i++)
		if (group->members[i].worker == worker)
			return &group->members[i];
	return NULL;
}
