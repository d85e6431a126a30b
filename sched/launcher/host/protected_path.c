/* Checks the path as it is given and as it resolves. */
#include "sched/launcher/host/protected_path.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

/* Follows symbolic links. Shortens `path`. */
static bool prefixes_are_protected(char *path)
{
	struct stat st;

	for (;;) {
		if (stat(path[0] ? path : "/", &st) != 0 || st.st_uid != 0 ||
		    (st.st_mode & (S_IWGRP | S_IWOTH)))
			return false;
		char *slash = strrchr(path, '/');

		if (slash == NULL)
			return path[0] == '\0';
		*slash = '\0';
	}
}

bool path_is_protected(const char *path)
{
	char given[PATH_MAX], resolved[PATH_MAX];

	snprintf(given, sizeof(given), "%s", path);
	return realpath(path, resolved) != NULL && prefixes_are_protected(resolved) &&
	       prefixes_are_protected(given);
}
