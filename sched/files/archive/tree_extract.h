/* Unpacks an untrusted tree. It follows no symbolic link, and replaces files instead of writing into
 * them. Errors are printed. */
#pragma once

#include "sched/files/archive/tree.h"

/* Into the current directory. After a failure, the files that it wrote may be wrong. */
bool tree_extract(const struct tree *tree);
/* Whether the current directory has each file and link with the right content. It reads them all. */
bool tree_content_matches(const struct tree *tree);
