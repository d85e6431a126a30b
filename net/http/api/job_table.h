/* The fields `each_row` and `each` of a job request. */
#pragma once

#include "net/http/api/call.h"
#include "sched/shared/job/arrays/input_table.h"
#include "sched/shared/job/file/job_file.h"

extern const struct api_schema job_list_of_values_schema;

/* Whether the request or its job file has one of them. */
bool job_table_is_requested(const json_t *input, const struct job_file *file);
/* Initialize `out` with the field `each_row` or `each_line`. Responds with an error if it is too large. */
bool job_table_copy_text(struct api_call *call, const char *field, struct buffer *out);
/* Make the job an array over the table, which is new and which the job then borrows. Responds with
 * an error if the table is invalid. */
bool job_table_read(struct api_call *call, struct job_file *file, struct input_table *table);
