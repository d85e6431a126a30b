/* Directory descriptors and listings. */
#include "core/os/directory.h"

#include <fcntl.h>

#include "core/os/fd.h"

int directory_open(int parent, const char *name)
{
	return openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
}

DIR *directory_list(int parent, const char *name)
{
	const int fd = directory_open(parent, name);
	DIR *directory = fd < 0 ? NULL : fdopendir(fd);

	if (directory == NULL && fd >= 0)
		fd_close(fd);
	return directory;
}
