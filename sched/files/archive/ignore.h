/* The rules of the .witanignore files above the current position of a directory walk. */
#pragma once

#include <stddef.h>

struct ignore_rule {
	char *pattern;
	size_t base_len; /* of the name of the directory that the pattern is relative to */
	int level;       /* that directory's depth */
	bool directories_only, negated;
};

struct ignore_rules {
	struct ignore_rule *items;
	size_t count, capacity;
};

/* Add the rules of `directory`, if it has any. Its `level` is 0 if it is an upload path, and negative if it
 * is above one. Errors are printed. */
bool ignore_rules_load(struct ignore_rules *rules, const char *directory, size_t base_len,
		       int level);
/* Remove the rules from `level` and deeper. */
void ignore_rules_drop(struct ignore_rules *rules, int level);
bool ignore_rules_match(const struct ignore_rules *rules, const char *name, bool is_directory);
void ignore_rules_fini(struct ignore_rules *rules);
