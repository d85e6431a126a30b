/* Pending members: a dense array indexed by id, freed when it becomes empty. */
#include "gossip/pending_member.h"

#include <stdlib.h>

#include "core/base/grow.h"
#include "core/base/limits.h"
#include "core/base/must.h"

void pending_members_init(struct pending_members *table)
{
	*table = (struct pending_members){0};
	id_map_init(&table->by_id, PENDING_MEMBERS_MAX);
}

static void entry_fini(struct pending_member *entry)
{
	free(entry->info);
	free(entry->leave);
}

void pending_members_fini(struct pending_members *table)
{
	for (uint32_t i = 0; i < table->count; i++)
		entry_fini(&table->entries[i]);
	free(table->entries);
	id_map_fini(&table->by_id);
	pending_members_init(table);
}

struct pending_member *pending_members_find(struct pending_members *table, struct id id)
{
	uint32_t index = id_map_find(&table->by_id, id);

	must(index == ID_MAP_NONE || index < table->count);
	return index == ID_MAP_NONE ? NULL : &table->entries[index];
}

struct pending_member *pending_members_find_by_token(struct pending_members *table, uint64_t token)
{
	must(token != 0);

	for (uint32_t i = 0; i < table->count; i++)
		if (table->entries[i].verify_token == token)
			return &table->entries[i];
	return NULL;
}

static struct pending_member *append_entry(struct pending_members *table, struct id id)
{
	if (table->count == PENDING_MEMBERS_MAX)
		return NULL;
	GROW(table->entries, table->capacity, table->count + 1, 4);
	must_ok(id_map_add(&table->by_id, id, table->count));
	return &table->entries[table->count++];
}

static bool is_newer(const struct member_update *a, const struct member_update *b)
{
	return a->boot > b->boot || (a->boot == b->boot && a->incarnation > b->incarnation);
}

struct pending_member *pending_members_add(struct pending_members *table,
					   const struct member_update *update,
					   const struct swim_sender *sender)
{
	struct pending_member *entry = pending_members_find(table, update->id);

	if (entry == NULL) {
		entry = append_entry(table, update->id);
		if (entry == NULL)
			return NULL;
	} else if (!is_newer(update, &entry->update)) {
		return entry;
	} else if (update->info_digest == entry->update.info_digest &&
		   update->boot == entry->update.boot) {
		entry->update = *update;
		return entry;
	} else {
		entry_fini(entry);
	}
	*entry = (struct pending_member){.update = *update, .sender = *sender};
	return entry;
}

void pending_members_remove(struct pending_members *table, struct id id)
{
	uint32_t index = id_map_remove(&table->by_id, id);

	if (index == ID_MAP_NONE)
		return;
	must(index < table->count);
	entry_fini(&table->entries[index]);
	table->count--;
	if (index < table->count) {
		table->entries[index] = table->entries[table->count];
		id_map_remove(&table->by_id, table->entries[index].update.id);
		must_ok(id_map_add(&table->by_id, table->entries[index].update.id, index));
	}
	if (table->count == 0)
		pending_members_fini(table);
}
