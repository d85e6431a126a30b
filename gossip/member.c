/* The member table. Invariant numbers refer to swim.h. */
#include "gossip/member.h"

#include <stdlib.h>

#include "core/base/grow.h"
#include "core/base/limits.h"
#include "core/base/must.h"
#include "gossip/suspect.h"

void member_table_init(struct member_table *table)
{
	*table = (struct member_table){0};
	id_map_init(&table->floor_by_id, REAPED_MEMBERS_MAX);
}

static bool is_used(const struct member *member)
{
	return member->info != NULL;
}

/* Free the suspicion or leave signature that belongs to the current state. */
static void free_state_data(struct member *member)
{
	if (member->state == MEMBER_SUSPECT)
		suspicion_close(member->suspicion);
	else if (member->state == MEMBER_LEFT)
		free(member->leave);
	member->suspicion = NULL;
}

void member_table_fini(struct member_table *table, struct node_info_cache *cache)
{
	for (uint32_t i = 0; i < table->slot_count; i++) {
		if (!is_used(&table->entries[i]))
			continue;
		free_state_data(&table->entries[i]);
		node_info_cache_release(cache, table->entries[i].info);
	}
	free(table->entries);
	free(table->free_slots.slots);
	free(table->live.slots);
	free(table->tombstones.slots);
	free(table->floors);
	member_index_fini(&table->by_id);
	id_map_fini(&table->floor_by_id);
	*table = (struct member_table){0};
}

uint32_t member_table_find(const struct member_table *table, struct id id)
{
	return member_index_find(&table->by_id, table->entries, id);
}

struct member *member_table_at(const struct member_table *table, uint32_t slot)
{
	must(slot < table->slot_count);
	must(is_used(&table->entries[slot]));

	return &table->entries[slot];
}

uint32_t member_table_count(const struct member_table *table)
{
	return table->by_id.count;
}

/* Grow by a sixteenth. Doubling would waste as much memory as a large view uses. */
static uint32_t next_capacity(uint32_t capacity)
{
	return capacity + capacity / 16 + 8;
}

/* --- live and tombstone lists --- */

static void slot_list_append(struct slot_list *list, uint32_t slot)
{
	if (list->count == list->capacity) {
		list->capacity = next_capacity(list->capacity);
		list->slots = grow_resize(list->slots, list->capacity, sizeof(*list->slots));
	}
	list->slots[list->count++] = slot;
}

static void place_slot(struct member_table *table, struct slot_list *list, uint32_t index,
		       uint32_t slot)
{
	must(index < list->count);

	list->slots[index] = slot;
	table->entries[slot].list_index = index;
}

static void swap_slots(struct member_table *table, struct slot_list *list, uint32_t a, uint32_t b)
{
	uint32_t slot_a = list->slots[a];

	place_slot(table, list, a, list->slots[b]);
	place_slot(table, list, b, slot_a);
}

/* Insert at a random position after the probe cursor, so that the member is probed in this
 * round. */
static void link_live(struct member_table *table, uint32_t slot, struct rng *rng)
{
	struct slot_list *list = &table->live;

	table->live_is_ring = false;
	slot_list_append(list, slot);
	place_slot(table, list, list->count - 1, slot);
	must(table->probe_cursor < list->count);
	swap_slots(table, list, (uint32_t)rng_between(rng, table->probe_cursor, list->count - 1),
		   list->count - 1);
}

/* Close the gap without moving an unprobed member before the cursor. */
static void unlink_live(struct member_table *table, uint32_t slot)
{
	struct slot_list *list = &table->live;
	uint32_t gap = table->entries[slot].list_index;

	must(gap < list->count && list->slots[gap] == slot);
	table->live_is_ring = false;
	if (gap < table->probe_cursor) {
		table->probe_cursor--;
		place_slot(table, list, gap, list->slots[table->probe_cursor]);
		gap = table->probe_cursor;
	}
	if (gap != list->count - 1)
		place_slot(table, list, gap, list->slots[list->count - 1]);
	list->count--;
}

static void link_tombstone(struct member_table *table, uint32_t slot)
{
	slot_list_append(&table->tombstones, slot);
	place_slot(table, &table->tombstones, table->tombstones.count - 1, slot);
}

static void unlink_tombstone(struct member_table *table, uint32_t slot)
{
	struct slot_list *list = &table->tombstones;
	uint32_t gap = table->entries[slot].list_index;

	must(gap < list->count && list->slots[gap] == slot);
	place_slot(table, list, gap, list->slots[list->count - 1]);
	list->count--;
}

/* --- digest --- */

static uint64_t mix(uint64_t hash, uint64_t value)
{
	hash = (hash ^ value) * 0x9e3779b97f4a7c15u;
	return hash ^ hash >> 29;
}

/* The state is not hashed. Suspicions are transient and should not trigger a sync. */
static uint64_t hash_member(const struct member *member)
{
	uint64_t hash = mix(get_u64(member->info->id.b), get_u64(member->info->id.b + 8));

	hash = mix(hash, member->boot);
	hash = mix(hash, member->incarnation);
	return mix(hash, member->info->digest);
}

static void add_to_totals(struct member_table *table, const struct member *member)
{
	if (member_is_live(member))
		table->digest += hash_member(member);
	table->suspect_count += member->state == MEMBER_SUSPECT;
}

static void remove_from_totals(struct member_table *table, const struct member *member)
{
	if (member_is_live(member))
		table->digest -= hash_member(member);
	table->suspect_count -= member->state == MEMBER_SUSPECT;
}

/* --- adding, changing and removing members --- */

static uint32_t alloc_slot(struct member_table *table)
{
	if (table->free_slots.count > 0)
		return table->free_slots.slots[--table->free_slots.count];
	if (table->slot_count == table->capacity) {
		table->capacity = next_capacity(table->capacity);
		table->entries =
			grow_resize(table->entries, table->capacity, sizeof(*table->entries));
	}
	return table->slot_count++;
}

uint32_t member_table_add(struct member_table *table, struct cached_node_info *info,
			  uint64_t incarnation, bool is_self, struct rng *rng, uint64_t now_us)
{
	must(info != NULL);
	must(member_table_find(table, info->id) == SLOT_NONE); /* invariant 1 */

	if (table->by_id.count >= MEMBERS_MAX)
		return SLOT_NONE;
	uint32_t slot = alloc_slot(table);
	table->revision++;
	table->entries[slot] = (struct member){
		.boot = info->boot,
		.incarnation = incarnation,
		.since_us = now_us,
		.info = info,
		.list_index = SLOT_NONE,
		.state = MEMBER_ALIVE,
		.id_prefix = info->id.b[0],
	};
	member_index_add(&table->by_id, table->entries, slot);
	add_to_totals(table, &table->entries[slot]);
	if (!is_self)
		link_live(table, slot, rng);
	return slot;
}

void member_table_set_state(struct member_table *table, uint32_t slot, enum member_state state,
			    uint64_t boot, uint64_t incarnation, struct rng *rng, uint64_t now_us)
{
	struct member *member = member_table_at(table, slot);
	bool was_live = member_is_live(member);

	must(boot > member->boot ||
	     (boot == member->boot && incarnation >= member->incarnation)); /* invariant 2 */
	table->revision++;
	remove_from_totals(table, member);
	if (member->state != state || boot != member->boot) {
		free_state_data(member);
		member->since_us = now_us;
	}
	member->state = (uint8_t)state;
	member->boot = boot;
	member->incarnation = incarnation;
	add_to_totals(table, member);
	if (member->list_index == SLOT_NONE || was_live == member_is_live(member))
		return;
	if (was_live) {
		member_table_set_timing(table, slot, TIMING_UNKNOWN);
		unlink_live(table, slot);
		link_tombstone(table, slot);
	} else {
		unlink_tombstone(table, slot);
		link_live(table, slot, rng);
	}
}

void member_table_set_timing(struct member_table *table, uint32_t slot, enum member_timing timing)
{
	struct member *member = member_table_at(table, slot);

	table->on_time_count -= member->timing == TIMING_ON_TIME;
	table->late_count -= member->timing == TIMING_LATE;
	member->timing = timing;
	table->late_count += member->timing == TIMING_LATE;
	table->on_time_count += member->timing == TIMING_ON_TIME;
}

void member_table_set_info(struct member_table *table, struct node_info_cache *cache, uint32_t slot,
			   struct cached_node_info *info)
{
	struct member *member = member_table_at(table, slot);

	must(id_equal(member->info->id, info->id));
	table->revision++;
	remove_from_totals(table, member);
	node_info_cache_release(cache, member->info);
	member->info = info;
	add_to_totals(table, member);
}

void member_table_reap(struct member_table *table, struct node_info_cache *cache, uint32_t slot)
{
	struct member *member = member_table_at(table, slot);

	must(!member_is_live(member));
	must(member->list_index != SLOT_NONE);
	member_table_raise_floor(table, member->info->id, member->boot,
				 member->state == MEMBER_LEFT ? UINT64_MAX : member->incarnation);
	table->revision++;
	unlink_tombstone(table, slot);
	member_index_remove(&table->by_id, table->entries, slot);
	free_state_data(member);
	node_info_cache_release(cache, member->info);
	*member = (struct member){.list_index = SLOT_NONE};
	slot_list_append(&table->free_slots, slot);
}

/* --- floors --- */

const struct member_floor *member_table_find_floor(const struct member_table *table, struct id id)
{
	uint32_t index = id_map_find(&table->floor_by_id, id);

	return index == ID_MAP_NONE ? NULL : &table->floors[index];
}

void member_table_raise_floor(struct member_table *table, struct id id, uint64_t boot,
			      uint64_t incarnation)
{
	uint32_t index = id_map_find(&table->floor_by_id, id);

	if (index == ID_MAP_NONE) {
		index = table->floor_cursor;
		table->floor_cursor = (index + 1) % REAPED_MEMBERS_MAX;
		GROW(table->floors, table->floor_capacity, index + 1, 8);
		/* The ring is full: evict the oldest floor. */
		if (table->floor_by_id.count == REAPED_MEMBERS_MAX)
			id_map_remove(&table->floor_by_id, table->floors[index].id);
		table->floors[index] = (struct member_floor){.id = id};
		must_ok(id_map_add(&table->floor_by_id, id, index));
	}
	struct member_floor *floor = &table->floors[index];
	if (boot > floor->boot || (boot == floor->boot && incarnation > floor->incarnation)) {
		floor->boot = boot;
		floor->incarnation = incarnation;
	}
}

/* --- selection --- */

uint32_t member_table_next_probe(struct member_table *table, struct rng *rng)
{
	struct slot_list *list = &table->live;

	if (list->count == 0)
		return SLOT_NONE;
	if (table->probe_cursor >= list->count) {
		for (uint32_t i = list->count - 1; i > 0; i--)
			swap_slots(table, list, i, (uint32_t)rng_below(rng, i + 1));
		table->probe_cursor = 0;
		table->live_is_ring = false;
	}
	return list->slots[table->probe_cursor++];
}

struct ring_entry {
	bool wrapped; /* the id is below this node's */
	struct id id;
	uint32_t slot;
};

static int compare_ring_entries(const void *left, const void *right)
{
	const struct ring_entry *a = left, *b = right;

	return a->wrapped != b->wrapped ? a->wrapped - b->wrapped : id_cmp(a->id, b->id);
}

static void sort_into_ring(struct member_table *table, struct id self)
{
	struct slot_list *list = &table->live;
	struct ring_entry *ring = grow_resize(NULL, list->count, sizeof(*ring));

	for (uint32_t i = 0; i < list->count; i++) {
		struct id id = table->entries[list->slots[i]].info->id;

		ring[i] = (struct ring_entry){id_cmp(id, self) < 0, id, list->slots[i]};
	}
	qsort(ring, list->count, sizeof(*ring), compare_ring_entries);
	for (uint32_t i = 0; i < list->count; i++)
		place_slot(table, list, i, ring[i].slot);
	free(ring);
	table->probe_cursor = list->count;
	table->live_is_ring = true;
}

uint32_t member_table_ring_peer(struct member_table *table, struct id self, uint64_t skip)
{
	must(table->live.count > 0);

	if (!table->live_is_ring)
		sort_into_ring(table, self);
	return table->live.slots[skip % table->live.count];
}

/* Rejection sampling with a bounded number of draws. */
uint32_t slot_list_sample(const struct slot_list *list, struct rng *rng, uint32_t except,
			  uint32_t *out, uint32_t count)
{
	uint32_t picked = 0;

	for (uint32_t tries = 0; picked < count && picked < list->count && tries < 8 * count;
	     tries++) {
		uint32_t slot = list->slots[rng_below(rng, list->count)];
		bool duplicate = slot == except;

		for (uint32_t i = 0; i < picked; i++)
			duplicate |= out[i] == slot;
		if (!duplicate)
			out[picked++] = slot;
	}
	must(picked <= count);
	return picked;
}
