/* A few neighbouring rows of the map in one piece of memory, in order of their keys: what a tree's node costs is shared by
 * several. It is never changed once others may see it: a change makes another.
 *
 * Each row: key length 4 | value length 4 | key | value. */
#ifndef SCHED_STATE_KV_PAGE_H
#define SCHED_STATE_KV_PAGE_H

#include <stdbool.h>

#include "core/base/bytes.h"

/* Beyond that two are made of it; one row alone may be longer. */
#define KV_PAGE_MAX 1024u

struct kv_page {
	uint32_t refs; /* tree nodes that show it */
	uint32_t len;
	uint8_t bytes[];
};

/* A key's first bytes, zeros behind them, as two numbers that stand in the keys' order: most keys are told apart by these
 * alone, and without a call. */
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

/* 0: they do not tell the keys apart. */
static inline int kv_prefix_cmp(struct kv_prefix a, struct kv_prefix b)
{
	if (a.high != b.high)
		return a.high < b.high ? -1 : 1;
	return (a.low > b.low) - (a.low < b.low);
}

struct kv_row {
	struct bytes key;
	struct bytes value;
	uint32_t offset; /* offset */
	uint32_t len;
};

/* With one reference, which is the caller's. */
struct kv_page *kv_page_create(struct bytes key, struct bytes value);
void kv_page_unref(struct kv_page *page); /* one reference */
struct bytes kv_page_first_key(const struct kv_page *page);
struct kv_row kv_page_row_at(const struct kv_page *page, uint32_t offset);
/* The first row whose key is not below `key`; false when all are below: then row->at is the end. */
bool kv_page_lower_bound(const struct kv_page *page, struct bytes key, struct kv_row *row);
/* New ones: as `r`, with this row at `at`, where it is in order, in the place of the `gone` bytes that stand there. */
struct kv_page *kv_page_copy_with(const struct kv_page *page, uint32_t offset, uint32_t old_len,
				  struct bytes key, struct bytes value);
/* The same with nothing in their place. Some are left. */
struct kv_page *kv_page_copy_without(const struct kv_page *page, uint32_t offset, uint32_t old_len);
/* When `*r` is too long and has several rows: `*r` becomes its front, and what is returned the rest; else NULL. `*r` is
 * the caller's alone. */
struct kv_page *kv_page_split(struct kv_page **page);

#endif
