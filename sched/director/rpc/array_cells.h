/* The cells of the job listings that describe an array or one of its elements. */
#pragma once

#include "core/proto/listing.h"
#include "sched/director/control/arrays/arrays.h"

/* The failed elements that still have a record, in ascending order. */
struct failed_indexes {
	uint32_t *items;
	uint32_t count, capacity;
	bool has_more; /* others have been pruned, or are about to be */
};

/* An element's `ID.INDEX`, or an array's progress. In the detail, its range comes first. */
struct listing_cell array_cells_text(struct buffer *scratch, const struct director *d,
				     const struct job_entry *entry, const struct job *job,
				     bool is_detail);
struct listing_cell array_cells_indexes(struct buffer *scratch, const struct job_array *array);
struct listing_cell array_cells_number(const struct job *job, uint32_t value);
/* `name=value` for each column of an element. */
struct listing_cell array_cells_values(struct buffer *scratch, const struct job_spec *spec,
				       bool as_list);

/* The caller frees `items`. */
struct failed_indexes array_cells_find_failed(const struct director *d,
					      const struct job_entry *entry, bool with_cancelled);
struct listing_cell array_cells_failed_list(struct buffer *scratch,
					    const struct failed_indexes *failed);
struct listing_cell array_cells_errored_list(struct buffer *scratch, const struct director *d,
					     const struct job_entry *entry, const struct job *job);
/* For example `3, 17-19`. */
struct listing_cell array_cells_failed_text(struct buffer *scratch,
					    const struct failed_indexes *failed, uint32_t step);

struct listing_cell array_cells_next_index(const struct director *d,
					   const struct array_state *array);
/* The elements that have run and ended, but are not where a client expects the started ones: below the
 * next index or, once all have records, before as many as are waiting. */
struct listing_cell array_cells_out_of_turn(const struct director *d, const struct job_entry *entry,
					    const struct array_counts *counts);
