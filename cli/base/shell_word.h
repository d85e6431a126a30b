/* Quotes a path or a name in advice, so that the command can be pasted into a shell. */
#pragma once

#include <limits.h>
#include <stddef.h>

struct shell_word {
	char s[4 * (size_t)PATH_MAX + sizeof("''")];
};

/* Cuts a word that is longer than any path. */
struct shell_word shell_word(const char *word);
