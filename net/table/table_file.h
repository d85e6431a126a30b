/* Reads the file of `--each-row`: CSV, TSV or JSON Lines, told apart by content. */
#pragma once

#include "sched/shared/job/arrays/input_table.h"

/* Fill a new table with at least one row. Changes `content`. */
MUST_USE bool table_file_read(struct buffer *content, struct input_table *table);
