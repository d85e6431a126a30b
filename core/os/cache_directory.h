/* Finds the user's cache: witan in $XDG_CACHE_HOME or ~/.cache. */
#pragma once

#include <limits.h>

/* Put the path of its subdirectory `name` in `out`, and create what is missing. Returns false without
 * a home, or if a directory belongs to another user. */
bool cache_directory_find(const char *name, char out[PATH_MAX]);
