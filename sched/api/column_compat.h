/* Recovers typed values from the listings of older nodes, for column_read().
 *
 * This is the only place that parses display text. Released nodes send those texts, so they are wire
 * format. */
#pragma once

#include "core/proto/column.h"
#include "core/proto/table.h"

/* Convert a time or a duration that was sent as text, which has whole seconds at best. Returns nil
 * for text that is neither, and any other cell unchanged. */
struct listing_cell column_compat_parse(struct listing_cell cell, const struct column *column);
/* The value of a column that the table lacks, from its other columns. Nil if they do not have it. */
struct listing_cell column_compat_derive(const struct table *table, uint32_t row,
					 const struct column *column);

/* Whom a worker's launcher may run jobs as. */
struct launcher_accounts {
	bool submitter, root;
};

/* From a cell of WORKER_RUNS_AS or STATUS_RUNS_AS, which nodes of all versions send as text. */
struct launcher_accounts column_compat_accounts(struct bytes runs_as);
