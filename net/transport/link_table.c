/* Hash indexes and timeout lists of the link table. */
#include "net/transport/link_table.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"

#define INITIAL_BUCKETS 16u

void link_table_init(struct link_table *t)
{
	memset(t, 0, sizeof(*t));
	for (unsigned i = 0; i < LINK_LIST_COUNT; i++)
		TAILQ_INIT(&t->lists[i].links);
}

void link_table_fini(struct link_table *t)
{
	must(t->count == 0);

	free(t->buckets);
	link_table_init(t);
}

/* --- hash indexes --- */

static uint64_t mix(uint64_t x)
{
	x ^= x >> 31;
	x *= UINT64_C(0x9e3779b97f4a7c15);
	return x ^ (x >> 29);
}

static uint64_t hash_addr(struct addr addr, uint8_t purpose)
{
	uint64_t hash = mix(get_u64(addr.ip) + addr.port);

	return mix(hash ^ get_u64(addr.ip + 8) ^ purpose);
}

static uint64_t hash_peer(struct id peer, uint8_t purpose)
{
	return mix(id_hash(peer) + purpose);
}

static bool is_indexed(const struct link *link, enum link_index i)
{
	if (i == LINK_BY_PEER)
		return !id_is_none(link->peer);
	return i == LINK_BY_CONN || link->outbound;
}

static struct link_bucket *bucket_at(const struct link_table *t, enum link_index i, uint64_t hash)
{
	return &t->buckets[(size_t)i * t->bucket_count + (hash & (t->bucket_count - 1))];
}

static struct link_bucket *bucket_for(const struct link_table *t, const struct link *link,
				      enum link_index i)
{
	uint64_t hash = i == LINK_BY_CONN   ? mix(link->conn)
			: i == LINK_BY_PEER ? hash_peer(link->peer, link->purpose)
					    : hash_addr(link->addr, link->purpose);

	return bucket_at(t, i, hash);
}

static void index_insert(struct link_table *t, struct link *link, enum link_index i)
{
	if (!is_indexed(link, i))
		return;
	struct link_bucket *bucket = bucket_for(t, link, i);
	SLIST_INSERT_HEAD(bucket, link, bucket_entries[i]);
}

static void index_remove(struct link_table *t, struct link *link, enum link_index i)
{
	if (!is_indexed(link, i))
		return;
	struct link_bucket *bucket = bucket_for(t, link, i);
	must(!SLIST_EMPTY(bucket));
	SLIST_REMOVE(bucket, link, link, bucket_entries[i]);
}

/* Make space for one more link, keeping the load factor at most 1. */
static void reserve_bucket(struct link_table *t)
{
	struct link *link;

	if (t->count < t->bucket_count)
		return;
	uint32_t bucket_count = t->bucket_count ? t->bucket_count * 2 : INITIAL_BUCKETS;
	struct link_bucket *buckets =
		must_calloc(bucket_count, LINK_INDEX_COUNT * sizeof(*buckets));

	free(t->buckets);
	t->buckets = buckets;
	t->bucket_count = bucket_count;
	for (unsigned i = 0; i < LINK_INDEX_COUNT; i++) {
		for (unsigned list = 0; list < LINK_LIST_COUNT; list++)
			TAILQ_FOREACH (link, &t->lists[list].links, list_entry) {
				index_insert(t, link, i);
			}
	}
}

/* --- timeout lists --- */

static void list_append(struct link_table *t, struct link *link)
{
	TAILQ_INSERT_TAIL(&t->lists[link->list].links, link, list_entry);
	t->lists[link->list].count++;
}

static void list_remove(struct link_table *t, struct link *link)
{
	must(t->lists[link->list].count > 0);

	TAILQ_REMOVE(&t->lists[link->list].links, link, list_entry);
	t->lists[link->list].count--;
}

void link_table_move(struct link_table *t, struct link *link, enum link_list list)
{
	list_remove(t, link);
	link->list = list;
	list_append(t, link);
}

/* --- insertion, removal and lookup --- */

void link_table_add(struct link_table *t, struct link *link)
{
	must(link->conn != 0);

	reserve_bucket(t);
	must(link_table_find_by_conn(t, link->conn) == NULL);
	for (unsigned i = 0; i < LINK_INDEX_COUNT; i++)
		index_insert(t, link, i);
	list_append(t, link);
	t->count++;
}

void link_table_remove(struct link_table *t, struct link *link)
{
	must(t->count > 0);

	for (unsigned i = 0; i < LINK_INDEX_COUNT; i++)
		index_remove(t, link, i);
	list_remove(t, link);
	t->count--;
}

void link_table_set_peer(struct link_table *t, struct link *link, struct id peer)
{
	must(!id_is_none(peer));

	index_remove(t, link, LINK_BY_PEER);
	link->peer = peer;
	index_insert(t, link, LINK_BY_PEER);
}

struct link *link_table_find_by_conn(const struct link_table *t, uint64_t conn)
{
	if (t->bucket_count == 0)
		return NULL;
	struct link_bucket *bucket = bucket_at(t, LINK_BY_CONN, mix(conn));
	struct link *link;
	SLIST_FOREACH (link, bucket, bucket_entries[LINK_BY_CONN]) {
		if (link->conn == conn)
			return link;
	}
	return NULL;
}

/* Prefer an established link, then an outbound one, then the older one. The result does not depend
 * on hash order. */
static bool is_preferred(const struct link *link, const struct link *other)
{
	if (other == NULL)
		return true;
	if (link->up != other->up)
		return link->up;
	if (link->outbound != other->outbound)
		return link->outbound;
	return link->conn < other->conn;
}

struct link *link_table_find_by_peer(const struct link_table *t, struct id peer, uint8_t purpose)
{
	struct link *best = NULL;

	if (t->bucket_count == 0 || id_is_none(peer))
		return NULL;
	struct link_bucket *bucket = bucket_at(t, LINK_BY_PEER, hash_peer(peer, purpose));
	struct link *link;
	SLIST_FOREACH (link, bucket, bucket_entries[LINK_BY_PEER]) {
		if (link->purpose == purpose && id_equal(link->peer, peer) &&
		    is_preferred(link, best))
			best = link;
	}
	return best;
}

struct link *link_table_find_stale(const struct link_table *t, struct id peer, uint8_t purpose,
				   uint64_t boot)
{
	must(t->bucket_count > 0);
	must(!id_is_none(peer));

	struct link_bucket *bucket = bucket_at(t, LINK_BY_PEER, hash_peer(peer, purpose));
	struct link *link;
	SLIST_FOREACH (link, bucket, bucket_entries[LINK_BY_PEER]) {
		if (link->up && link->purpose == purpose && id_equal(link->peer, peer) &&
		    link->channel.peer_hello.boot < boot)
			return link;
	}
	return NULL;
}

struct link *link_table_find_by_addr(const struct link_table *t, struct addr addr, uint8_t purpose)
{
	struct link *best = NULL;

	if (t->bucket_count == 0)
		return NULL;
	struct link_bucket *bucket = bucket_at(t, LINK_BY_ADDR, hash_addr(addr, purpose));
	struct link *link;
	SLIST_FOREACH (link, bucket, bucket_entries[LINK_BY_ADDR]) {
		if (link->purpose == purpose && addr_equal(link->addr, addr) &&
		    is_preferred(link, best))
			best = link;
	}
	return best;
}
