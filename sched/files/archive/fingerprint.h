/* Hashes the names, modes, sizes and times of a sweep's files. Older results directories have recorded
 * only that, instead of their content (row_digests.h). */
#pragma once

/* Answer the CLI's list of rows. Each also has the NULL-terminated `shared` paths. The file `table`
 * does not count, because the rows are compared themselves; it may be "". */
bool fingerprint_rows(char *const *shared, const char *table);
