/* Hashes the names and content of a sweep's files, so that --resume can tell which have changed. A
 * cache like that of uploads spares reading a file again. */
#pragma once

/* Answer the CLI's list of rows (DIGEST_VERB). The file `table` counts only if a path names it, because
 * the rows are compared themselves; it may be "".
 * `shared` is NULL-terminated. Errors are printed. */
bool row_digests_answer(char *const *shared, const char *table, bool rereads);
