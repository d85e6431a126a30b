/* A page holds a few consecutive rows of the map, sorted by key, in one allocation, so they share
 * the overhead of a tree node. A shared page is immutable: changes make a copy.
 *
 * Row layout: key length (4 bytes) | value length (4 bytes) | key | value. */
#pragma once

#include "core/base/bytes.h"

/* A page is split above this many bytes. A single row may be larger. */
#define KV_PAGE_MAX 1024u

struct kv_page {
	uint32_t refs; /* tree nodes that point to it */
	uint32_t len;
	uint8_t bytes[];
};

/* The first 16 bytes of a key, zero-padded, as two integers that sort like the key. They decide
 * most comparisons without a call to memcmp(). */
struct kv_prefix {
	uint64_t high, low;
};

static inline struct kv_prefix kv_prefix_of(struct bytes key)
{
	uint8_t first[16] = {0};

	if (key.len >= sizeof(first))
		memcpy(first, key.data, sizeof(first));
	else if (key.len > 0)
		memcpy(first, key.data, key.len);
	return (struct kv_prefix){be64toh(get_u64(first)), be64toh(get_u64(first + 8))};
}

/* If this returns 0, the full keys must be compared. */
static inline int kv_prefix_cmp(struct kv_prefix a, struct kv_prefix b)
{
	if (a.high != b.high)
		return a.high < b.high ? -1 : 1;
	return (a.low > b.low) - (a.low < b.low);
}

struct kv_row {
	struct bytes key;
	struct bytes value;
	uint32_t offset; /* in the page's bytes */
	uint32_t len;
};

/* Create a page with one row. The caller owns the only reference. */
struct kv_page *kv_page_create(struct bytes key, struct bytes value);
void kv_page_unref(struct kv_page *page);
struct bytes kv_page_first_key(const struct kv_page *page);
struct kv_row kv_page_row_at(const struct kv_page *page, uint32_t offset);
/* Find the first row whose key is >= `key`. If there is none, returns false and sets row->offset to
 * the end of the page. */
bool kv_page_lower_bound(const struct kv_page *page, struct bytes key, struct kv_row *row);
/* Return a copy of `page` in which the given row replaces the `old_len` bytes at `offset`. The
 * caller must keep the rows sorted. */
struct kv_page *kv_page_copy_with(const struct kv_page *page, uint32_t offset, uint32_t old_len,
				  struct bytes key, struct bytes value);
/* Return a copy without the `old_len` bytes at `offset`. At least one row must remain. */
struct kv_page *kv_page_copy_without(const struct kv_page *page, uint32_t offset, uint32_t old_len);
/* If `*page` is too large and has several rows, replace it with its first half and return the
 * second. Otherwise return NULL. `*page` must be unshared. */
struct kv_page *kv_page_split(struct kv_page **page);
