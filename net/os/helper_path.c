/* Locates the helper programs. */
#include "net/os/helper_path.h"

#include <string.h>
#include <unistd.h>

void helper_path(const char *name, char path[HELPER_PATH_MAX])
{
	size_t name_size = strlen(name) + 1;
	ssize_t len = readlink("/proc/self/exe", path, HELPER_PATH_MAX - name_size);

	path[len > 0 ? len : 0] = '\0';
	char *slash = strrchr(path, '/');

	memcpy(slash ? slash + 1 : path, name, name_size);
}
