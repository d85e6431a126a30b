/* A few neighbouring rows of the map in one piece of memory, in order of their keys: what a tree's node costs is shared by
 * several. It is never changed once others may see it: a change makes another.
 *
 * Each row: key length 4 | value length 4 | key | value. */
#ifndef SCHED_STATE_KV_PAGE_H
#define SCHED_STATE_KV_PAGE_H

#include <stdbool.h>

#include "core/base/bytes.h"

/* Beyond that two are made of it; one row alone may be longer. */
#define ROWS_MAX 1024u

struct rows {
	uint32_t refs; /* tree nodes that show it */
	uint32_t len;
	uint8_t bytes[];
};

/* A key's first bytes, zeros behind them, as two numbers that stand in the keys' order: most keys are told apart by these
 * alone, and without a call. */
struct front {
	uint64_t high, low;
};

static inline struct front front_of(struct bytes key)
{
	uint8_t first[16] = {0};

	if (key.len >= sizeof(first))
		memcpy(first, key.at, sizeof(first));
	else if (key.len > 0)
		memcpy(first, key.at, key.len);
	return (struct front){be64toh(get_u64(first)), be64toh(get_u64(first + 8))};
}

/* 0: they do not tell the keys apart. */
static inline int front_cmp(struct front a, struct front b)
{
	if (a.high != b.high)
		return a.high < b.high ? -1 : 1;
	return (a.low > b.low) - (a.low < b.low);
}

struct row {
	struct bytes key;
	struct bytes value;
	uint32_t at; /* offset */
	uint32_t len;
};

/* With one reference, which is the caller's. */
struct rows *rows_of_one(struct bytes key, struct bytes value);
void rows_drop(struct rows *r); /* one reference */
struct bytes rows_first(const struct rows *r);
struct row rows_at(const struct rows *r, uint32_t at);
/* The first row whose key is not below `key`; false when all are below: then row->at is the end. */
bool rows_find(const struct rows *r, struct bytes key, struct row *row);
/* New ones: as `r`, with this row at `at`, where it is in order, in the place of the `gone` bytes that stand there. */
struct rows *rows_with(const struct rows *r, uint32_t at, uint32_t gone, struct bytes key,
		       struct bytes value);
/* The same with nothing in their place. Some are left. */
struct rows *rows_without(const struct rows *r, uint32_t at, uint32_t gone);
/* When `*r` is too long and has several rows: `*r` becomes its front, and what is returned the rest; else NULL. `*r` is
 * the caller's alone. */
struct rows *rows_split(struct rows **r);

#endif
