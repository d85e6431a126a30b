/* Finds what a symbolic link among a job's results leads to, inside the job's directory, which is the
 * current one. */
#pragma once

#include <limits.h>

struct link_target {
	char name[PATH_MAX]; /* relative to the job's directory, and without links */
	/* The name that the link's text alone gives, as it does among the downloaded files. Empty if that
	 * is not the target, or if the text is absolute. */
	char written_name[PATH_MAX];
	bool contains_link; /* it is a directory above the link */
};

/* Returns false if the link leads nowhere, or outside the job's directory. */
bool link_target_find(const char *link, struct link_target *out);
/* Returns a descriptor for reading a file or directory, or -1. It follows no link, so it stays inside
 * the job's directory whatever has changed since link_target_find(). */
int link_target_open(const struct link_target *target);
/* Whether an open file is the job's directory or below it, whatever links have led there. */
bool link_target_is_inside(int fd);
/* The same for the directory that holds `path`. */
bool link_target_has_parent_inside(const char *path);
