/* Not every file system has O_TMPFILE. */
#include "cli/job/files/temporary_file.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static int create_in(const char *directory)
{
	char path[PATH_MAX];

	if (snprintf(path, sizeof(path), "%s/witan-output-XXXXXX", directory) >= (int)sizeof(path))
		return -1;
	const int fd = mkostemp(path, O_CLOEXEC);

	if (fd >= 0)
		(void)unlink(path);
	return fd;
}

/* /tmp is often in memory. */
int temporary_file_create(void)
{
	const char *chosen = getenv("TMPDIR");

	if (chosen && chosen[0])
		return create_in(chosen);
	const int fd = create_in("/var/tmp");

	return fd >= 0 ? fd : create_in("/tmp");
}
