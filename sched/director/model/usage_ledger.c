/* The journal of usage, and its merging into bounded totals. */
#include "sched/director/model/usage_ledger.h"

#include "core/base/bytes_ops.h"
#include "core/base/codec.h"
#include "core/base/must.h"
#include "sched/shared/job/records/state_key.h"

/* A listing reads all rows in one turn, so the limits also bound the time that it takes. */
static const struct usage_counts default_limits = {
	{[USAGE_DETAIL] = 20000, [USAGE_DAILY] = 20000, [USAGE_MONTHLY] = 10000}};

#define JOURNAL_RECORD_ROWS 32u  /* keeps a record within the slack of a full batch */
#define MERGE_AFTER_RECORDS 64u  /* the journal is short enough to read for every listing */
#define MERGE_ROWS          512u /* read by one merge; the last journal record may add more */
#define MERGE_BYTES_MAX     (400u << 10) /* that many puts and deletes, with the longest names */

CODEC_TABLE(usage_counts, usage_counts,
	    FIELD_U32(rows[USAGE_DETAIL]),
	    FIELD_U32(rows[USAGE_DAILY]),
	    FIELD_U32(rows[USAGE_MONTHLY]));

/* --- Reading --- */

struct tier_reader {
	const struct kv *map;
	struct usage_key prefix;
	struct bytes key, value; /* of the current record */
};

/* Start with an empty `key`, or with the one to continue after. */
static bool next_record(struct tier_reader *reader)
{
	const struct bytes prefix = usage_key_bytes(&reader->prefix);

	return kv_next(reader->map, reader->key.len ? reader->key : prefix, &reader->key,
		       &reader->value) == OK &&
	       bytes_has_prefix(reader->key, prefix);
}

static struct tier_reader read_tier(const struct kv *map, enum usage_tier tier)
{
	return (struct tier_reader){.map = map, .prefix = usage_tier_key(tier)};
}

/* Add the stored totals with the key of `row` to it. Returns false if there are none. */
static bool add_stored(const struct kv *map, struct usage_row *row)
{
	const struct usage_key key = usage_row_key(row);
	struct usage_row stored;
	struct bytes value;

	if (kv_get(map, usage_key_bytes(&key), &value) != OK)
		return false;
	if (usage_row_take(&value, &stored))
		usage_totals_add(&row->totals, &stored.totals);
	return true;
}

void usage_ledger_scan(const struct kv *map, uint32_t first_day, uint32_t end_day,
		       usage_visitor *visit, void *context)
{
	struct tier_reader journal = read_tier(map, USAGE_JOURNAL);
	struct usage_row row;

	for (enum usage_tier tier = USAGE_DETAIL; tier <= USAGE_CLUSTER; tier++) {
		const uint32_t days_back = tier >= USAGE_MONTHLY ? 31 : 0;
		const uint32_t day = htobe32(first_day > days_back ? first_day - days_back : 0);
		struct tier_reader reader = read_tier(map, tier);
		struct usage_key start = reader.prefix;

		usage_key_append(&start, bytes_of(&day, sizeof(day)));
		reader.key = usage_key_bytes(&start);
		while (next_record(&reader)) {
			if (!usage_row_take(&reader.value, &row))
				continue;
			if (row.day >= end_day)
				break;
			if (row.day + usage_row_days(&row) > first_day)
				visit(context, &row);
		}
	}
	while (next_record(&journal))
		while (usage_row_take(&journal.value, &row))
			if (row.tier == USAGE_DETAIL && row.day >= first_day && row.day < end_day)
				visit(context, &row);
}

struct usage_totals usage_ledger_array_totals(const struct kv *map, struct id array)
{
	struct tier_reader journal = read_tier(map, USAGE_JOURNAL);
	struct usage_row sum = usage_array_row(array), row;

	(void)add_stored(map, &sum);
	while (next_record(&journal))
		while (usage_row_take(&journal.value, &row))
			if (row.tier == USAGE_ARRAY && strcmp(row.owner, sum.owner) == 0)
				usage_totals_add(&sum.totals, &row.totals);
	return sum.totals;
}

/* --- The journal --- */

void usage_ledger_start(struct usage_ledger *ledger, const struct kv *map, struct epoch epoch)
{
	struct tier_reader journal = read_tier(map, USAGE_JOURNAL);

	*ledger = (struct usage_ledger){.limits = default_limits, .epoch = epoch};
	while (ledger->unmerged < MERGE_AFTER_RECORDS && next_record(&journal))
		ledger->unmerged++;
}

static void add_to_sums(struct kv **sums, const struct usage_row *row)
{
	const struct usage_key key = usage_row_key(row);

	usage_sums_add(sums, usage_key_bytes(&key), row);
}

void usage_ledger_add(struct usage_ledger *ledger, struct pending_batches *batches,
		      struct pending_batch *batch, const struct usage_row *row)
{
	add_to_sums(&batch->usage, row);
	if (kv_count(batch->usage) == JOURNAL_RECORD_ROWS)
		usage_ledger_write_journal(ledger, batches, batch);
}

void usage_ledger_write_journal(struct usage_ledger *ledger, struct pending_batches *batches,
				struct pending_batch *batch)
{
	if (!batch->usage)
		return;
	const uint64_t name[] = {htobe64(ledger->epoch.generation), htobe64(ledger->epoch.term),
				 htobe64(ledger->records_written++)};
	struct usage_key key = usage_tier_key(USAGE_JOURNAL);
	struct bytes position = {0};
	struct usage_row row;
	AUTO_BUFFER value = BUFFER_INIT((size_t)JOURNAL_RECORD_ROWS * USAGE_ROW_SIZE_MAX);

	usage_key_append(&key, bytes_of(name, sizeof(name)));
	while (usage_sums_next(batch->usage, &position, &row))
		usage_row_append(&row, &value);
	pending_batch_put(batches, batch, usage_key_bytes(&key), buffer_bytes(&value));
	kv_close(batch->usage);
	batch->usage = NULL;
	ledger->unmerged++;
}

/* --- Merging --- */

struct merge {
	const struct kv *map;
	struct pending_batches *batches;
	struct pending_batch *batch;
	struct kv *sums; /* of the records that the merge deletes */
	struct usage_counts counts;
};

static struct usage_counts read_counts(const struct kv *map)
{
	const struct usage_key key = usage_tier_key(USAGE_COUNTS);
	struct usage_counts counts = {0};
	struct bytes value;

	if (kv_get(map, usage_key_bytes(&key), &value) == OK &&
	    codec_decode(usage_counts_table(), value, &counts) != OK)
		counts = (struct usage_counts){0};
	return counts;
}

/* Returns true if it took all records. Those of one busy worker repeat a few keys, so they are
 * limited by the rows that the merge has to write, and more loosely by their own number. */
static bool take_journal(struct merge *merge)
{
	struct tier_reader journal = read_tier(merge->map, USAGE_JOURNAL);
	struct usage_row row;

	for (uint32_t taken = 0; next_record(&journal); taken++) {
		if (taken == MERGE_ROWS || (merge->sums && kv_count(merge->sums) >= MERGE_ROWS))
			return false;
		while (usage_row_take(&journal.value, &row))
			add_to_sums(&merge->sums, &row);
		pending_batch_delete(merge->batches, merge->batch, journal.key);
	}
	return true;
}

static void take_oldest(struct merge *merge, enum usage_tier tier, uint32_t limit)
{
	struct tier_reader reader = read_tier(merge->map, tier);
	uint32_t *count = &merge->counts.rows[tier];
	struct usage_row row;

	for (uint32_t taken = 0; taken<MERGE_ROWS && * count> limit; taken++) {
		if (!next_record(&reader)) {
			*count = 0;
			return;
		}
		if (usage_row_take(&reader.value, &row) && row.tier == tier) {
			row = usage_row_coarsen(row);
			add_to_sums(&merge->sums, &row);
		}
		pending_batch_delete(merge->batches, merge->batch, reader.key);
		(*count)--;
	}
}

static bool is_of_deleted_array(const struct kv *map, const struct usage_row *row)
{
	struct bytes record;
	struct id array;

	if (row->tier != USAGE_ARRAY || id_parse(row->owner, &array) != OK)
		return false;
	return !state_find(map, state_key_job(array), &record);
}

/* A merge checks as many arrays as it can add, so those of deleted jobs do not pile up. */
static void sweep_arrays(struct merge *merge, struct usage_key *cursor)
{
	struct tier_reader reader = read_tier(merge->map, USAGE_ARRAY);
	const struct usage_key start = *cursor;
	struct usage_row row;

	reader.key = usage_key_bytes(&start);
	cursor->len = 0;
	for (uint32_t left = 2 * MERGE_ROWS; left > 0 && next_record(&reader); left--) {
		if (!usage_row_take(&reader.value, &row))
			continue;
		if (is_of_deleted_array(merge->map, &row))
			pending_batch_delete(merge->batches, merge->batch, reader.key);
		if (left == 1)
			*cursor = usage_row_key(&row);
	}
}

static void write_totals(struct merge *merge)
{
	const struct usage_key counts_key = usage_tier_key(USAGE_COUNTS);
	struct bytes key = {0};
	struct usage_row row;
	AUTO_BUFFER value = BUFFER_INIT(USAGE_ROW_SIZE_MAX);

	while (usage_sums_next(merge->sums, &key, &row)) {
		if (is_of_deleted_array(merge->map, &row))
			continue;
		if (!add_stored(merge->map, &row) && row.tier < USAGE_CLUSTER)
			merge->counts.rows[row.tier]++;
		usage_row_append(&row, &value);
		pending_batch_put(merge->batches, merge->batch, key, buffer_bytes(&value));
		buffer_clear(&value);
	}
	must_ok(codec_encode(usage_counts_table(), &merge->counts, &value));
	pending_batch_put(merge->batches, merge->batch, usage_key_bytes(&counts_key),
			  buffer_bytes(&value));
}

void usage_ledger_turn(struct usage_ledger *ledger, const struct kv *map,
		       struct pending_batches *batches)
{
	if (ledger->merge_token || ledger->unmerged < MERGE_AFTER_RECORDS)
		return;
	struct merge merge = {.map = map, .batches = batches, .counts = read_counts(map)};
	enum usage_tier full = USAGE_DETAIL;

	while (full < USAGE_CLUSTER && merge.counts.rows[full] <= ledger->limits.rows[full])
		full++;
	merge.batch = pending_batches_with_space(batches, MERGE_BYTES_MAX);
	if (full < USAGE_CLUSTER) {
		take_oldest(&merge, full, ledger->limits.rows[full]);
	} else {
		if (take_journal(&merge))
			ledger->unmerged = 0;
		sweep_arrays(&merge, &ledger->array_cursor);
	}
	write_totals(&merge);
	kv_close(merge.sums);
	ledger->merge_token = merge.batch->token;
}

void usage_ledger_batch_done(struct usage_ledger *ledger, uint64_t token)
{
	if (ledger->merge_token == token)
		ledger->merge_token = 0;
}
