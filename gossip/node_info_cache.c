/* The node info cache: a chained hash table of variable-length entries. */
#include "gossip/node_info_cache.h"

#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/limits.h"
#include "core/base/must.h"

#define INITIAL_CAPACITY 8u
/* Entries per bucket. Lookups happen only for new node info, so memory matters more than speed. */
#define LOAD_FACTOR  4u
#define SHARED_SLOTS 32u /* enough for several zones and two versions during an upgrade */

/* Fields that are usually identical for many members. */
struct shared_attributes {
	uint32_t refs;
	uint8_t fingerprint[16];
	char text[]; /* zone and version, each NUL-terminated */
};

SLIST_HEAD(bucket, cached_node_info);

/* Keyed by (id, digest). A member has one entry, or briefly two when its node info changes. */
struct node_info_cache {
	struct bucket *buckets;
	uint32_t capacity; /* a power of two, or 0 */
	uint32_t count;
	/* Ring of the newest shared attributes. Older ones stay valid but are no longer reused. */
	struct shared_attributes *shared[SHARED_SLOTS];
	uint32_t shared_cursor; /* next ring position, modulo SHARED_SLOTS */
};

struct node_info_cache *node_info_cache_open(void)
{
	return must_calloc(1, sizeof(struct node_info_cache));
}

void node_info_cache_close(struct node_info_cache *cache)
{
	if (cache == NULL)
		return;
	must(cache->count == 0);
	free(cache->buckets);
	free(cache);
}

/* --- pairs of consecutive NUL-terminated strings --- */

static const char *pair_second(const char *pair)
{
	return pair + strlen(pair) + 1;
}

static size_t pair_size(const char *a, const char *b)
{
	return strlen(a) + strlen(b) + 2;
}

static void pair_store(char *to, const char *a, const char *b)
{
	memcpy(to, a, strlen(a) + 1);
	memcpy(to + strlen(a) + 1, b, strlen(b) + 1);
}

static void pair_load(const char *from, char *a, char *b)
{
	memcpy(a, from, strlen(from) + 1);
	memcpy(b, pair_second(from), strlen(pair_second(from)) + 1);
}

/* --- shared attributes --- */

static bool shared_matches(const struct shared_attributes *shared, const struct node_info *info)
{
	return memcmp(shared->fingerprint, info->fingerprint, sizeof(shared->fingerprint)) == 0 &&
	       strcmp(shared->text, info->zone) == 0 &&
	       strcmp(pair_second(shared->text), info->version) == 0;
}

static struct shared_attributes *intern_shared(struct node_info_cache *cache,
					       const struct node_info *info)
{
	for (uint32_t i = 0; i < SHARED_SLOTS; i++) {
		if (cache->shared[i] == NULL || !shared_matches(cache->shared[i], info))
			continue;
		cache->shared[i]->refs++;
		return cache->shared[i];
	}
	struct shared_attributes *shared =
		must_malloc(sizeof(*shared) + pair_size(info->zone, info->version));
	shared->refs = 1;
	memcpy(shared->fingerprint, info->fingerprint, sizeof(shared->fingerprint));
	pair_store(shared->text, info->zone, info->version);
	cache->shared[cache->shared_cursor++ % SHARED_SLOTS] = shared;
	return shared;
}

static void release_shared(struct node_info_cache *cache, struct shared_attributes *shared)
{
	must(shared->refs > 0);
	if (--shared->refs > 0)
		return;
	for (uint32_t i = 0; i < SHARED_SLOTS; i++)
		if (cache->shared[i] == shared)
			cache->shared[i] = NULL;
	free(shared);
}

/* --- entries --- */

static struct bucket *bucket_for(const struct node_info_cache *cache, struct id id, uint64_t digest)
{
	uint64_t hash = (id_hash(id) ^ digest) * 0x9e3779b97f4a7c15u;

	must(cache->capacity > 0);
	return &cache->buckets[(uint32_t)(hash >> 32) & (cache->capacity - 1)];
}

static void insert(struct node_info_cache *cache, struct cached_node_info *entry)
{
	struct bucket *bucket = bucket_for(cache, entry->id, entry->digest);

	SLIST_INSERT_HEAD(bucket, entry, bucket_link);
	cache->count++;
}

static void grow(struct node_info_cache *cache)
{
	struct node_info_cache grown = *cache;

	grown.capacity = cache->capacity == 0 ? INITIAL_CAPACITY : 2 * cache->capacity;
	grown.count = 0;
	grown.buckets = must_calloc(grown.capacity, sizeof(*grown.buckets));
	for (uint32_t i = 0; i < cache->capacity; i++) {
		struct cached_node_info *entry;

		while ((entry = SLIST_FIRST(&cache->buckets[i])) != NULL) {
			SLIST_REMOVE_HEAD(&cache->buckets[i], bucket_link);
			insert(&grown, entry);
		}
	}
	must(grown.count == cache->count);
	free(cache->buckets);
	*cache = grown;
}

struct cached_node_info *node_info_cache_acquire(struct node_info_cache *cache, struct id id,
						 uint64_t digest)
{
	struct cached_node_info *entry =
		cache->capacity == 0 ? NULL : SLIST_FIRST(bucket_for(cache, id, digest));

	while (entry != NULL && (entry->digest != digest || !id_equal(entry->id, id)))
		entry = SLIST_NEXT(entry, bucket_link);
	if (entry == NULL)
		return NULL;
	must(entry->refs > 0);
	entry->refs++;
	return entry;
}

static uint16_t encoded_length(const struct node_info *info)
{
	AUTO_BUFFER encoded = BUFFER_INIT(NODE_INFO_MAX);

	must_ok(node_info_encode(info, &encoded));
	return (uint16_t)encoded.len;
}

struct cached_node_info *node_info_cache_intern(struct node_info_cache *cache,
						const struct node_info *info)
{
	uint64_t digest = node_info_digest(info);
	struct cached_node_info *entry = node_info_cache_acquire(cache, info->id, digest);

	if (entry != NULL)
		return entry;
	const size_t text_size = pair_size(info->name, info->labels);
	const size_t certificate_size =
		certificate_is_present(&info->certificate) ? sizeof(info->certificate) : 0;
	entry = must_malloc(offsetof(struct cached_node_info, text) + text_size + certificate_size);
	entry->shared = intern_shared(cache, info);
	entry->digest = digest;
	entry->boot = info->boot;
	entry->revision = info->revision;
	entry->id = info->id;
	entry->addr = info->addr;
	entry->refs = 1;
	entry->encoded_len = encoded_length(info);
	memcpy(entry->public_key, info->public_key, sizeof(entry->public_key));
	memcpy(entry->machine_hash, info->machine_hash, sizeof(entry->machine_hash));
	memcpy(entry->signature, info->signature, sizeof(entry->signature));
	entry->roles = info->roles;
	pair_store(entry->text, info->name, info->labels);
	entry->has_certificate = certificate_size > 0;
	entry->certificate_verified = false;
	memcpy(entry->text + text_size, &info->certificate, certificate_size);

	must(cache->count < NODE_INFO_CACHE_MAX);
	if (cache->count == LOAD_FACTOR * cache->capacity)
		grow(cache);
	insert(cache, entry);
	return entry;
}

void node_info_cache_release(struct node_info_cache *cache, struct cached_node_info *entry)
{
	if (entry == NULL)
		return;
	must(entry->refs > 0);
	if (--entry->refs > 0)
		return;
	struct bucket *bucket = bucket_for(cache, entry->id, entry->digest);
	must(!SLIST_EMPTY(bucket));
	SLIST_REMOVE(bucket, entry, cached_node_info, bucket_link);
	cache->count--;
	release_shared(cache, entry->shared);
	free(entry);
}

void node_info_cache_expand(const struct cached_node_info *entry, struct node_info *out)
{
	*out = (struct node_info){
		.id = entry->id,
		.boot = entry->boot,
		.revision = entry->revision,
		.addr = entry->addr,
		.roles = entry->roles,
	};
	memcpy(out->public_key, entry->public_key, sizeof(out->public_key));
	memcpy(out->machine_hash, entry->machine_hash, sizeof(out->machine_hash));
	memcpy(out->fingerprint, entry->shared->fingerprint, sizeof(out->fingerprint));
	memcpy(out->signature, entry->signature, sizeof(out->signature));
	pair_load(entry->text, out->name, out->labels);
	pair_load(entry->shared->text, out->zone, out->version);
	if (entry->has_certificate)
		memcpy(&out->certificate, entry->text + pair_size(out->name, out->labels),
		       sizeof(out->certificate));
}
