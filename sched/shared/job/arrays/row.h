/* A row of a table as a line of a stored list (sched/shared/job/arrays/lines.h). A tab ends each value. Within a
 * value, tabs, newlines and backslashes are written \t, \n and \\. */
#pragma once

#include "core/base/bytes.h"

/* Append a value, which has no NUL byte. The caller ends the row with a newline. */
MUST_USE enum err row_append_value(struct buffer *text, struct bytes value);
/* Read exactly `count` values from `line`. They borrow from `storage`, which this clears, and which
 * must have space for the line. */
MUST_USE bool row_decode(struct bytes line, struct bytes *values, uint32_t count,
			 struct buffer *storage);
