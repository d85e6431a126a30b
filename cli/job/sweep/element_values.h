/* The inputs of an array element, from its row in a job listing or from its detail. */
#pragma once

#include "core/proto/table.h"
#include "sched/shared/job/arrays/columns.h"

/* The names and values in the order of the table's columns, borrowed from the listing. An element
 * of --each-line has the one name `line`. The count is 0 if the job has no values. */
void element_values_read(const struct table *table, uint32_t row, struct columns *out);
