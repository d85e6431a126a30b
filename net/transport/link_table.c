/* Hash indexes and timeout lists of the link table. */
#include "net/transport/link_table.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"

#define INITIAL_BUCKETS 16u

void link_table_init(struct link_table *t)
{
	memset(t, 0, sizeof(*t));
}

void link_table_fini(struct link_table *t)
{
	must(t->count == 0);

	for (unsigned i = 0; i < LINK_INDEX_COUNT; i++)
		free(t->buckets[i]);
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

static struct link **bucket_for(const struct link_table *t, const struct link *link,
				enum link_index i)
{
	uint64_t hash = i == LINK_BY_CONN   ? mix(link->conn)
			: i == LINK_BY_PEER ? hash_peer(link->peer, link->purpose)
					    : hash_addr(link->addr, link->purpose);

	return &t->buckets[i][hash & (t->bucket_count - 1)];
}

static void index_insert(struct link_table *t, struct link *link, enum link_index i)
{
	if (!is_indexed(link, i))
		return;
	struct link **pos = bucket_for(t, link, i);
	link->chain[i] = *pos;
	*pos = link;
}

static void index_remove(struct link_table *t, struct link *link, enum link_index i)
{
	if (!is_indexed(link, i))
		return;
	struct link **pos = bucket_for(t, link, i);
	while (*pos != link) {
		must(*pos != NULL);
		pos = &(*pos)->chain[i];
	}
	*pos = link->chain[i];
	link->chain[i] = NULL;
}

/* Make space for one more link, keeping the load factor at most 1. Returns false when out of
 * memory. */
static bool reserve_bucket(struct link_table *t)
{
	struct link_table grown = *t;
	bool allocated = true;

	if (t->count < t->bucket_count)
		return true;
	grown.bucket_count = t->bucket_count ? t->bucket_count * 2 : INITIAL_BUCKETS;
	for (unsigned i = 0; i < LINK_INDEX_COUNT; i++) {
		grown.buckets[i] = calloc(grown.bucket_count, sizeof(struct link *));
		allocated = allocated && grown.buckets[i] != NULL;
	}
	if (!allocated) {
		for (unsigned i = 0; i < LINK_INDEX_COUNT; i++)
			free(grown.buckets[i]);
		return false;
	}
	for (unsigned l = 0; l < LINK_LIST_COUNT; l++)
		for (struct link *link = t->lists[l].first; link != NULL; link = link->after)
			for (unsigned i = 0; i < LINK_INDEX_COUNT; i++)
				index_insert(&grown, link, i);
	for (unsigned i = 0; i < LINK_INDEX_COUNT; i++)
		free(t->buckets[i]);
	*t = grown;
	return true;
}

/* --- timeout lists --- */

static void list_append(struct link_table *t, struct link *link)
{
	link->before = t->lists[link->list].last;
	link->after = NULL;
	if (link->before != NULL)
		link->before->after = link;
	else
		t->lists[link->list].first = link;
	t->lists[link->list].last = link;
	t->lists[link->list].count++;
}

static void list_remove(struct link_table *t, struct link *link)
{
	must(t->lists[link->list].count > 0);

	if (link->before != NULL)
		link->before->after = link->after;
	else
		t->lists[link->list].first = link->after;
	if (link->after != NULL)
		link->after->before = link->before;
	else
		t->lists[link->list].last = link->before;
	t->lists[link->list].count--;
	link->before = link->after = NULL;
}

void link_table_move(struct link_table *t, struct link *link, enum link_list list)
{
	list_remove(t, link);
	link->list = list;
	list_append(t, link);
}

/* --- insertion, removal and lookup --- */

bool link_table_add(struct link_table *t, struct link *link)
{
	must(link->conn != 0);

	if (!reserve_bucket(t))
		return false;
	must(link_table_find_by_conn(t, link->conn) == NULL);
	for (unsigned i = 0; i < LINK_INDEX_COUNT; i++)
		index_insert(t, link, i);
	list_append(t, link);
	t->count++;
	return true;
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
	struct link *link = t->buckets[LINK_BY_CONN][mix(conn) & (t->bucket_count - 1)];
	while (link != NULL && link->conn != conn)
		link = link->chain[LINK_BY_CONN];
	return link;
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
	struct link *link =
		t->buckets[LINK_BY_PEER][hash_peer(peer, purpose) & (t->bucket_count - 1)];
	for (; link != NULL; link = link->chain[LINK_BY_PEER])
		if (link->purpose == purpose && id_equal(link->peer, peer) &&
		    is_preferred(link, best))
			best = link;
	return best;
}

struct link *link_table_find_stale(const struct link_table *t, struct id peer, uint8_t purpose,
				   uint64_t boot)
{
	must(t->bucket_count > 0);
	must(!id_is_none(peer));

	struct link *link =
		t->buckets[LINK_BY_PEER][hash_peer(peer, purpose) & (t->bucket_count - 1)];
	while (link != NULL &&
	       !(link->up && link->purpose == purpose && id_equal(link->peer, peer) &&
		 link->channel.peer_hello.boot < boot))
		link = link->chain[LINK_BY_PEER];
	return link;
}

struct link *link_table_find_by_addr(const struct link_table *t, struct addr addr, uint8_t purpose)
{
	struct link *best = NULL;

	if (t->bucket_count == 0)
		return NULL;
	struct link *link =
		t->buckets[LINK_BY_ADDR][hash_addr(addr, purpose) & (t->bucket_count - 1)];
	for (; link != NULL; link = link->chain[LINK_BY_ADDR])
		if (link->purpose == purpose && addr_equal(link->addr, addr) &&
		    is_preferred(link, best))
			best = link;
	return best;
}
