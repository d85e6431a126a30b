/* The user's cache directory. */
#include "core/os/cache_directory.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Under sudo, HOME can be another user's. Root must neither trust nor create anything there. */
static bool enter_own_directory(char path[PATH_MAX], const char *name)
{
	const size_t len = strlen(path);
	struct stat st;

	if (snprintf(path + len, PATH_MAX - len, "%s", name) >= (int)(PATH_MAX - len))
		return false;
	if (name[0])
		(void)mkdir(path, 0700);
	return stat(path, &st) == 0 && st.st_uid == geteuid();
}

bool cache_directory_find(const char *name, char out[PATH_MAX])
{
	const char *base = getenv("XDG_CACHE_HOME"), *home = getenv("HOME");

	if (base && base[0] == '/') {
		out[0] = '\0';
		if (!enter_own_directory(out, base))
			return false;
	} else {
		snprintf(out, PATH_MAX, "%s", home ? home : "");
		if (out[0] != '/' || !enter_own_directory(out, "") ||
		    !enter_own_directory(out, "/.cache"))
			return false;
	}
	return enter_own_directory(out, "/witan/") && enter_own_directory(out, name);
}
