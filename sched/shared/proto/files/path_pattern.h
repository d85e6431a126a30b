/* Wildcard patterns for paths. A component of two asterisks matches any number of components, and
 * at the end of a pattern at least one. */
#pragma once

#include "core/base/bytes.h"

/* As in .gitignore. */
bool ignore_pattern_matches(const char *pattern, const char *name);
/* Whether the pattern selects `name` or a directory above it. As in the shell, a wildcard does not
 * match a leading dot. */
bool download_pattern_matches(const char *pattern, const char *name);
/* The same for any pattern of a list, in which a newline follows each. */
bool download_patterns_match(struct bytes patterns, const char *name);
/* The first component of two asterisks, or NULL. */
const char *pattern_find_recursive(const char *pattern);
