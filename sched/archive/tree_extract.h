/* Unpacks an untrusted tree. It follows no symbolic link, and replaces files instead of writing into
 * them. Errors are printed. */
#ifndef SCHED_ARCHIVE_TREE_EXTRACT_H
#define SCHED_ARCHIVE_TREE_EXTRACT_H

#include "sched/archive/tree.h"

/* Into the current directory. After a failure, the files that it wrote may be wrong. */
bool tree_extract(const struct tree *tree);

#endif
