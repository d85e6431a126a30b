/* The table of owners' caches, and when they are evicted. Their sizes are not known, so the free space decides. */
#include "sched/worker/owner_caches.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "core/base/grow.h"
#include "core/base/minmax.h"
#include "sched/shared/proto/files/disk_reserve.h"
#include "sched/worker/internal.h"

/* Beyond this number, a new cache displaces the one that has been unused for longest. */
#define OWNER_CACHES_MAX 1024u
#define VARIANT_LAUNCHER 1u
#define VARIANT_ISOLATED 2u
#define VARIANT_PLAIN    3u /* the other bits are a hash of the user's name */
#define VARIANT_MASK     3u

#define UNUSED_MAX_US    (30 * 86400 * SECOND_US)
/* On a scarce disk, caches that have been unused for an hour go one by one. */
#define SCARCE_UNUSED_MAX_US (3600 * SECOND_US)
#define SCARCE_INTERVAL_US   (10 * SECOND_US)
/* Idle caches go one by one if the disk would be low this soon. Deleting them takes seconds. */
#define FORECAST_US      (10 * SECOND_US)
#define RATE_MIN_SPAN_US SECOND_US

static uint64_t hash_name(const char *name)
{
	uint8_t hash[crypto_generichash_BYTES_MIN];

	crypto_generichash(hash, sizeof(hash), (const uint8_t *)name, strlen(name), NULL, 0);
	return get_u64(hash);
}

static struct owner_cache *add(struct owner_caches *caches, struct owner_cache_key key)
{
	GROW(caches->items, caches->capacity, caches->count + 1, 16);
	caches->items[caches->count] = (struct owner_cache){.key = key};
	caches->last_serial = MAX(caches->last_serial, key.serial);
	return &caches->items[caches->count++];
}

void owner_caches_fini(struct owner_caches *caches)
{
	free(caches->items);
	*caches = (struct owner_caches){0};
}

void owner_caches_load_name(struct owner_caches *caches, const char *name)
{
	struct owner_cache_key key;

	if (owner_cache_parse(name, &key))
		add(caches, key);
}

/* --- Use --- */

static void raise_need(struct worker *w, struct owner_cache *cache, enum cache_need need)
{
	cache->need = MAX(cache->need, need);
	cache->used_us = w->now_us;
}

static void need_by_serial(struct worker *w, uint32_t serial, enum cache_need need)
{
	for (uint32_t i = 0; serial != 0 && i < w->caches.count; i++)
		if (w->caches.items[i].key.serial == serial)
			raise_need(w, &w->caches.items[i], need);
}

/* An attempt without a known owner may need any. */
static void need_by_owner(struct worker *w, const char *owner, enum cache_need need)
{
	const uint64_t hash = hash_name(owner);

	for (uint32_t i = 0; i < w->caches.count; i++)
		if (owner[0] == '\0' || w->caches.items[i].key.owner == hash)
			raise_need(w, &w->caches.items[i], need);
}

/* Set each cache's `need` and `used_us`. */
static void note_use(struct worker *w)
{
	for (uint32_t i = 0; i < w->caches.count; i++) {
		w->caches.items[i].need = CACHE_IS_IDLE;
		if (w->caches.items[i].used_us == 0)
			w->caches.items[i].used_us = w->now_us;
	}
	for (uint32_t i = 0; i < w->workdirs.count; i++)
		need_by_serial(w, w->workdirs.items[i].cache_serial, CACHE_IS_AWAITED);
	for (uint32_t i = w->spool.idle_count; i < w->spool.count; i++) {
		const struct spool_entry *entry = w->spool.entries[i];
		const enum cache_need need =
			entry->state < SPOOL_STARTING ? CACHE_IS_AWAITED : CACHE_IS_IN_USE;

		if (entry->state > SPOOL_CLOSING)
			continue;
		if (entry->knows_cache)
			need_by_serial(w, entry->cache_serial, need);
		else
			need_by_owner(w, entry->label.owner, need);
	}
}

/* --- Eviction --- */

static enum cache_disk disk_of(const struct worker *w, const struct owner_cache *cache)
{
	const bool has_own_disk = w->keeper_status.launcher_disk.total_bytes > 0;

	return has_own_disk && cache->key.variant == VARIANT_LAUNCHER ? CACHE_DISK_LAUNCHER
								      : CACHE_DISK_DATA;
}

/* Which caches may go, and the reason for the log. */
struct eviction {
	enum cache_need up_to;
	uint64_t unused_us; /* at least */
	const char *why;
};

static bool goes_before(const struct owner_cache *a, const struct owner_cache *b)
{
	return a->need != b->need ? a->need < b->need : a->used_us < b->used_us;
}

/* Evict the disk's least needed cache, if it may go. Call note_use() first. Until the keeper's inventory
 * has come, any cache may be in use. */
static bool evict_one(struct worker *w, enum cache_disk disk, struct eviction eviction,
		      struct outbox *outbox)
{
	struct owner_cache *first = NULL;
	struct spool_path path;

	must(eviction.up_to < CACHE_IS_IN_USE);
	if (!keeper_client_is_ready(w))
		return false;
	for (uint32_t i = 0; i < w->caches.count; i++) {
		struct owner_cache *cache = &w->caches.items[i];

		if (disk_of(w, cache) == disk && (!first || goes_before(cache, first)))
			first = cache;
	}
	if (first == NULL || first->need > eviction.up_to ||
	    w->now_us - first->used_us < eviction.unused_us)
		return false;
	snprintf(path.s, sizeof(path.s), "spool/%s", owner_cache_name(first->key).s);
	outbox_remove_lazy(outbox, path.s);
	outbox_log(outbox, LOG_LEVEL_INFO, "evicted an owner's unused cache: path=%s why=\"%s\"",
		   path.s, eviction.why);
	*first = w->caches.items[--w->caches.count];
	return true;
}

static bool evict_all(struct worker *w, enum cache_disk disk, struct eviction eviction,
		      struct outbox *outbox)
{
	const uint32_t count = w->caches.count;

	while (evict_one(w, disk, eviction, outbox))
		;
	return w->caches.count < count;
}

/* Take a sample if one is due, and return what would be lost in FORECAST_US. That is at the lower of the
 * last two rates, since one large write says nothing about the next. */
static uint64_t forecast_loss(struct cache_disk_sample *sample, uint64_t free_bytes,
			      uint64_t now_us)
{
	const uint64_t span_us = now_us - sample->taken_us;
	const uint64_t lost = sample->free_bytes - min_u64(sample->free_bytes, free_bytes);
	const uint64_t earlier = sample->lost_bytes;

	if (span_us < RATE_MIN_SPAN_US)
		return 0;
	sample->lost_bytes = lost * (FORECAST_US / span_us);
	sample->free_bytes = free_bytes;
	sample->taken_us = now_us;
	return min_u64(earlier, sample->lost_bytes);
}

static bool trim_disk(struct worker *w, enum cache_disk disk, uint64_t total_bytes,
		      uint64_t free_bytes, bool is_known_low, struct outbox *outbox)
{
	static const struct eviction low = {CACHE_IS_AWAITED, 0, "the disk is low"};
	static const struct eviction filling = {CACHE_IS_IDLE, 0, "the disk is running out"};
	static const struct eviction expired = {CACHE_IS_IDLE, UNUSED_MAX_US, "unused for 30 days"};
	static const struct eviction scarce = {CACHE_IS_IDLE, SCARCE_UNUSED_MAX_US,
					       "the disk is nine tenths full"};
	struct cache_disk_sample *sample = &w->caches.samples[disk];
	const uint64_t coming = forecast_loss(sample, free_bytes, w->now_us);

	if (is_known_low || free_bytes < disk_low_bytes(total_bytes))
		return evict_all(w, disk, low, outbox);
	if (free_bytes < disk_low_bytes(total_bytes) + coming)
		return evict_one(w, disk, filling, outbox);
	if (free_bytes >= total_bytes / DISK_SCARCE_DIVISOR)
		return evict_all(w, disk, expired, outbox);
	if (w->now_us < sample->next_eviction_us)
		return false;
	sample->next_eviction_us = w->now_us + SCARCE_INTERVAL_US;
	return evict_one(w, disk, scarce, outbox);
}

bool owner_caches_trim(struct worker *w, const struct keeper_status *status, uint64_t free_bytes,
		       struct outbox *outbox)
{
	auto launcher = &status->launcher_disk;

	if (w->caches.count == 0)
		return false;
	note_use(w);
	(void)trim_disk(w, CACHE_DISK_LAUNCHER, launcher->total_bytes, launcher->free_bytes,
			launcher->free_inodes < disk_low_inodes(launcher->total_inodes), outbox);
	/* The keeper reports measurements only while the disk is low, in bytes or in inodes. */
	return trim_disk(w, CACHE_DISK_DATA, w->space.disk_size, free_bytes,
			 status->measurement != 0, outbox);
}

void owner_caches_make_room(struct worker *w, uint64_t bytes, enum cache_need up_to,
			    struct outbox *outbox)
{
	const struct cache_disk_sample *sample = &w->caches.samples[CACHE_DISK_DATA];
	const uint64_t needed = bytes + disk_reserve_bytes(w->space.disk_size);

	if (sample->taken_us == 0 || needed <= sample->free_bytes || needed > w->space.disk_size)
		return;
	note_use(w);
	(void)evict_all(w, CACHE_DISK_DATA,
			(struct eviction){up_to, 0, "a job's input does not fit"}, outbox);
}

/* --- Choosing a job's cache --- */

/* An image brings its own software and caches, which files built for the worker must not replace. */
static bool gets_cache(const struct worker *w, const struct assignment *assignment)
{
	const struct session_spec *session = &assignment->options.session;

	if (!(w->capabilities & EXEC_CAP_OWNER_CACHE) || assignment->owner[0] == '\0')
		return false;
	if (session_joins_attempt(session) && session->kind != SESSION_EXEC)
		return false;
	return !assignment->is_admin_exec && !assignment->options.image.reference[0];
}

static uint32_t variant_of(const struct worker *w, const struct assignment *assignment,
			   bool is_isolated)
{
	if (assignment->ticket.len > 0)
		return VARIANT_LAUNCHER;
	if (is_isolated)
		return VARIANT_ISOLATED;
	const uint32_t user = (uint32_t)hash_name(assignment->user[0] ? assignment->user : w->user);

	return (user & ~VARIANT_MASK) | VARIANT_PLAIN;
}

/* The newest, in case an earlier agent ended before it had removed an evicted one. */
static struct owner_cache *find(const struct owner_caches *caches, struct owner_cache_key key)
{
	struct owner_cache *found = NULL;

	for (uint32_t i = 0; i < caches->count; i++) {
		struct owner_cache *cache = &caches->items[i];

		if (cache->key.owner != key.owner || cache->key.variant != key.variant)
			continue;
		if (found == NULL || cache->key.serial > found->key.serial)
			found = cache;
	}
	return found;
}

static struct owner_cache *find_or_add(struct worker *w, const struct assignment *assignment,
				       bool is_isolated, struct outbox *outbox)
{
	static const struct eviction excess = {CACHE_IS_AWAITED, 0, "there are too many"};
	struct owner_cache_key key = {.owner = hash_name(assignment->owner),
				      .variant = variant_of(w, assignment, is_isolated)};
	struct owner_cache *cache = find(&w->caches, key);

	if (cache == NULL) {
		if (w->caches.count >= OWNER_CACHES_MAX) {
			note_use(w);
			(void)evict_one(w, disk_of(w, &(struct owner_cache){.key = key}), excess,
					outbox);
		}
		/* The launcher may still have a cache that an earlier agent has evicted. */
		key.serial = MAX(w->caches.last_serial + 1, (uint32_t)(w->wall_us / SECOND_US));
		cache = add(&w->caches, key);
	}
	cache->used_us = w->now_us;
	return cache;
}

struct owner_cache_name owner_caches_use(struct worker *w, const struct assignment *assignment,
					 bool is_isolated, struct outbox *outbox)
{
	const struct owner_cache *cache =
		gets_cache(w, assignment) ? find_or_add(w, assignment, is_isolated, outbox) : NULL;
	struct spool_entry *entry = spool_find(&w->spool, assignment->attempt);
	struct workdir *workdir =
		workdir_table_find(&w->workdirs, assignment->attempt.job, assignment->run);

	/* A session that joins an attempt does not change what that has. */
	if (entry != NULL && !session_joins_attempt(&assignment->options.session)) {
		entry->knows_cache = true;
		entry->cache_serial = cache ? cache->key.serial : 0;
	}
	if (cache == NULL)
		return (struct owner_cache_name){""};
	if (workdir != NULL)
		workdir->cache_serial = cache->key.serial;
	return owner_cache_name(cache->key);
}
