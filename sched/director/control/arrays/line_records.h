/* The stored lists of `--each-line` (sched/shared/job/arrays/lines.h).
 *
 * A row is deleted once it has expired and no array needs it. A new array may use only unexpired
 * rows, so it never relies on one whose deletion is being committed. */
#pragma once

#include "sched/director/control/module.h"
#include "sched/shared/auth/principal.h"
#include "sched/shared/job/arrays/lines.h"

struct director;
struct pending_batch;

extern const struct director_module line_records_module;

struct pending_batch *line_records_stage(struct director *d, struct lines_part part,
					 const struct principal *owner);
/* Whether a new array may use the list. */
bool line_records_are_complete(const struct director *d, const struct job_lines *lines,
			       const struct principal *owner);
/* `line` borrows from the map. Returns false if the line is not stored. */
bool line_records_find(const struct director *d, struct id list, uint32_t number,
		       struct bytes *line);
/* Stage a bounded number of deletions. */
void line_records_sweep(struct director *d);
