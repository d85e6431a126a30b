/* Finds the outside programs that a node runs, such as skopeo: on this process's PATH, and then in
 * the system's directories. Relative directories are skipped.
 *
 * Root, and a node that acts for another user, skip a program that others could replace. Any other
 * user's node believes that user's PATH, as a shell does. */
#pragma once

#include <limits.h>

#define SYSTEM_PROGRAM_PATH "/usr/local/bin:/usr/bin:/bin"

/* The caller sets the first two, and zeroes the rest. */
struct program_search {
	const char *name;
	bool is_for_another_user;
	char path[PATH_MAX];
	char skipped[PATH_MAX]; /* the first that others could replace, or "" */
	enum { SEARCH_NEW, SEARCH_IN_PATH, SEARCH_IN_SYSTEM } stage;
	const char *rest;
};

/* Set `path` to the next place that has the program. Returns false if there is no other. */
bool program_search_next(struct program_search *search);
/* The same for a new search, with a warning on stderr if it skips a program. */
bool program_search_first(struct program_search *search);
/* SYSTEM_PROGRAM_PATH without the directories that a search would skip, as such a program's own PATH. */
void program_search_system_path(bool is_for_another_user, char out[sizeof(SYSTEM_PROGRAM_PATH)]);
