/* Removes the blobs, syncs their directory, and then removes the marker. */
#include "net/uv/blob_cache.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "core/os/fd.h"
#include "sched/shared/proto/files/job_files.h"
#include "sched/shared/proto/files/unsynced_marker.h"

#define DIRECTORY_FLAGS (O_RDONLY | O_DIRECTORY | O_CLOEXEC)

static bool remove_entries(DIR *directory)
{
	for (;;) {
		struct blob_id id;

		errno = 0;
		const struct dirent *entry = readdir(directory);

		if (entry == NULL)
			return errno == 0 && fsync(dirfd(directory)) == 0;
		if (blob_id_parse(bytes_str(entry->d_name), &id) == OK &&
		    unlinkat(dirfd(directory), entry->d_name, 0) != 0)
			return false;
	}
}

static bool remove_blobs(int root_fd)
{
	const int fd = openat(root_fd, BLOB_DIRECTORY, DIRECTORY_FLAGS | O_NOFOLLOW);

	if (fd < 0)
		return errno == ENOENT;
	DIR *directory = fdopendir(fd);

	if (directory == NULL) {
		fd_close(fd);
		return false;
	}
	const bool ok = remove_entries(directory);
	const int errnum = errno;

	closedir(directory);
	errno = errnum;
	return ok;
}

bool blob_cache_discard(const char *data_dir)
{
	AUTO_FD root_fd = open(data_dir, DIRECTORY_FLAGS);

	if (root_fd < 0)
		return false;
	if (faccessat(root_fd, UNSYNCED_MARKER, F_OK, 0) != 0)
		return errno == ENOENT;
	return remove_blobs(root_fd) && unlinkat(root_fd, UNSYNCED_MARKER, 0) == 0 &&
	       fsync(root_fd) == 0;
}
