/* Counts the jobs on a worker by their kind. */
#pragma once

#include "core/proto/column.h"

struct director;
struct worker_entry;

/* `control=1,deployment=2`, or the same items as a list. Nil if no job there has a kind. */
struct listing_cell job_kinds_cell(struct buffer *scratch, const struct director *d,
				   const struct worker_entry *worker, bool as_list);
