/* Tells whether anybody but a few trusted users can change what a path names. */
#pragma once

#include <sys/types.h>

struct path_trust {
	uid_t owners[2]; /* besides root */
	/* A trusted user's directory may be in one like /tmp, where others cannot replace it. */
	bool allows_sticky;
	/* NULL, or a path without links. The directories above it may also belong to `owner_above_home`. */
	const char *home;
	uid_t owner_above_home;
};

/* Whether the absolute `path` exists, and its file and every directory that resolving it passes,
 * also within links, belong to trusted users and are writable by nobody else. */
bool path_is_trusted(const char *path, struct path_trust trust);
