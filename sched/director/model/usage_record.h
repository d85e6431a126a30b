/* Usage totals as they are stored, and sums of them in memory.
 *
 * A key is `usage/`, a tier, and then what identifies the record within that tier. A value is one
 * encoded usage_row, or in the journal several. Days are in UTC. Times are whole milliseconds,
 * which is the difference of two truncated timestamps and so has no bias. */
#pragma once

#include "core/base/id.h"
#include "core/base/limits.h"
#include "sched/shared/auth/owner.h"
#include "sched/shared/state/kv.h"

#define USAGE_DAY_MS       UINT64_C(86400000)
#define USAGE_ROW_SIZE_MAX 256u

/* The numbers are stored. A row moves through the first four as it gets older. */
enum usage_tier {
	USAGE_DETAIL,  /* by day, owner and worker */
	USAGE_DAILY,   /* by day and owner */
	USAGE_MONTHLY, /* by month and owner */
	USAGE_CLUSTER, /* by month */
	USAGE_ARRAY,   /* of one array's elements, which are in the tiers above as well */
	USAGE_JOURNAL, /* the rows that one batch adds, until they are merged into their tiers */
	USAGE_COUNTS,  /* the number of rows in each tier that has a limit */
};

/* Sums saturate instead of wrapping. */
struct usage_totals {
	uint64_t jobs;     /* whose first attempt started */
	uint64_t attempts; /* that started */
	uint64_t wait_ms;  /* of those jobs, before their first attempt */
	uint64_t run_ms;
	uint64_t cpu_reserved_percent_ms; /* 100 per core */
	uint64_t cpu_used_us;
	uint64_t memory_reserved_mib_ms;
	uint64_t memory_used_mib_ms; /* each attempt's peak, for its whole duration */
	uint64_t gpu_reserved_ms;
};

struct usage_row {
	enum usage_tier tier;
	uint32_t day;                  /* since 1970; of a month, its first */
	char owner[OWNER_KEY_MAX + 1]; /* its key; in USAGE_ARRAY, the array's id */
	char worker[NAME_MAX_LEN + 1]; /* its name */
	struct usage_totals totals;
};

struct usage_key {
	uint8_t data[16 + OWNER_KEY_MAX + NAME_MAX_LEN];
	size_t len;
};

static inline struct bytes usage_key_bytes(const struct usage_key *key)
{
	return bytes_of(key->data, key->len);
}

/* The prefix of the tier's keys. */
struct usage_key usage_tier_key(enum usage_tier tier);
void usage_key_append(struct usage_key *key, struct bytes part);
/* Within a tier, keys sort by day, owner and worker. */
struct usage_key usage_row_key(const struct usage_row *row);
/* A row without totals. */
struct usage_row usage_array_row(struct id array);

void usage_row_append(const struct usage_row *row, struct buffer *out);
/* Decode the first row of `value`, and remove it. Returns false at the end, or if it is invalid. */
bool usage_row_take(struct bytes *value, struct usage_row *out);
/* The row as the next tier holds it. Its own must be below USAGE_CLUSTER. */
struct usage_row usage_row_coarsen(struct usage_row row);
/* The number of days that the row covers. */
uint32_t usage_row_days(const struct usage_row *row);

uint64_t usage_multiply(uint64_t a, uint64_t b);
void usage_totals_add(struct usage_totals *sum, const struct usage_totals *part);

/* --- Sums: a map whose values are structs --- */

/* Add the totals of `row` to the row under `key`. `*sums` starts as NULL; free it with kv_close(). */
void usage_sums_add(struct kv **sums, struct bytes key, const struct usage_row *row);
/* Iterate in order. `key` starts empty, and `sums` may be NULL. */
bool usage_sums_next(const struct kv *sums, struct bytes *key, struct usage_row *out);
