/* Not every file system has O_TMPFILE. */
#include "cli/job/files/temporary_file.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

/* /tmp is often in memory. */
const char *temporary_file_directory(void)
{
	const char *chosen = getenv("TMPDIR");

	if (chosen && chosen[0])
		return chosen;
	return access("/var/tmp", W_OK | X_OK) == 0 ? "/var/tmp" : "/tmp";
}

int temporary_file_create(void)
{
	char path[PATH_MAX];
	const int len =
		snprintf(path, sizeof(path), "%s/witan-output-XXXXXX", temporary_file_directory());

	if (len >= (int)sizeof(path))
		return -1;
	const int fd = mkostemp(path, O_CLOEXEC);

	if (fd >= 0)
		(void)unlink(path);
	return fd;
}
