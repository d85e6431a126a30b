/* "Did you mean" suggestions for mistyped names. */
#pragma once

/* Return the entry of the NULL-terminated `candidates` with the smallest edit distance to `word`,
 * or NULL if none is close enough for a typo. Ignores case and treats '-' as '_'. */
const char *suggest_closest(const char *word, const char *const *candidates);
/* The same where `word` may well be a real word with another meaning. Allows one edit, or two in a
 * long word, and a short word keeps its first letter: not `query` for `queue`, nor `set` for `get`. */
const char *suggest_correction(const char *word, const char *const *candidates);
