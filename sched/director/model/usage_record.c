/* The keys, encoding and arithmetic of usage totals. */
#include "sched/director/model/usage_record.h"

#include <stdckdint.h>

#include "core/base/codec.h"
#include "core/base/must.h"
#include "sched/shared/calendar/civil.h"
#include "sched/shared/job/records/state_key.h"

CODEC_TABLE(usage_row, usage_row,
	    FIELD_ENUM(tier, USAGE_JOURNAL),
	    FIELD_U32(day),
	    FIELD_STR(owner),
	    FIELD_STR(worker),
	    FIELD_U64(totals.jobs),
	    FIELD_U64(totals.attempts),
	    FIELD_U64(totals.wait_ms),
	    FIELD_U64(totals.run_ms),
	    FIELD_U64(totals.cpu_reserved_percent_ms),
	    FIELD_U64(totals.cpu_used_us),
	    FIELD_U64(totals.memory_reserved_mib_ms),
	    FIELD_U64(totals.memory_used_mib_ms),
	    FIELD_U64(totals.gpu_reserved_ms));

void usage_key_append(struct usage_key *key, struct bytes part)
{
	must(key->len + part.len <= sizeof(key->data));
	memcpy(key->data + key->len, part.data, part.len);
	key->len += part.len;
}

struct usage_key usage_tier_key(enum usage_tier tier)
{
	const uint8_t number = (uint8_t)tier;
	struct usage_key key = {0};

	usage_key_append(&key, state_key_prefix(STATE_USAGE));
	usage_key_append(&key, bytes_of(&number, 1));
	return key;
}

struct usage_key usage_row_key(const struct usage_row *row)
{
	const uint32_t day = htobe32(row->day);
	struct usage_key key = usage_tier_key(row->tier);

	usage_key_append(&key, bytes_of(&day, sizeof(day)));
	usage_key_append(&key, bytes_of(row->owner, strlen(row->owner) + 1));
	usage_key_append(&key, bytes_str(row->worker));
	return key;
}

struct usage_row usage_array_row(struct id array)
{
	struct usage_row row = {.tier = USAGE_ARRAY};

	memcpy(row.owner, id_text(array).s, ID_TEXT_LEN);
	return row;
}

void usage_row_append(const struct usage_row *row, struct buffer *out)
{
	must_ok(codec_encode(usage_row_table(), row, out));
}

bool usage_row_take(struct bytes *value, struct usage_row *out)
{
	struct unpack u = unpack_of(*value);

	if (value->len == 0)
		return false;
	codec_unpack(&u, usage_row_table(), out);
	*value = u.remaining;
	return unpack_err(&u) == OK;
}

struct usage_row usage_row_coarsen(struct usage_row row)
{
	must(row.tier < USAGE_CLUSTER);
	row.tier++;
	row.worker[0] = '\0';
	if (row.tier >= USAGE_MONTHLY)
		row.day -= civil_from_days(row.day).day - 1;
	if (row.tier == USAGE_CLUSTER)
		row.owner[0] = '\0';
	return row;
}

uint32_t usage_row_days(const struct usage_row *row)
{
	if (row->tier != USAGE_MONTHLY && row->tier != USAGE_CLUSTER)
		return 1;
	const struct civil_date date = civil_from_days(row->day);

	return civil_month_days(date.year, date.month);
}

uint64_t usage_multiply(uint64_t a, uint64_t b)
{
	uint64_t product;

	return ckd_mul(&product, a, b) ? UINT64_MAX : product;
}

static void add(uint64_t *sum, uint64_t part)
{
	*sum = part > UINT64_MAX - *sum ? UINT64_MAX : *sum + part;
}

void usage_totals_add(struct usage_totals *sum, const struct usage_totals *part)
{
	add(&sum->jobs, part->jobs);
	add(&sum->attempts, part->attempts);
	add(&sum->wait_ms, part->wait_ms);
	add(&sum->run_ms, part->run_ms);
	add(&sum->cpu_reserved_percent_ms, part->cpu_reserved_percent_ms);
	add(&sum->cpu_used_us, part->cpu_used_us);
	add(&sum->memory_reserved_mib_ms, part->memory_reserved_mib_ms);
	add(&sum->memory_used_mib_ms, part->memory_used_mib_ms);
	add(&sum->gpu_reserved_ms, part->gpu_reserved_ms);
}

void usage_sums_add(struct kv **sums, struct bytes key, const struct usage_row *row)
{
	struct usage_row sum = *row;
	struct bytes value;

	if (!*sums)
		*sums = kv_open(STATE_MAX);
	if (kv_get(*sums, key, &value) == OK) {
		memcpy(&sum, value.data, sizeof(sum));
		usage_totals_add(&sum.totals, &row->totals);
	}
	must_ok(kv_put(*sums, key, bytes_of(&sum, sizeof(sum))));
}

bool usage_sums_next(const struct kv *sums, struct bytes *key, struct usage_row *out)
{
	struct bytes value;

	if (!sums || kv_next(sums, *key, key, &value) != OK)
		return false;
	memcpy(out, value.data, sizeof(*out));
	return true;
}
