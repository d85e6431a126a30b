/* Walks the two search paths. */
#include "sched/worker/os/program_search.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/text.h"
#include "sched/worker/os/interpreter.h"
#include "sched/worker/os/trusted_path.h"

static bool next_candidate(struct program_search *search)
{
	if (search->stage == SEARCH_NEW) {
		search->stage = SEARCH_IN_PATH;
		search->rest = getenv("PATH");
	}
	while (!search_path_next(&search->rest, search->name, search->path)) {
		if (search->stage == SEARCH_IN_SYSTEM)
			return false;
		search->stage = SEARCH_IN_SYSTEM;
		search->rest = SYSTEM_PROGRAM_PATH;
	}
	return true;
}

static bool is_program(const char *path)
{
	struct stat st;

	return path[0] == '/' && stat(path, &st) == 0 && S_ISREG(st.st_mode) &&
	       access(path, X_OK) == 0;
}

static bool is_in_system_directory(const struct program_search *search)
{
	const char *rest = SYSTEM_PROGRAM_PATH;
	char path[PATH_MAX];

	while (search_path_next(&rest, search->name, path))
		if (strcmp(path, search->path) == 0)
			return true;
	return false;
}

/* In a user namespace, the machine's root has another uid, and still owns "/". Returns that, or 0. */
static uid_t owner_of_root(void)
{
	struct stat root;

	return stat("/", &root) == 0 ? root.st_uid : 0;
}

static bool find_own_home(char out[PATH_MAX])
{
	const char *home = getenv("HOME");
	struct stat st;

	return home != NULL && realpath(home, out) != NULL && stat(out, &st) == 0 &&
	       st.st_uid == geteuid();
}

/* Every unmapped user shares the uid of the machine's root. So it is trusted only for the system's
 * directories, and above the user's home, where an owner could replace all of the user's files. */
static bool is_safe(const char *path, bool is_system_path)
{
	char home[PATH_MAX];
	const uid_t root = owner_of_root();
	const struct path_trust trust = {.owners = {geteuid(), is_system_path ? root : 0},
					 .allows_sticky = true,
					 .home = find_own_home(home) ? home : NULL,
					 .owner_above_home = root};

	return path_is_trusted(path, trust);
}

static bool must_be_safe(bool is_for_another_user)
{
	return geteuid() == 0 || is_for_another_user;
}

bool program_search_next(struct program_search *search)
{
	while (next_candidate(search)) {
		if (!is_program(search->path))
			continue;
		if (!must_be_safe(search->is_for_another_user) ||
		    is_safe(search->path, is_in_system_directory(search)))
			return true;
		if (search->skipped[0] == '\0')
			memcpy(search->skipped, search->path, sizeof(search->skipped));
	}
	return false;
}

bool program_search_first(struct program_search *search)
{
	const bool is_found = program_search_next(search);

	if (search->skipped[0] != '\0')
		fprintf(stderr,
			"witan: warn: %s is not used, because other users could replace it%s\n",
			search->skipped,
			owner_of_root() == 0 ? ""
					     : ", as far as this user namespace shows; install it "
					       "in $HOME, writable only by you");
	return is_found;
}

void program_search_system_path(bool is_for_another_user, char out[sizeof(SYSTEM_PROGRAM_PATH)])
{
	char directories[] = SYSTEM_PROGRAM_PATH, *rest = directories;

	out[0] = '\0';
	for (const char *directory; (directory = strsep(&rest, ":"));)
		if (!must_be_safe(is_for_another_user) || is_safe(directory, true))
			text_append_item(out, sizeof(SYSTEM_PROGRAM_PATH), ":", directory);
}
