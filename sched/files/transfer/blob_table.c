/* The index of stored blobs, and eviction. */
#include "sched/files/transfer/blob_table.h"

#include <stdio.h>
#include <stdlib.h>

#include "core/base/grow.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "sched/files/transfer/limits.h"

/* Eviction sorts the table, so it frees this fraction more than it has to. */
#define EVICT_AHEAD_DIVISOR 64u
/* Per call, so that the outbox does not fill. */
#define REMOVALS_MAX 4096u

struct id blob_table_key(const struct blob_id *id)
{
	struct id key;

	memcpy(key.b, id->hash, sizeof(key.b));
	put_u32(key.b, get_u32(key.b) ^ id->uid);
	put_u64(key.b + 8, get_u64(key.b + 8) ^ id->size ^ (id->parts_size << 19));
	return key;
}

void blob_mark_needed(struct blob *blob, enum blob_need need)
{
	blob->need = need > blob->need ? need : blob->need;
	blob->next_need = need > blob->next_need ? need : blob->next_need;
}

void blob_mark_verified(struct blob *blob, uint64_t now_us)
{
	blob->is_suspect = false;
	blob->checked_until_us = now_us + BLOB_CHECK_US;
	blob->verified_us = now_us;
}

struct blob *blob_table_find(const struct blob_table *table, const struct blob_id *id)
{
	const uint32_t slot = id_map_find(&table->by_key, blob_table_key(id));

	return slot != ID_MAP_NONE && blob_id_equal(&table->blobs[slot].id, id)
		       ? &table->blobs[slot]
		       : NULL;
}

void blob_table_note_owner(struct blob_table *table, uint32_t uid)
{
	if (table->owners_seen == 0) {
		table->first_owner = uid;
		table->owners_seen = 1;
	} else if (uid != table->first_owner) {
		table->owners_seen = 2;
	}
}

static void charge(struct blob_table *table, uint32_t uid, uint64_t bytes)
{
	table->bytes += bytes;
	owner_shares_add(&table->owner_bytes, uid, (int64_t)bytes);
}

void blob_table_exceed(struct blob_table *table, uint32_t uid, uint64_t bytes)
{
	charge(table, uid, bytes);
}

void blob_table_release(struct blob_table *table, uint32_t uid, uint64_t bytes)
{
	table->bytes -= bytes;
	owner_shares_add(&table->owner_bytes, uid, -(int64_t)bytes);
}

void blob_table_add(struct blob_table *table, const struct blob_id *id, uint64_t now_us)
{
	if (id_map_add(&table->by_key, blob_table_key(id), table->count) != OK)
		return;
	GROW(table->blobs, table->capacity, table->count + 1, 16);
	table->blobs[table->count++] = (struct blob){.id = *id, .used_us = now_us};
	charge(table, id->uid, id->size);
	owner_shares_add(&table->owner_counts, id->uid, 1);
	blob_table_note_owner(table, id->uid);
}

void blob_table_remove(struct blob_table *table, const struct blob_id *id, struct outbox *outbox)
{
	if (!blob_table_find(table, id))
		return;
	const uint32_t slot = id_map_remove(&table->by_key, blob_table_key(id));

	if (table->is_cache)
		outbox_remove_lazy(outbox, blob_id_path(id).s);
	else
		outbox_remove(outbox, blob_id_path(id).s, 0);
	blob_table_release(table, id->uid, id->size);
	owner_shares_add(&table->owner_counts, id->uid, -1);
	if (slot == --table->count)
		return;
	table->blobs[slot] = table->blobs[table->count];
	(void)id_map_remove(&table->by_key, blob_table_key(&table->blobs[slot].id));
	must_ok(id_map_add(&table->by_key, blob_table_key(&table->blobs[slot].id), slot));
}

static void load_name(void *context, const char *name)
{
	struct blob_table *table = context;
	struct blob_id id;

	if (blob_id_parse(bytes_str(name), &id) == OK)
		blob_table_add(table, &id, 0);
	else if (!strncmp(name, PARTIAL_PREFIX, strlen(PARTIAL_PREFIX)))
		(void)!buffer_append(&table->leftovers, bytes_of(name, strlen(name) + 1));
}

void blob_table_init(struct blob_table *table, uint64_t quota, const struct disk_reader *disk,
		     uint64_t now_us)
{
	*table = (struct blob_table){.quota = quota, .disk_limit = UINT64_MAX, .disk_serial = 1};
	id_map_init(&table->by_key, BLOBS_MAX + UPLOADS_MAX + TASKS_MAX + 2 * STAGED_MAX);
	buffer_init(&table->leftovers, INPUT_MAX);
	/* Whatever cannot be listed is fetched again. */
	(void)disk->list(disk->self, BLOB_DIRECTORY, load_name, table);
	for (uint32_t i = 0; i < table->count; i++)
		table->blobs[i].used_us = now_us;
}

void blob_table_fini(struct blob_table *table)
{
	id_map_fini(&table->by_key);
	buffer_fini(&table->leftovers);
	owner_shares_fini(&table->owner_bytes);
	owner_shares_fini(&table->owner_counts);
	free(table->blobs);
}

static bool is_evictable(const struct blob_table *table, const struct blob *blob)
{
	return blob->need != NEED_ACTIVE && blob->used_us < table->protect_since_us;
}

uint64_t blob_table_used_bytes(const struct blob_table *table)
{
	uint64_t bytes = table->bytes;

	for (uint32_t i = 0; i < table->count; i++)
		if (table->blobs[i].need <= NEED_CACHE && is_evictable(table, &table->blobs[i]))
			bytes -= table->blobs[i].id.size;
	return bytes;
}

static int compare_value(const void *left, const void *right)
{
	const struct blob *a = left, *b = right;

	if (a->need != b->need)
		return a->need < b->need ? -1 : 1;
	if (a->used_us != b->used_us)
		return a->used_us < b->used_us ? -1 : 1;
	return id_cmp(blob_table_key(&a->id), blob_table_key(&b->id));
}

static bool fits(const struct blob_table *table, uint64_t limit, uint64_t bytes, uint32_t count)
{
	return table->bytes + bytes <= limit && table->count + count <= BLOBS_MAX;
}

/* Does nothing unless `bytes` and `blobs` more would exceed the limits. Running attempts have their
 * files open, so their input can make room for new input. */
static void evict(struct blob_table *table, uint64_t bytes, uint32_t blobs, struct outbox *outbox)
{
	const uint64_t limit = min_u64(table->quota, table->disk_limit / 2);

	if (fits(table, limit, bytes, blobs))
		return;
	struct blob *victims = grow_resize(NULL, table->count + 1, sizeof(*victims));
	uint32_t count = 0;

	for (uint32_t i = 0; i < table->count; i++)
		if (is_evictable(table, &table->blobs[i]) &&
		    (bytes > 0 || table->blobs[i].kept_serial != table->disk_serial))
			victims[count++] = table->blobs[i];
	qsort(victims, count, sizeof(*victims), compare_value);
	for (uint32_t i = 0; i < count && i < REMOVALS_MAX; i++) {
		if (fits(table, limit, bytes + limit / EVICT_AHEAD_DIVISOR,
			 blobs + BLOBS_MAX / EVICT_AHEAD_DIVISOR))
			break;
		blob_table_remove(table, &victims[i].id, outbox);
	}
	free(victims);
}

bool blob_table_fits_disk(const struct blob_table *table, uint64_t bytes)
{
	uint64_t needed = table->bytes + bytes;

	if (bytes == 0 || table->quota < table->disk_limit)
		return true;
	for (uint32_t i = 0; i < table->count && needed > table->disk_limit; i++)
		if (is_evictable(table, &table->blobs[i]))
			needed -= table->blobs[i].id.size;
	return needed <= table->disk_limit;
}

void blob_table_trim(struct blob_table *table, struct outbox *outbox)
{
	evict(table, 0, 1, outbox);
}

bool blob_table_reserve(struct blob_table *table, uint32_t uid, uint64_t bytes,
			struct outbox *outbox)
{
	blob_table_note_owner(table, uid);
	evict(table, bytes, 1, outbox);
	if (!fits(table, table->quota, bytes, 1))
		return false;
	charge(table, uid, bytes);
	return true;
}

/* What has to be free now, so that the owner is within the share once `replaced` has gone. */
static uint64_t spare_room(const struct owner_shares *shares, uint32_t uid, uint64_t replaced)
{
	const uint64_t remaining = max_u64(owner_shares_amount(shares, uid), replaced) - replaced;
	const uint64_t room = remaining * (100 - OWNER_SHARE_PERCENT) / OWNER_SHARE_PERCENT;

	return max_u64(room, replaced) - replaced;
}

bool blob_table_keep_spare_room(struct blob_table *table, uint32_t uid, uint64_t replaced_size,
				struct outbox *outbox)
{
	const struct owner_shares *bytes = &table->owner_bytes, *counts = &table->owner_counts;
	const uint32_t replaced_count = replaced_size > 0;

	if (table->owners_seen < 2)
		return true;
	evict(table, spare_room(bytes, uid, replaced_size),
	      (uint32_t)spare_room(counts, uid, replaced_count) + 1, outbox);
	/* The owner's own blobs may have gone. */
	return fits(table, table->quota, spare_room(bytes, uid, replaced_size),
		    (uint32_t)spare_room(counts, uid, replaced_count) + 1);
}

void blob_table_collect(struct blob_table *table, uint64_t now_us, struct outbox *outbox)
{
	const uint32_t before = table->count;

	for (struct bytes rest = buffer_bytes(&table->leftovers); rest.len > 0;) {
		char path[FILE_NAME_MAX + 1];

		snprintf(path, sizeof(path), BLOB_DIRECTORY "/%s",
			 (const char *)bytes_split(rest, '\0', &rest).data);
		outbox_remove(outbox, path, 0);
	}
	buffer_fini(&table->leftovers);
	for (uint32_t i = before; i-- > 0 && before - table->count < REMOVALS_MAX;) {
		const struct blob blob = table->blobs[i];

		if (is_evictable(table, &blob) && blob.need == NEED_NONE &&
		    blob.used_us + BLOB_EXPIRY_US < now_us)
			blob_table_remove(table, &blob.id, outbox);
	}
	blob_table_trim(table, outbox);
}
