/* Matches paths component by component. */
#include "sched/shared/proto/files/path_pattern.h"

#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "core/base/bytes_ops.h"

static const char *next_component(const char *path)
{
	path = strchrnul(path, '/');
	return path + (*path == '/');
}

static bool component_matches(const char *pattern, const char *name, int flags)
{
	char wildcard[PATH_MAX], text[NAME_MAX + 1];

	snprintf(wildcard, sizeof(wildcard), "%.*s", (int)strcspn(pattern, "/"), pattern);
	snprintf(text, sizeof(text), "%.*s", (int)strcspn(name, "/"), name);
	return fnmatch(wildcard, text, flags) == 0;
}

static bool is_recursive(const char *component)
{
	const size_t len = strcspn(component, "/");

	return len >= 2 && strspn(component, "*") == len;
}

static bool path_matches(const char *pattern, const char *name, bool is_download)
{
	const char *retry_pattern = NULL, *retry_name = name;

	while (*name && (*pattern || !is_download)) {
		if (is_recursive(pattern)) {
			pattern = retry_pattern = next_component(pattern);
			retry_name = name;
			if (!*pattern)
				return !is_download || name[0] != '.';
		} else if (*pattern &&
			   component_matches(pattern, name, is_download ? FNM_PERIOD : 0)) {
			pattern = next_component(pattern);
			name = next_component(name);
		} else if (retry_pattern && (!is_download || retry_name[0] != '.')) {
			pattern = retry_pattern;
			name = retry_name = next_component(retry_name);
		} else {
			return false;
		}
	}
	return !*pattern;
}

bool ignore_pattern_matches(const char *pattern, const char *name)
{
	return path_matches(pattern, name, false);
}

bool download_pattern_matches(const char *pattern, const char *name)
{
	const size_t len = strlen(pattern);

	return strcmp(pattern, ".") == 0 ||
	       (strncmp(pattern, name, len) == 0 && (name[len] == '\0' || name[len] == '/')) ||
	       (len > 0 && path_matches(pattern, name, true));
}

bool download_patterns_match(struct bytes patterns, const char *name)
{
	while (patterns.len > 0) {
		char pattern[PATH_MAX];

		(void)bytes_to_string(bytes_split(patterns, '\n', &patterns), pattern,
				      sizeof(pattern));
		if (download_pattern_matches(pattern, name))
			return true;
	}
	return false;
}

const char *pattern_find_recursive(const char *pattern)
{
	while (*pattern && !is_recursive(pattern))
		pattern = next_component(pattern);
	return *pattern ? pattern : NULL;
}
