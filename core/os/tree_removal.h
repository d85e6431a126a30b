/* The one way to delete a directory tree, safe for root in a tree that a job has made or still changes.
 *
 * It follows no symbolic link, enters no mount, copes with any depth, and restores permissions that
 * the owner has taken away. It deletes all that it can, and returns false, with errno set, if something
 * stays: EBUSY for a mount. What does not exist counts as deleted. */
#pragma once

#include <sys/stat.h>

/* Delete a file, or a directory and its contents. */
bool tree_remove(int parent, const char *name);
/* Delete the contents of an open directory. */
bool tree_empty(int directory);
/* The same by name. Unlike in the other two, `name` itself may be a mount. */
bool tree_empty_at(int parent, const char *name);
/* Delete the regular files below an open directory that `keeps` does not accept. Levels beyond
 * REMOVE_DEPTH_MAX stay. */
void tree_prune(int directory, bool (*keeps)(const void *context, const struct stat *st),
		const void *context);
