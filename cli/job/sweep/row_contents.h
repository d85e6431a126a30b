/* Lists what was stored in an element's directory, and checks later that all of it is still there. The
 * user may add and edit files. */
#pragma once

#include "cli/job/sweep/results_directory.h"

/* `out` gets the NUL-terminated names below the directory `name`. Prints its errors, and returns the
 * exit code. */
int row_contents_list(const struct results_directory *d, const char *name, struct buffer *out);
/* Of an entry without such a list, only the directory itself is checked. */
bool row_contents_exist(const struct results_directory *d, const struct results_entry *entry);
