/* The usage totals in the replicated state (sched/director/model/usage_record.h): adding, merging and reading.
 *
 * A batch holds resulting values, and may be refused while the next one commits. It therefore cannot
 * update a total that an earlier batch in flight updates too. Instead it writes what it adds to a
 * journal record of its own, which commits or fails together with its job records. A merge later
 * adds applied journal records to the totals and deletes them, in one batch.
 *
 * Invariants:
 *  1. Usage is the sum of the totals and the journal. No merge changes that sum.
 *  2. Only merges write totals, and at most one merge is uncommitted. */
#pragma once

#include "sched/director/model/pending_batch.h"
#include "sched/director/model/usage_record.h"

/* Rows in each tier. Above its limit, a tier's oldest rows move to the next. */
struct usage_counts {
	uint32_t rows[USAGE_CLUSTER];
};

struct usage_ledger {
	struct usage_counts limits;
	struct epoch epoch;
	uint64_t records_written; /* in this epoch; numbers the journal records */
	uint32_t unmerged;    /* journal records since the last merge that emptied the journal */
	uint64_t merge_token; /* of the uncommitted merge, or 0 */
	struct usage_key array_cursor; /* the last array that was checked for deletion */
};

/* Call on becoming director. */
void usage_ledger_start(struct usage_ledger *ledger, const struct kv *map, struct epoch epoch);
/* Add a row of USAGE_DETAIL or USAGE_ARRAY to a batch. Rows with the same key are combined. */
void usage_ledger_add(struct usage_ledger *ledger, struct pending_batches *batches,
		      struct pending_batch *batch, const struct usage_row *row);
/* Write the batch's rows into it. Call before proposing it. */
void usage_ledger_write_journal(struct usage_ledger *ledger, struct pending_batches *batches,
				struct pending_batch *batch);
/* Stage a merge, if one is due. */
void usage_ledger_turn(struct usage_ledger *ledger, const struct kv *map,
		       struct pending_batches *batches);
void usage_ledger_batch_done(struct usage_ledger *ledger, uint64_t token);

typedef void usage_visitor(void *context, const struct usage_row *row);

/* Visit the rows that cover any day in [first_day, end_day), in no order. Keys may repeat. */
void usage_ledger_scan(const struct kv *map, uint32_t first_day, uint32_t end_day,
		       usage_visitor *visit, void *context);
struct usage_totals usage_ledger_array_totals(const struct kv *map, struct id array);
