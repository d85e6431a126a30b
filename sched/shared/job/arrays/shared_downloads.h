/* The elements of an array with a `directory` all write to it, and each then saves whatever its download
 * paths match there. So no file may match the paths of two elements. Rows that do not run now count too,
 * because their files may be there from an earlier run. */
#pragma once

#include "sched/shared/job/spec/spec.h"

/* Returns NULL, or an error if a path is the same for all elements. `patterns` are the job's, with their columns. */
const char *shared_downloads_check(const struct job_spec *spec, struct bytes patterns);
/* Also compares the rows' paths, so `spec` must not have row_files yet. Returns false with a message. */
MUST_USE bool shared_downloads_check_rows(const struct job_spec *spec, struct bytes rows,
					  char *error, size_t error_size);
